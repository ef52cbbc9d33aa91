package gitea

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
)

func describeMissingApprovals(given, required int) string {
	return fmt.Sprintf("%s (%d of %d)", forge.ApprovalsRule, given, required)
}

// ForeseeMerge implements [forge.AutoMerger]. Gitea exempts no account from a rule.
func (c client) ForeseeMerge(ctx context.Context, pr forge.PullRequest, method string, status forge.MergeStatus) (forge.MergeOutlook, error) {
	outlook := forge.MergeOutlook{Unmet: slices.Clone(status.Unmet)}
	var settings map[string]any
	if err := c.callAPI(ctx, "GET", c.repositoryPath(""), nil, &settings); err != nil {
		return outlook, err
	}
	allows := map[string]string{"merge": "allow_merge_commits", "squash": "allow_squash_merge", "rebase": "allow_rebase"}
	if settings[allows[method]] == false {
		outlook.Unmet = append(outlook.Unmet, forge.OtherMethod)
	}

	var branch struct {
		MayMerge bool `json:"user_can_merge"`
	}
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/branches/%s", (&url.URL{Path: pr.Base}).EscapedPath()), nil, &branch); err != nil {
		return outlook, err
	}
	if !branch.MayMerge {
		outlook.Unmet = append(outlook.Unmet, forge.MayNotMerge)
	}

	rule, _, err := c.readProtection(ctx, pr.Base)
	if err != nil || rule == nil {
		return outlook, err
	}
	if edits, err := c.editsProtectedFile(ctx, pr, rule); err != nil {
		return outlook, err
	} else if edits {
		outlook.Unmet = append(outlook.Unmet, "no change of a protected file")
	}
	if rule.RequireSigned {
		if isSigned, err := c.hasSignedMergeFor(ctx, pr); err != nil {
			return outlook, err
		} else if !isSigned {
			outlook.Unmet = append(outlook.Unmet, unknownSignature)
		}
	}
	for given := range rule.Approvals {
		if entry := describeMissingApprovals(given, rule.Approvals); slices.Contains(status.Unmet, entry) {
			outlook.Approval = entry
			outlook.Account = c.connection.Account
			outlook.NoApproval, err = c.checkOwnApproval(ctx, pr, rule, rule.Approvals-given)
		}
	}
	return outlook, err
}

func (c client) editsProtectedFile(ctx context.Context, pr forge.PullRequest, rule *protection) (bool, error) {
	if strings.TrimSpace(rule.ProtectedFiles) == "" {
		return false, nil
	}
	files, err := listAll[struct{ Filename string }](ctx, c.host, c.repositoryPath("/pulls/%d/files?", pr.Number))
	for pattern := range strings.SplitSeq(strings.ToLower(rule.ProtectedFiles), ";") {
		for _, f := range files {
			// Unlike in Gitea, a single * matches slashes here too, which errs on the safe side.
			if forge.MatchCheck(strings.TrimSpace(pattern), strings.ToLower(f.Filename)) {
				return true, err
			}
		}
	}
	return false, err
}

// checkOwnApproval returns the [forge.MergeOutlook.NoApproval] of a pull request that lacks approvals.
func (c client) checkOwnApproval(ctx context.Context, pr forge.PullRequest, rule *protection, missing int) (string, error) {
	account := c.connection.Account
	isAccount := func(login string) bool { return strings.EqualFold(login, account) }
	switch {
	case missing > 1:
		return forge.SeveralApprovals, nil
	case !rule.DismissStale && !rule.IgnoreStale:
		return forge.KeepsApprovals, nil
	case isAccount(pr.Author):
		return forge.NotAnApprover, nil
	case !rule.ListsApprovers || slices.ContainsFunc(rule.Approvers, isAccount):
		return "", nil
	}
	for _, team := range rule.ApproverTeams {
		if isMember, err := c.InTeam(ctx, team, account); isMember || err != nil {
			return "", err
		}
	}
	return forge.NotAnApprover, nil
}

// Approve implements [forge.AutoMerger].
func (c client) Approve(ctx context.Context, pr forge.PullRequest, body string) error {
	return c.callAPI(ctx, "POST", c.repositoryPath("/pulls/%d/reviews", pr.Number), object{"event": "APPROVED", "commit_id": pr.Head, "body": body}, nil)
}

// WithdrawApproval implements [forge.AutoMerger]. It dismisses the reviews and does not delete them, because the record of
// approvals relies on a list of reviews that only grows.
func (c client) WithdrawApproval(ctx context.Context, number int, reason string) error {
	reviews, err := c.Reviews(ctx, number)
	if err != nil {
		return err
	}
	for _, r := range reviews {
		if r.Author != c.connection.Account || r.State != forge.Approved {
			continue
		}
		if err := c.callAPI(ctx, "POST", c.repositoryPath("/pulls/%d/reviews/%d/dismissals", number, r.ID), object{"message": reason}, nil); err != nil {
			return err
		}
	}
	return nil
}
