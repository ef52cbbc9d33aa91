package flow

import (
	"slices"

	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// withoutRepeats returns each blocker once. A review that Assize lacks stands for the one that branch protection lacks,
// which is listed only if it is still missing afterwards.
func withoutRepeats(blockers []problem.Notice) (distinct []problem.Notice) {
	lacksApproval := problem.HasNotice(blockers, hosted.ApprovalsMissing)
	lacksOwner := problem.HasNotice(blockers, hosted.OwnerApprovalMissing)
	for _, n := range blockers {
		isProtection := n.Code == hosted.ProtectionUnmet
		switch {
		case isProtection && n.Subject == hosted.ForgeApprovals && (lacksApproval || lacksOwner):
		case isProtection && n.Subject == hosted.ForgeOwners && lacksOwner:
		case isProtection && n.Subject == hosted.ForgeObjections && problem.HasNotice(blockers, hosted.ChangesRequested):
		case slices.Contains(problem.Refusals(distinct), n.Refusal()):
		default:
			distinct = append(distinct, n)
		}
	}
	return distinct
}

// labelPauses names a pause as such in a comment. In JSON, it stays in the gate's lock layer.
func labelPauses(blockers []problem.Notice) []problem.Notice {
	labelled := slices.Clone(blockers)
	for i, n := range labelled {
		if n.Code == hosted.RunsPaused {
			labelled[i].What = "pause"
		}
	}
	return labelled
}

// withoutFailedRuns drops the blockers that only say that runs have failed, for a comment that quotes their errors.
func withoutFailedRuns(blockers []problem.Notice) []problem.Notice {
	return slices.DeleteFunc(slices.Clone(blockers), func(n problem.Notice) bool { return n.Code == hosted.RunFailed })
}
