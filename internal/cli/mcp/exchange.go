package mcp

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ExchangeFlag is the hidden flag that gives a command the directory of its [Exchange].
const ExchangeFlag = "exchange"

// The files in the directory of an [Exchange].
const (
	requestName = "request.json"
	shownName   = "shown.jsonl"
)

// An Exchange carries facts between the server and one of its commands. The command itself reports the plans
// that it prints, and checks the plans that it applies. The server could do neither by reading the
// checkout, where another process can replace a plan at any time.
type Exchange struct {
	Stack   string   `json:"stack,omitempty"`   // the key of the command's only stack, which is never a pattern
	Rollout string   `json:"rollout,omitempty"` // the ID of the rollout to apply
	Allowed []string `json:"allowed,omitempty"` // the digests of the plan files that may be applied

	Owner stack.PlanOwner `json:"owner,omitempty"` // whose saved plans the command works on

	dir string
}

// A shownPlan describes a saved plan or a preview that a command has printed.
type shownPlan struct {
	Digest   string      `json:"digest"`
	Summary  api.Summary `json:"summary"`
	Policies []string    `json:"policies"`
}

// OpenExchange reads the request that the MCP server has stored in dir for a command that it starts.
func OpenExchange(dir string) (*Exchange, error) {
	e := &Exchange{dir: dir}
	data, err := os.ReadFile(filepath.Join(dir, requestName))
	if err != nil {
		return nil, err
	}
	return e, json.Unmarshal(data, e)
}

// ReportPlan tells the server that the command's output shows the warrant's plan. It is safe for concurrent use.
func (e *Exchange) ReportPlan(w api.Warrant) error {
	shown := shownPlan{Digest: w.Binding.Plan, Summary: w.Summary}
	for _, v := range w.Verdicts {
		shown.Policies = append(shown.Policies, v.Path+" ("+v.Digest+") "+string(v.Outcome))
	}
	line, _ := json.Marshal(shown) // cannot fail: a shownPlan holds only plain values

	f, err := os.OpenFile(filepath.Join(e.dir, shownName), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err == nil {
		_, err = f.Write(append(line, '\n'))
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return problem.New(api.Unavailable, "cannot report the plan to the MCP server: %w", err)
	}
	return nil
}

// writeRequest stores the exchange in dir, for [OpenExchange].
func (e *Exchange) writeRequest(dir string) error {
	data, _ := json.Marshal(e) // cannot fail: an Exchange holds only strings
	return os.WriteFile(filepath.Join(dir, requestName), data, 0o600)
}

// readShownPlans returns the plans that a command has reported in dir. A plan whose report is unreadable
// is left out, and so cannot be applied.
func readShownPlans(dir string) (plans []shownPlan) {
	data, _ := os.ReadFile(filepath.Join(dir, shownName))
	for line := range bytes.Lines(data) {
		var p shownPlan
		if json.Unmarshal(line, &p) == nil {
			plans = append(plans, p)
		}
	}
	return plans
}
