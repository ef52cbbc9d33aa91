package tofu

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Snapshot describes a state without its contents. It is zero if there is no state.
type Snapshot struct {
	api.State
	Digest    string   // identifies the content, because a serial can repeat after a rollback
	Providers []string // source addresses, without the built-in provider

	types []string // the types of the state's resources
	text  []byte   // the state itself, which only a plan without changes needs; see [UpdatesState]
}

// State returns the lineage and serial of the current state.
func (s Session) State(ctx context.Context) (api.State, error) {
	snapshot, err := s.Snapshot(ctx)
	return snapshot.State, err
}

// Snapshot pulls the current state.
func (s Session) Snapshot(ctx context.Context) (Snapshot, error) {
	snapshot, _, err := s.Pull(ctx)
	return snapshot, err
}

// Pull is [Session.Snapshot], but also returns the state itself, with secrets in clear text.
func (s Session) Pull(ctx context.Context) (Snapshot, []byte, error) {
	out, err := s.runQuery(ctx, "state pull")
	if err != nil {
		return Snapshot{}, nil, err
	}
	var snapshot Snapshot
	if out = bytes.TrimSpace(out); len(out) > 0 {
		snapshot, err = s.describeState(out)
	}
	if s.host != nil {
		s.host.stateRead, s.host.stateTypes = err == nil, snapshot.types
	}
	return snapshot, out, err
}

func (s Session) describeState(out []byte) (Snapshot, error) {
	var state struct { // check_results is left out: the tools print it in random order
		Lineage   string
		Serial    *int64
		Outputs   any
		Resources []map[string]any
	}
	decoder := json.NewDecoder(bytes.NewReader(out))
	decoder.UseNumber()
	valid := decoder.Decode(&state) == nil && !decoder.More() && state.Serial != nil
	if valid && state.Lineage == "" && *state.Serial == 0 {
		return Snapshot{}, nil // the http backend returns an empty state until the first write
	}
	if !valid || state.Lineage == "" {
		return Snapshot{}, problem.New(api.Unavailable, "the state has no valid lineage and serial").
			WithHint("check the output of `%s state pull`", s.UserCommand())
	}
	snapshot := Snapshot{State: api.State{Lineage: state.Lineage, Serial: *state.Serial}, text: out}
	for _, r := range state.Resources {
		if name, _ := r["type"].(string); !slices.Contains(snapshot.types, name) {
			snapshot.types = append(snapshot.types, name)
		}
		provider, _ := r["provider"].(string)
		_, source, _ := strings.Cut(provider, `provider["`)
		source, _, _ = strings.Cut(source, `"`)
		if source != "" && !strings.HasPrefix(source, "terraform.io/builtin/") && !slices.Contains(snapshot.Providers, source) {
			snapshot.Providers = append(snapshot.Providers, source)
		}
	}
	canonical, err := json.Marshal(state)
	if err == nil {
		snapshot.Digest, err = digestOf(bytes.NewReader(canonical))
	}
	return snapshot, err
}
