package regoengine

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
)

// hiddenFindings evaluates a policy again on an input that still has the unmarked copies of secrets, and denies the
// resources that get a finding only with those copies. No text from that evaluation is used, because it may encode a
// secret.
func hiddenFindings(program policy.Program, doc policy.Document, reported []api.Finding) (out []api.Finding) {
	if len(doc.Copies.Addresses) == 0 {
		return nil
	}
	known := map[[2]string]bool{}
	for _, f := range reported {
		known[[2]string{f.Rule, f.Address}] = true
	}
	var addresses []string
	v, err := program.Eval(policy.Document{JSON: doc.Copies.Text})
	all := err != nil
	for _, f := range v.Findings {
		if !known[[2]string{f.Rule, f.Address}] {
			addresses = append(addresses, f.Address)
			all = all || !slices.Contains(doc.Copies.Addresses, f.Address)
		}
	}
	for _, address := range doc.Copies.Addresses {
		if all || slices.Contains(addresses, address) {
			out = append(out, api.Finding{
				Rule: "hidden-value", Level: api.Deny, Address: address, Title: "A hidden value changes the decision",
				Message: "the policy does not pass with a value that is hidden because it matches a secret; correct the value, or set it from a non-sensitive variable to see the finding",
			})
		}
	}
	return out
}
