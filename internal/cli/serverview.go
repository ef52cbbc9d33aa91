package cli

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/credentials"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A server that may have nothing to do with the repository gets little time, because a checkout must work offline.
const (
	unrelatedServerTimeout = 3 * time.Second
	serverTimeout          = 30 * time.Second
)

// askServer asks the user's server about the checkout's repository. A server that does not answer counts only if its
// last answer was that it has the repository, which a file beside the user's login remembers.
func (g *globals) askServer(ctx context.Context, cfg repo.Config) checkout.ServerView {
	server := command.Connection{Version: g.Version}
	if server.Connect() != nil {
		return checkout.ServerView{}
	}
	origin := strings.ToLower(cfg.Origin(ctx))
	// A server has only the stacks of the assize.yaml at the repository's top.
	if origin == "" || repo.PathInCheckout(cfg.Root) != "." {
		return checkout.ServerView{}
	}
	marker := markerOf(server.Address(), origin)
	isKnown, timeout := disk.Exists(marker), unrelatedServerTimeout
	if isKnown {
		timeout = serverTimeout
	}

	id, err := findRepository(ctx, server.Client, origin, timeout)
	switch {
	case err != nil && isKnown:
		return checkout.ServerView{Address: server.Address(), Err: err}
	case id == "":
		_ = os.Remove(marker) // there usually is none
		return checkout.ServerView{}
	case !isKnown && marker != "":
		_ = errors.Join(os.MkdirAll(filepath.Dir(marker), 0o700), os.WriteFile(marker, nil, 0o600)) // a read-only home must not stop the command
	}
	guards, err := readGuards(ctx, server.Client, id)
	return checkout.ServerView{Address: server.Address(), Guards: guards, Err: err}
}

// markerOf returns the file that says that a server has a repository, or "" if the user has no place for it.
func markerOf(address, origin string) string {
	login, err := credentials.Path()
	if err != nil {
		return ""
	}
	return filepath.Join(filepath.Dir(login), "repositories", fmt.Sprintf("%x", sha256.Sum256([]byte(address+" "+origin))))
}

// findRepository returns the ID of origin in any of the user's organisations, or "". It ignores the host, for which SSH may use an alias.
func findRepository(ctx context.Context, c *client.Client, origin string, timeout time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for o, err := range client.All[v1.Organisation](ctx, c, func(p v1.Paging) httpbind.Request { return v1.ListOrganisations{Paging: p} }) {
		if err != nil {
			return "", err
		}
		for r, err := range client.All[v1.Repository](ctx, c, func(p v1.Paging) httpbind.Request { return v1.ListRepositories{Organisation: o.Name, Paging: p} }) {
			// A site administrator also sees organisations without being their member.
			if code := problem.Code(err); err != nil && code != api.NotFound && code != api.Forbidden {
				return "", err
			}
			if err == nil && strings.HasSuffix(origin, "/"+strings.ToLower(r.Name)) {
				return r.ID, nil
			}
		}
	}
	return "", nil
}

func readGuards(ctx context.Context, c *client.Client, repository string) (map[stack.Key]v1.StackGuard, error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	var graph v1.RepositoryGraph
	if err := c.Ask(ctx, v1.ShowRepositoryGraph{Repository: repository, Guards: true}, &graph); err != nil {
		return nil, err
	}
	if len(graph.Guards) == 0 {
		return nil, errors.New("the server does not list them, and needs an upgrade")
	}
	guards := map[stack.Key]v1.StackGuard{}
	for _, guard := range graph.Guards {
		if k, err := stack.ParseKey(guard.Key); err == nil {
			guards[k] = guard
		} else if guard.Key == "" {
			guards[stack.Key{}] = guard
		}
	}
	return guards, nil
}
