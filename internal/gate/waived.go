package gate

import "github.com/assize-iac/assize/api"

// Waived returns the policy overrides that are in force, even if the apply is refused for another reason.
func Waived(f Facts) []api.Override {
	_, overrides := verdictRefusals(f)
	return overrides
}
