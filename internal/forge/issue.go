package forge

import "context"

// BranchRepair is the part of a [Client] with which a team plans and applies a branch by comments on an issue.
type BranchRepair interface {
	// IssueComments returns the conversation of an issue, oldest first.
	IssueComments(ctx context.Context, number int) ([]Comment, error)
	CommentOnIssue(ctx context.Context, number int, body string) error
	// BranchChecks returns the latest result of each check of a branch's commit. None is marked as required.
	BranchChecks(ctx context.Context, branch, commit string) ([]CheckResult, error)
}
