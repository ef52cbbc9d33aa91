package cli

import (
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
)

// scopeExceptions returns the narrowest scope in which an exception still waives a finding of this policy check
// (docs/reference/exceptions.md#scope). environment is the value of --metadata environment, or "".
func (g *globals) scopeExceptions(o checkOptions, policies set.Set, environment string) report.ExceptionScope {
	if g.servesOneStack() {
		return report.ExceptionScope{Stack: g.exchange.Stack}
	}
	scope := report.ExceptionScope{Environment: environment}
	if !holdsConfiguration(o.dir) {
		scope.Caveat = "These entries name no stack. To limit them to one, run the check in the stack's directory, or pass -C DIR."
		return scope
	}

	scope.Stack = policies.StackPath
	if o.policies.Explicit() || len(o.policies.Exceptions) > 0 {
		scope.Stack = repo.PathInCheckout(o.dir)
	}
	if environment == "" && repo.HasInstances(o.dir) {
		scope.Caveat = "These entries cover every instance of the stack. To limit them, pass --metadata environment=NAME."
	}
	return scope
}
