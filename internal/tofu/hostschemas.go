package tofu

import (
	"context"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

// runWithSchemas tries a command that needs only the providers' schemas. It serves the cached schemas from this
// process, which saves the start of a provider host. It reports whether the command succeeded, and otherwise prints nothing.
func (s Session) runWithSchemas(ctx context.Context, c call) bool {
	captured, isCaptured := c.out.(*buffer)
	// Only the host can learn the environment that a wrapper gives the tool.
	if !isCaptured || !s.tool.isOriginal() || s.HostBypassed() {
		return false
	}
	packages, _ := s.hostedPackages(ctx, s.providersDir()) // the host reports the error
	if len(packages) == 0 {
		return false
	}
	schemas := map[string]*providerhost.SharedSchema{}
	for _, pkg := range packages {
		if schemas[pkg.Address] = s.host.hostCache().Served(pkg, s.environFor(c)); schemas[pkg.Address] == nil {
			return false
		}
	}
	server, err := providerhost.ServeSchemas(schemas, s.locateTypes(c))
	if err != nil {
		return false
	}
	defer server.Close()

	var errs buffer
	attempt := s.withReattach(c, server.Endpoints)
	attempt.err = &errs
	if _, err := s.executeCall(ctx, attempt); err != nil {
		*captured = buffer{}
		return false
	}
	_, _ = errs.held.WriteTo(c.err)
	return true
}
