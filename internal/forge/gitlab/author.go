package gitlab

import (
	"cmp"
	"context"
	"net/http"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
)

type author struct{ client }

func newAuthor(web, repository, token string) (forge.Author, error) {
	h, err := newHost(forge.Connection{URL: web}, forge.Credentials{Token: token}, http.DefaultTransport)
	return author{client{host: h, project: repository}}, err
}

func (a author) Propose(ctx context.Context, branch, title, file string, content []byte) (int, string, error) {
	p, err := a.readProject(ctx)
	if err != nil {
		return 0, "", err
	}
	commit, res, err := a.api.Commits.CreateCommit(a.project, &gl.CreateCommitOptions{Branch: &branch, StartBranch: &p.DefaultBranch, CommitMessage: &title,
		Actions: []*gl.CommitActionOptions{{Action: new(gl.FileCreate), FilePath: &file, Content: new(string(content))}}}, gl.WithContext(ctx))
	if err != nil {
		return 0, "", a.convertError(res, err)
	}

	options := &gl.CreateMergeRequestOptions{Title: &title, SourceBranch: &branch, TargetBranch: &p.DefaultBranch}
	m, res, err := a.api.MergeRequests.CreateMergeRequest(a.project, options, gl.WithContext(ctx))
	if err != nil {
		return 0, commit.ID, a.convertError(res, err)
	}
	return int(m.IID), commit.ID, nil
}

func (a author) Comment(ctx context.Context, number int, body string) error {
	_, err := a.CreateComment(ctx, number, body)
	return err
}

func (a author) Checks(ctx context.Context, commit, name string) ([]forge.Check, error) {
	statuses, err := a.listStatuses(ctx, commit)
	for _, s := range statuses {
		if s.Name == name { // take only the newest status: older ones are in superseded pipelines
			return []forge.Check{{State: convertStatus(s, statuses), URL: s.TargetURL}}, nil
		}
	}
	return nil, err
}

func (a author) Withdraw(ctx context.Context, number int, branch string) (closeErr error) {
	if number != 0 {
		_, res, err := a.api.MergeRequests.UpdateMergeRequest(a.project, int64(number), &gl.UpdateMergeRequestOptions{StateEvent: new("close")}, gl.WithContext(ctx))
		closeErr = a.convertError(res, err)
	}
	return cmp.Or(closeErr, a.convertError(a.api.Branches.DeleteBranch(a.project, branch, gl.WithContext(ctx))))
}
