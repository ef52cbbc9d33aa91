package hosted

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// AdviseOnMissingInputs returns the next step after a plan that lacked something which a laptop's environment supplies,
// and which a push should not. It returns "" if no plan of the members has failed for that reason.
func (r *Rollout) AdviseOnMissingInputs(members Members) string {
	hasFailure := func(match func(api.Diagnostic) bool) bool {
		return slices.ContainsFunc(members, func(m *Member) bool {
			return m.Is(api.StackFailed) && !m.IsSkipped() && slices.ContainsFunc(m.Diagnostics, match)
		})
	}
	set := "`assize variable set --repository " + cmp.Or(r.RepositoryName, "OWNER/NAME")
	switch {
	case hasFailure(diagnostic.LacksCredentials):
		return "The plan found no credentials, and runs inherit none from the server. Have an owner add read-only keys with " +
			set + " --env --sensitive --file FILE --pull-requests`, and keys that can write with `--apply-only` instead. Or use `assize credential add`."
	case hasFailure(diagnostic.LacksValue):
		return "A variable has no value, and runs inherit none from the server. Push the value in a `.auto.tfvars` file, or have an owner store a secret with " +
			set + " NAME --sensitive`."
	case hasFailure(diagnostic.LacksVaultRole):
		return "The plan got no Vault token. If it needs one, have an owner give pull requests a read-only role with " +
			set + " --env TFC_VAULT_SPECULATIVE_ROLE=ROLE`; otherwise push a fix."
	}
	return ""
}
