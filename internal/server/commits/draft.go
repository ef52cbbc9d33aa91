package commits

import (
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

// A draft is a stack while the scan describes it. It has the parts of a [hosted.Member] that come from the scan.
type draft struct {
	v1.RolloutStack
	run.StackInputs
	hosted.ScanFacts
	hosted.Basis
	hosted.Requirements
	Ties hosted.Ties
}

// newMember returns the stack as far as it has been described.
func (d *draft) newMember() *hosted.Member {
	return &hosted.Member{RolloutStack: d.RolloutStack, StackInputs: d.StackInputs, ScanFacts: d.ScanFacts, Basis: d.Basis,
		Requirements: d.Requirements, Ties: d.Ties}
}

func (r *selector) listMembers() (members hosted.Members) {
	for _, d := range r.drafts {
		members = append(members, d.newMember())
	}
	return members
}
