package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"path"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// warnServerState warns if a command reads the checkout's own file of a state that the user's server holds.
func (g *globals) warnServerState(ctx context.Context, j *checkout.Job) {
	if kind, _, err := j.Stack.Work.Backend(); err != nil || kind != "local" {
		return
	}
	if server := g.askServer(ctx, j.Config); server.Guards[j.Key].HasState {
		g.printWarnings(fmt.Sprintf("%s holds the state of %s, but the local backend reads this checkout's own file; "+
			"read the state with assize state pull", server.Address, j.Key))
	}
}

func repositoryName(origin string) string {
	return path.Base(path.Dir(origin)) + "/" + path.Base(origin)
}

func findServerState(ctx context.Context, server *command.Connection, organisation string, key stack.Key) (v v1.StateVersion, err error) {
	var s v1.Stack
	if err = server.Ask(ctx, v1.FindStack{Organisation: organisation, Name: key.String()}, &s); err == nil {
		err = server.Ask(ctx, v1.CurrentState{Stack: s.ID}, &v)
	}
	return v, err
}

// readServerOutputs returns nil unless the user's server holds the state of a stack with the local
// backend. It reports errors, because a state file in the checkout may be out of date.
func (g *globals) readServerOutputs(ctx context.Context, j *checkout.Job) (stackOutputs, error) {
	server, key := command.Connection{Version: g.Version}, j.Key
	origin := j.Config.Origin(ctx)
	if origin == "" || server.Connect() != nil {
		return nil, nil
	}
	key.Repo = repositoryName(origin)

	var version v1.StateVersion
	organisation, err := server.ResolveOrganisation(ctx)
	if err == nil {
		version, err = findServerState(ctx, &server, organisation, key)
	}
	if problem.Code(err) == api.NotFound {
		return nil, nil
	} else if err != nil {
		return nil, problem.New(problem.Code(err), "cannot tell whether %s holds the state: %w", server.Address(), err).
			WithHint("to read the checkout's own state: assize exec%s -- output", quoteAll(j.Key.String()))
	}

	body, err := server.Open(ctx, v1.DownloadState{Version: version.ID})
	if err != nil {
		return nil, err
	}
	defer body.Close()
	var state struct{ Outputs stackOutputs }
	if json.NewDecoder(body).Decode(&state) != nil || state.Outputs == nil {
		return nil, problem.New(api.Unavailable, "the state on %s is encrypted, or its download was interrupted", server.Address()).
			WithHint("download it with: assize state pull%s", quoteAll(key.String()))
	}
	return state.Outputs, nil
}
