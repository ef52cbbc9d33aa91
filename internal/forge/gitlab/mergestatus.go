package gitlab

import (
	"cmp"
	"context"
	"slices"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
)

// unmetRules describes the values of detailed_merge_status. GitLab reports the pipeline only if nothing
// else blocks. The gate has its own checks for the pipeline, and for a closed merge request.
var unmetRules = map[string]string{
	"mergeable": "", "ci_must_pass": "", "ci_still_running": "", "not_open": "",

	"conflict":                 "a branch without conflicts",
	"draft_status":             "a merge request that is not a draft",
	"discussions_not_resolved": "resolved threads",
	"need_rebase":              "a branch that is up to date",
	"not_approved":             "the approvals of GitLab's own rules",
	"requested_changes":        "no review that requests changes",
}

func (c client) MergeStatus(ctx context.Context, pr forge.PullRequest) (status forge.MergeStatus, _ error) {
	m, err := c.readMergeRequest(ctx, pr.Number)
	if err != nil {
		return status, err
	}
	project, err := c.readProject(ctx)
	if err != nil {
		return status, err
	}
	if status.Checks, err = c.readChecks(ctx, m, pr.Head, project.OnlyAllowMergeIfPipelineSucceeds); err != nil {
		return status, err
	}

	switch rule, known := unmetRules[m.DetailedMergeStatus]; {
	case m.State == "merged":
	case isChecking(&m.BasicMergeRequest):
		status.Checks = append(status.Checks, forge.CheckResult{Name: "GitLab's merge checks", State: forge.Pending, Required: true})
	case rule != "" || !known:
		status.Unmet = []string{cmp.Or(rule, "the merge checks that the merge request lists")}
	}
	return status, nil
}

// readChecks returns the newest status of each name and ref of a merge request's head.
func (c client) readChecks(ctx context.Context, m *gl.MergeRequest, head string, mustSucceed bool) (checks []forge.CheckResult, _ error) {
	p, err := c.findPipeline(ctx, m, head)
	if err != nil {
		return nil, err
	}
	statuses, err := c.listStatuses(ctx, slices.Compact([]string{head, p.commit})...)

	refs, seen := listRefs(m), map[[2]string]bool{}
	for _, s := range statuses {
		key := [2]string{s.Ref, s.Name}
		if optional := s.Status == "manual" && s.AllowFailure; !seen[key] && !optional && slices.Contains(refs, s.Ref) {
			checks = append(checks, forge.CheckResult{Name: s.Name, State: convertStatus(s, statuses), Required: mustSucceed && s.Ref == p.ref && !s.AllowFailure})
		}
		seen[key] = true
	}
	return checks, err
}

// listStatuses returns the newest first.
func (c client) listStatuses(ctx context.Context, commits ...string) (all []*gl.CommitStatus, _ error) {
	for _, commit := range commits {
		found, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.CommitStatus, *gl.Response, error) {
			return c.api.Commits.GetCommitStatuses(c.project, commit, &gl.GetCommitStatusesOptions{ListOptions: page}, gl.WithContext(ctx))
		})
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	slices.SortFunc(all, func(a, b *gl.CommitStatus) int { return cmp.Compare(b.ID, a.ID) })
	return all, nil
}

func convertStatus(s *gl.CommitStatus, all []*gl.CommitStatus) forge.CheckState {
	hasFailed := func(s *gl.CommitStatus) bool { return s.Status == "failed" || s.Status == "canceled" }
	stopped := func(other *gl.CommitStatus) bool {
		return other.PipelineID == s.PipelineID && hasFailed(other) && !other.AllowFailure
	}
	switch {
	case hasFailed(s), s.Status == "skipped" && slices.ContainsFunc(all, stopped): // a failure skips the later stages
		return forge.Failure
	case s.Status == "success", s.Status == "skipped":
		return forge.Success
	}
	return forge.Pending
}
