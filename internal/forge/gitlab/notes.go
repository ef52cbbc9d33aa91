package gitlab

import (
	"cmp"
	"context"
	"slices"
	"time"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/lazy"
)

func (c client) listNotes(ctx context.Context, number int) ([]*gl.Note, error) {
	notes, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.Note, *gl.Response, error) {
		return c.api.Notes.ListMergeRequestNotes(c.project, int64(number), &gl.ListMergeRequestNotesOptions{ListOptions: page, Sort: new("asc")}, gl.WithContext(ctx))
	})
	slices.SortFunc(notes, func(a, b *gl.Note) int { return cmp.Compare(a.ID, b.ID) })
	for _, n := range notes {
		c.userIDs.set(n.Author.Username, n.Author.ID)
	}
	return notes, err
}

func (c client) Comments(ctx context.Context, number int) ([]forge.Comment, error) {
	notes, err := c.listNotes(ctx, number)
	return c.convertNotes(notes), err
}

func (c client) convertNotes(notes []*gl.Note) (all []forge.Comment) {
	for _, n := range notes {
		if created := timeOf(n.CreatedAt); !n.System && n.Type != gl.DiffNote {
			all = append(all, forge.Comment{ID: n.ID, Author: n.Author.Username, AuthorID: n.Author.ID, Body: n.Body, Created: created,
				Own: n.Author.Username == c.connection.Account, Touched: timeOf(n.UpdatedAt).Sub(created) >= time.Second})
		}
	}
	return all
}

// pushNote matches the system notes that are the only record of who has pushed. They are never translated.
var pushNote = lazy.Regexp(`^added \d+ commit`)

func (c client) Pushers(ctx context.Context, number int) (logins []string, _ error) {
	notes, err := c.listNotes(ctx, number)
	for _, n := range notes {
		if n.System && pushNote().MatchString(n.Body) {
			logins = append(logins, n.Author.Username)
		}
	}
	return logins, err
}

func (c client) CreateComment(ctx context.Context, number int, body string) (int64, error) {
	options := &gl.CreateMergeRequestNoteOptions{Body: new(convertText(body))}
	n, res, err := c.api.Notes.CreateMergeRequestNote(c.project, int64(number), options, gl.WithContext(ctx))
	if err != nil {
		return 0, c.convertError(res, err)
	}
	return n.ID, nil
}

func (c client) EditComment(ctx context.Context, number int, id int64, body string) error {
	options := &gl.UpdateMergeRequestNoteOptions{Body: new(convertText(body))}
	_, res, err := c.api.Notes.UpdateMergeRequestNote(c.project, int64(number), id, options, gl.WithContext(ctx))
	return c.convertError(res, err)
}

func (c client) Acknowledge(ctx context.Context, number int, comment int64) error {
	_, res, err := c.api.AwardEmoji.CreateMergeRequestAwardEmojiOnNote(c.project, int64(number), comment, &gl.CreateAwardEmojiOptions{Name: "eyes"}, gl.WithContext(ctx))
	return forgehttp.IgnoreNotFound(c.convertError(res, err)) // GitLab answers a repeated reaction with 404
}

func (c client) SaveIssue(ctx context.Context, issue forge.Issue) (int, error) {
	body := new(convertText(issue.Body))
	if issue.Number == 0 {
		created, res, err := c.api.Issues.CreateIssue(c.project, &gl.CreateIssueOptions{Title: &issue.Title, Description: body}, gl.WithContext(ctx))
		if err != nil {
			return 0, c.convertError(res, err)
		}
		if issue.Number = int(created.IID); !issue.Closed {
			return issue.Number, nil
		}
	}

	options := &gl.UpdateIssueOptions{Title: &issue.Title, Description: body, StateEvent: new("reopen")}
	if issue.Closed {
		options.StateEvent = new("close")
	}
	_, res, err := c.api.Issues.UpdateIssue(c.project, int64(issue.Number), options, gl.WithContext(ctx))
	return issue.Number, c.convertError(res, err)
}
