package gitlab

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
)

// unmetRules describes the requirement behind each value of GitLab's detailed_merge_status. The values for the pipeline
// and for a closed merge request are empty, because Assize's gate checks those itself. GitLab reports the pipeline only
// if nothing else blocks the merge.
var unmetRules = map[string]string{
	"mergeable": "", "ci_must_pass": "", "ci_still_running": "", "not_open": "", allPipelinesRule: "",

	"conflict":                 "a branch without conflicts",
	"draft_status":             "a merge request that is not a draft",
	"discussions_not_resolved": "resolved threads",
	"need_rebase":              "a branch that is up to date",
	"not_approved":             forge.GitLabApprovalsRule,
	"requested_changes":        forge.NoObjectionRule,

	"jira_association_missing":   "a reference to a Jira issue",
	"merge_request_blocked":      "the merge of the merge requests that block this one",
	"security_policy_violations": "the approvals of GitLab's security policies",
	"status_checks_must_pass":    "passed external status checks",
}

// allPipelinesRule asks every pipeline of the head to succeed, including the one that waits for the apply.
const allPipelinesRule = "security_policy_pipeline_check"

// pipelineCheck is the name of a check that reports a pipeline's result when none of its jobs shows that result, as
// when it failed to start.
const pipelineCheck = "GitLab's pipeline"

func (c client) MergeStatus(ctx context.Context, pr forge.PullRequest) (status forge.MergeStatus, _ error) {
	m, err := c.readMergeRequest(ctx, pr.Number)
	if err != nil {
		return status, err
	}
	project, err := c.readProject(ctx)
	if err != nil {
		return status, err
	}
	p, err := c.findPipeline(ctx, m, pr.Head)
	if err != nil {
		return status, err
	}
	statuses, err := c.listStatuses(ctx, slices.Compact([]string{pr.Head, p.SHA})...)
	if err != nil {
		return status, err
	}
	p.selectStatuses(statuses)
	if status, err = c.evaluateStart(ctx, project, m, p); err != nil {
		return status, err
	}

	status.MayNeedApprovals = true // GitLab names its approval rules only while they are unmet
	allRequired := m.DetailedMergeStatus == allPipelinesRule
	for _, s := range selectLatest(statuses, listRefs(m)) {
		required := allRequired || project.OnlyAllowMergeIfPipelineSucceeds && s.Ref == p.Ref
		status.Checks = append(status.Checks, forge.CheckResult{Name: s.Name, State: convertStatus(s, statuses), Required: required && !s.AllowFailure})
	}

	switch rule, known := unmetRules[m.DetailedMergeStatus]; {
	case m.State == "merged":
	case isChecking(&m.BasicMergeRequest) || m.DetailedMergeStatus == "approvals_syncing":
		status.Checks = append(status.Checks, forge.CheckResult{Name: "GitLab's merge checks", State: forge.Pending, Required: true})
	case !known:
		status.Unmet = append(status.Unmet, fmt.Sprintf("GitLab's merge check %.60q", m.DetailedMergeStatus))
	case rule != "":
		status.Unmet = append(status.Unmet, rule)
	case allRequired:
		hidden, err := c.listHiddenRules(ctx, project, m)
		status.Unmet = append(status.Unmet, hidden...)
		return status, err
	}
	return status, nil
}

// listHiddenRules returns the unmet rules for approvals and discussions. GitLab names only one reason why a merge is
// blocked, so [allPipelinesRule] may hide these rules.
func (c client) listHiddenRules(ctx context.Context, project *gl.Project, m *gl.MergeRequest) (unmet []string, _ error) {
	approvals, res, err := c.api.MergeRequestApprovals.GetConfiguration(c.project, m.IID, gl.WithContext(ctx))
	if err != nil {
		return nil, c.convertError(res, err)
	}
	if approvals.ApprovalsLeft > 0 {
		unmet = append(unmet, unmetRules["not_approved"])
	}
	if project.OnlyAllowMergeIfAllDiscussionsAreResolved && !m.BlockingDiscussionsResolved {
		unmet = append(unmet, unmetRules["discussions_not_resolved"])
	}
	return unmet, nil
}

// evaluateStart returns the status that blocks a merge when the pipeline failed to start, was skipped or does not exist
// yet.
func (c client) evaluateStart(ctx context.Context, project *gl.Project, m *gl.MergeRequest, p pipeline) (status forge.MergeStatus, _ error) {
	required := project.OnlyAllowMergeIfPipelineSucceeds || m.DetailedMergeStatus == allPipelinesRule
	switch head := m.HeadPipeline; {
	case p.failedToStart():
		status.Checks = []forge.CheckResult{{Name: pipelineCheck, State: forge.Failure, Required: required}}
	case !required || !p.skipsAllJobs():
	case m.State == "merged": // GitLab merged it, so a pipeline passed, perhaps a merge train's
	case head != nil && head.ProjectID != m.TargetProjectID && head.SHA == p.SHA && head.Status == "success":
		// The head commit's pipeline has passed in the fork.
	case p.isExternal():
		expected, err := c.expectsJobs(ctx, project, p)
		if !expected {
			return status, err
		}
		status.Checks = []forge.CheckResult{{Name: pipelineCheck + " (not created yet)", State: forge.Pending, Required: true}}
	case !project.AllowMergeOnSkippedPipeline:
		status.Unmet = []string{"a pipeline that is not skipped"}
	}
	return status, nil
}

// selectLatest returns the newest status of each name and ref that counts as a check.
func selectLatest(newestFirst []*gl.CommitStatus, refs []string) (latest []*gl.CommitStatus) {
	seen := map[[2]string]bool{}
	for _, s := range newestFirst {
		key := [2]string{s.Ref, s.Name}
		if !seen[key] && !isOptional(s) && s.Name != startStatus && slices.Contains(refs, s.Ref) {
			latest = append(latest, s)
		}
		seen[key] = true
	}
	return latest
}

// listStatuses returns the statuses of the commits, newest first.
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
	stopped := func(other *gl.CommitStatus) bool {
		return other.PipelineID == s.PipelineID && !isOwn(other) && isFailure(other.Status) && !other.AllowFailure
	}
	switch {
	case isOwn(s) && s.Status == "canceled": // see [client.postPending]
		return forge.Pending
	case isFailure(s.Status), s.Status == "skipped" && !isOwn(s) && slices.ContainsFunc(all, stopped):
		// A job that GitLab skipped because an earlier stage failed counts as a failure.
		return forge.Failure
	case s.Status == "success", s.Status == "skipped":
		return forge.Success
	}
	return forge.Pending
}
