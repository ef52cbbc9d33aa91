package forge

import "context"

// An AutoMerger is a [Client] that can tell how branch protection treats Assize's own account, and can review from it.
type AutoMerger interface {
	// ForeseeMerge returns what would keep the account from merging a pull request with a method, apart from checks.
	// status is the pull request's current [Client.MergeStatus].
	ForeseeMerge(ctx context.Context, pr PullRequest, method string, status MergeStatus) (MergeOutlook, error)
	// Approve approves the head commit of pr.
	Approve(ctx context.Context, pr PullRequest, body string) error
	// WithdrawApproval takes back the account's approvals. It does nothing if there are none.
	WithdrawApproval(ctx context.Context, number int, reason string) error
}

// A MergeOutlook is the result of [AutoMerger.ForeseeMerge]. The zero value means that the merge can follow the checks.
type MergeOutlook struct {
	// Unmet lists the requirements that stop the account, worded as in [MergeStatus]. It omits those from which the
	// account is exempt.
	Unmet []string
	// Approval is the entry of Unmet that asks for more approvals, or "".
	Approval string
	// NoApproval says why an approval by the account would not meet that entry, or must not be given. It is "" if
	// one approval is missing, the account's counts, and a push dismisses it.
	NoApproval string
	// Account is the login under which the account's reviews are listed. It is set if Approval is.
	Account string
}

// The usual values of [MergeOutlook.NoApproval].
const (
	SeveralApprovals = "more than one is missing"
	KeepsApprovals   = "the protection does not dismiss stale approvals on a push"
	NotAnApprover    = "the approval of Assize's account would not count"
)

// The entries of [MergeOutlook.Unmet] that all forges have.
const (
	MayNotMerge   = "an account that may merge, which Assize's is not"
	SignedCommits = "signed commits"
	OtherMethod   = "another merge method than that of apply.auto_merge"
)

// ForeseeMerge is [AutoMerger.ForeseeMerge] for any client. Without that method, every unmet rule counts.
func ForeseeMerge(ctx context.Context, c Client, pr PullRequest, method string, status MergeStatus) (MergeOutlook, error) {
	if merger, ok := c.(AutoMerger); ok {
		return merger.ForeseeMerge(ctx, pr, method, status)
	}
	return MergeOutlook{Unmet: status.Unmet}, nil
}
