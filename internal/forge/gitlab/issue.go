package gitlab

import (
	"cmp"
	"context"
	"slices"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
)

func (c client) IssueComments(ctx context.Context, number int) ([]forge.Comment, error) {
	notes, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.Note, *gl.Response, error) {
		return c.api.Notes.ListIssueNotes(c.project, int64(number), &gl.ListIssueNotesOptions{ListOptions: page, Sort: new("asc")}, gl.WithContext(ctx))
	})
	slices.SortFunc(notes, func(a, b *gl.Note) int { return cmp.Compare(a.ID, b.ID) })
	return c.convertNotes(notes), err
}

func (c client) CommentOnIssue(ctx context.Context, number int, body string) error {
	options := &gl.CreateIssueNoteOptions{Body: new(convertText(body))}
	_, res, err := c.api.Notes.CreateIssueNote(c.project, int64(number), options, gl.WithContext(ctx))
	return c.convertError(res, err)
}

func (c client) BranchChecks(ctx context.Context, branch, commit string) (checks []forge.CheckResult, _ error) {
	p, err := c.findNewestPipeline(ctx, commit, branch)
	if err != nil {
		return nil, err
	}
	statuses, err := c.listStatuses(ctx, commit)
	if err != nil {
		return nil, err
	}
	p.selectStatuses(statuses)
	if p.failedToStart() {
		checks = append(checks, forge.CheckResult{Name: pipelineCheck, State: forge.Failure})
	}
	for _, s := range selectLatest(statuses, []string{branch}) {
		checks = append(checks, forge.CheckResult{Name: s.Name, State: convertStatus(s, statuses)})
	}
	return checks, nil
}
