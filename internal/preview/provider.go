// Package preview plans a stack against the planned outputs of its upstream stacks
// (docs/concepts/preview.md).
//
// An override file redirects state-reading data sources to a provider in this process.
// The tool runs in a private tree of links, because an override left behind in the
// user's directory would corrupt later plans.
package preview

import (
	"os"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// A Provider serves any number of plans at the same time.
type Provider struct{ server *providerrpc.Server }

// Serve starts the provider in this process, on a socket that only this user can reach.
func Serve() (*Provider, error) {
	server, err := providerrpc.Serve(handleCall)
	if err != nil {
		return nil, problem.New(api.Unavailable, "the provider for previews cannot be started: %w", err)
	}
	return &Provider{server}, nil
}

// Close stops the provider and all its calls.
func (p *Provider) Close() error { return p.server.Close() }

// Environ returns the environment entry that makes tool, tofu or terraform, use the
// provider. getenv looks up the tool's environment, whose reattached providers stay.
func (p *Provider) Environ(tool string, getenv func(string) string) (string, error) {
	endpoint := providerrpc.Endpoint{Socket: p.server.Socket, Protocol: 6, PID: os.Getpid()}
	return providerrpc.Reattach(getenv(providerrpc.Variable), map[string]providerrpc.Endpoint{providerAddress(tool): endpoint})
}

// providerAddress returns the provider's address in a tool's own registry. The registry is never contacted,
// since the provider is already running.
func providerAddress(tool string) string {
	if tool == "terraform" {
		return "registry.terraform.io/assize/preview"
	}
	return "registry.opentofu.org/assize/preview"
}
