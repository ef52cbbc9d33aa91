package cli

import (
	"context"
	"fmt"
	"path"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/local"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/stack"
)

// A local command must work offline, so the server gets little time and its errors are ignored.
const (
	serverStateTimeout = 2 * time.Second
	serverStateStacks  = 20
)

// warnServerState warns if the user's server holds the state of stacks with the local backend.
// A checkout would create their resources a second time.
func (g *globals) warnServerState(ctx context.Context, cfg repo.Config, keys ...stack.Key) {
	server := command.Connection{Version: g.Version}
	if len(keys) == 0 || server.Connect() != nil {
		return
	}
	origin := cfg.Origin(ctx)
	if origin == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, serverStateTimeout)
	defer cancel()
	organisation, err := server.ResolveOrganisation(ctx)
	if err != nil {
		return
	}
	var held []string
	for _, key := range keys[:min(len(keys), serverStateStacks)] {
		key.Repo = path.Base(path.Dir(origin)) + "/" + path.Base(origin)
		var s v1.Stack
		if server.Ask(ctx, v1.FindStack{Organisation: organisation, Name: key.String()}, &s) != nil {
			continue
		}
		if server.Ask(ctx, v1.CurrentState{Stack: s.ID}, &v1.StateVersion{}) == nil {
			held = append(held, key.String())
		}
	}
	if len(held) > 0 {
		g.printWarnings(fmt.Sprintf("%s holds the state of %s, but the local backend reads this checkout's own file; "+
			"apply through a pull request, and read the state with assize state pull", server.Address(), stack.Abbreviate(held, 5)))
	}
}

// warnJobServerState is warnServerState for an initialised stack.
func (g *globals) warnJobServerState(ctx context.Context, j *local.Job) {
	if kind, _, err := j.Stack.Backend(); err == nil && kind == "local" {
		g.warnServerState(ctx, j.Config, j.Key)
	}
}

func withLocalBackend(graph stack.Graph, keys []stack.Key) (found []stack.Key) {
	for _, key := range keys {
		if s, _ := graph.Stack(key); s.State.Type == "local" {
			found = append(found, key)
		}
	}
	return found
}
