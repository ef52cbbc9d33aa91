// Package evidence describes a finished remote run as an in-toto statement, and signs
// and verifies it in a DSSE envelope. See docs/operations/evidence.md.
package evidence

import (
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	statementType = "https://in-toto.io/Statement/v1"
	predicateType = "https://github.com/assize-iac/assize/evidence/run/v1"
)

// A Statement is an in-toto statement about a run.
type Statement struct {
	Type          string    `json:"_type"`
	Subject       []Subject `json:"subject"`
	PredicateType string    `json:"predicateType"`
	Predicate     Predicate `json:"predicate"`
}

// A Subject is an artifact with its hex digests by algorithm.
type Subject struct {
	Name   string            `json:"name"`
	Digest map[string]string `json:"digest"`
}

// A Location names the stack of a run at the time of export.
type Location struct {
	Server       string `json:"server"`
	Organisation string `json:"organisation"`
	Stack        string `json:"stack"`
	StackID      string `json:"stack_id"`
}

// A Predicate links a run's inputs, checks and result. It omits the digest of the
// variables, against which a weak secret could be guessed.
type Predicate struct {
	Location
	Run       string             `json:"run"`
	Status    run.Stage          `json:"status"`
	Operation string             `json:"operation"`
	Creator   identity.Principal `json:"creator"`
	Created   time.Time          `json:"created"`
	Ended     time.Time          `json:"ended"`

	Source Source   `json:"source"`
	Tool   api.Tool `json:"tool"`
	Plan   *Plan    `json:"plan"` // nil if the run produced none

	Policies      []run.Policy     `json:"policies"`
	PolicyResults *api.Composition `json:"policy_results"` // nil if nothing was evaluated
	Overrides     []api.Override   `json:"overrides"`
	Review        *gate.Review     `json:"review"`    // nil if no apply was granted
	Approvers     int              `json:"approvers"` // the number of approvers who counted towards the rule

	ApprovalRule *run.RuleApproval `json:"approval_rule,omitempty"` // the rule that stood in for a pull request's approvals

	StateBefore run.Snapshot `json:"state_before,omitzero"`
	StateAfter  run.Snapshot `json:"state_after,omitzero"`
}

// A Source identifies the code that ran. Repository and Commit are as the creator stated them.
type Source struct {
	Configuration string `json:"configuration"`
	Dependencies  string `json:"dependencies,omitempty"`
	Directory     string `json:"directory"`
	Repository    string `json:"repository,omitempty"`
	Commit        string `json:"commit,omitempty"`
	MergedWith    string `json:"merged_with,omitempty"` // the base's commit, if the code is its merge with Commit
}

// A Plan identifies the plan file and the JSON that policies evaluated.
type Plan struct {
	Digest   string      `json:"digest"`
	Document string      `json:"document"`
	Summary  api.Summary `json:"summary"`
	Targets  []string    `json:"targets,omitempty"`
	Replace  []string    `json:"replace,omitempty"`
	Exclude  []string    `json:"exclude,omitempty"`
}

// Describe returns the statement for a run that has ended.
func Describe(r *run.Remote, at Location) (Statement, error) {
	if !r.Stage.Final() {
		return Statement{}, problem.New(api.Conflict, "run %s has no evidence until it ends: its status is %s", r.ID, r.Stage).
			WithAction(problem.ShowRun.For(r.ID))
	}
	p := Predicate{
		Location: at, Run: r.ID, Status: r.Stage, Operation: r.Request.Operation(), Creator: r.Creator,
		Created: r.Time("created"), Ended: r.Time(string(r.Stage)), Tool: r.Tool,
		Source: Source{Configuration: r.Files[run.FileConfiguration], Dependencies: r.Files[run.FileDependencies],
			Directory: r.Provenance.Source.WorkingDirectory, Repository: r.Request.Repository, Commit: r.Request.Commit},
		Policies: append([]run.Policy{}, r.Policies...), PolicyResults: r.Composition, Overrides: append([]api.Override{}, r.Overrides...),
		Review: r.Granted, StateBefore: r.Before, StateAfter: r.After,
	}
	if r.Rollout != nil {
		p.Source.MergedWith = r.Rollout.MergedWith
	}
	if r.Rollout != nil && r.Granted != nil {
		p.ApprovalRule = r.Rollout.ApprovalRule
	}
	bound := r.Warrant.Binding
	if bound.Plan != "" {
		p.Plan = &Plan{bound.Plan, bound.Document, r.Warrant.Summary, r.Request.Targets, r.Request.Replace, r.Request.Exclude}
	}
	if r.Granted != nil {
		p.Approvers, _ = r.Granted.Count(r.Warrant)
	}
	s := Statement{Type: statementType, PredicateType: predicateType, Predicate: p}
	s.addSubject("state", r.After.Digest)
	s.addSubject("plan", bound.Plan)
	s.addSubject("configuration", p.Source.Configuration)
	return s, nil
}

func (s *Statement) addSubject(name, digest string) {
	if algorithm, value, ok := strings.Cut(digest, ":"); ok {
		s.Subject = append(s.Subject, Subject{name, map[string]string{algorithm: value}})
	}
}
