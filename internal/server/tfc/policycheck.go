package tfc

import (
	"strings"

	"github.com/assize-iac/assize/internal/run"
)

type policyCheckRef struct {
	ID string `jsonapi:"primary,policy-checks"`
}

// policyCheckRefs returns the one check of a run that has policies.
func policyCheckRefs(r *run.Remote) []*policyCheckRef {
	if len(r.Policies) == 0 {
		return []*policyCheckRef{}
	}
	_, suffix, _ := strings.Cut(r.ID, "_")
	return []*policyCheckRef{{ID: "polchk_" + suffix}}
}
