package ci

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

// commentOnProposal keeps one comment on the open pull request up to date. The comment includes a hidden record of the
// changes that it shows. The result is nil only if the job after the merge will find that record.
func (j *Job) commentOnProposal(ctx context.Context, r Report) error {
	if j.Forge.Token == "" {
		return j.Forge.newTokenError()
	}
	var head string
	err := forgehttp.Retry(ctx, func() (err error) {
		head, err = j.checkHead(ctx)
		return err
	})
	if err != nil {
		return err
	}

	record, whole := shown.Record{Head: head, Base: j.Tip, Target: j.Target, Dir: j.Dir, Stacks: r.Shown, Variables: r.Variables}.Encode()
	if !whole {
		r.Warnings = append(r.Warnings, "there are too many changes to record them all, so some will count as unreviewed after the merge")
	}
	marker := j.marker("")
	text := record + "\n" + j.renderComment(r, len(marker)+len(record)+1)
	if err := j.Forge.saveComment(ctx, j.PullRequest, marker, text, r.hasNews()); err != nil {
		return err
	}
	if len(r.Shown) == 0 {
		return nil
	}
	if kept, _, _ := shown.Decode(record); kept.Stacks == nil {
		return problem.New(api.TooLarge, "its destroys and replacements do not fit into a comment").WithHint("split the change into several pull requests")
	}
	return forgehttp.Retry(ctx, func() error { return j.checkRecorded(ctx, marker+"\n"+record+"\n") })
}

// checkHead returns the head of the job's pull request, if that is what the job has planned. The error has the code
// [api.Stale] if the job's review is no longer needed.
func (j *Job) checkHead(ctx context.Context) (string, error) {
	p, err := j.Forge.client.PullRequest(ctx, j.PullRequest)
	if err != nil {
		return "", err
	}
	if p.Merged { // a plan made after the merge was not reviewed
		return "", problem.New(api.Stale, "the pull request is already merged")
	}
	head := j.Checkout.ExpandCommit(ctx, p.Head)
	if head == j.Head {
		return head, nil
	}
	isContained, err := j.Checkout.Contains(ctx, j.Commit, head)
	switch {
	case err != nil:
		return "", err
	case !isContained:
		return "", problem.New(api.Stale, "the pull request has another commit by now, %.8s, whose job writes the comment", head)
	case j.Head != "":
		return "", problem.New(api.Unavailable, "the forge still reports the earlier commit %.8s as the pull request's head", head).WithHint("run the job again")
	}
	return head, nil
}

// checkRecorded reads the comment back, which finds every reason for which the forge keeps no usable record.
func (j *Job) checkRecorded(ctx context.Context, start string) error {
	comments, err := j.Forge.client.Comments(ctx, j.PullRequest)
	if err != nil {
		return err
	}
	comments = slices.DeleteFunc(comments, func(c forge.Comment) bool { return !strings.HasPrefix(c.Body, start) })
	if len(comments) == 0 {
		return problem.New(api.Unavailable, "the forge has accepted the comment, but does not list it as it was written").WithHint("run the job again")
	}
	if !slices.ContainsFunc(comments, func(c forge.Comment) bool { return c.Own }) {
		return problem.New(api.Refused, "the forge does not say that the token belongs to %.100q, who wrote the comment", comments[0].Author).
			WithHint("set %s to the job's own token or to a user's, not to an App's", TokenVariable)
	}
	return nil
}

func (f Forge) newTokenError() error {
	return problem.New(api.Invalid, "%s is not set", TokenVariable).WithHint("%s", f.adviseOnToken())
}

// adviseOnFailure returns the next step after a failed request. It is otherwise if the failure does not show its cause.
func adviseOnFailure(err error, otherwise string) string {
	if resume, isLimited := forgehttp.ResumeTime(err); isLimited {
		return "run the job again after " + resume.UTC().Format(time.TimeOnly) + " UTC"
	}
	if forgehttp.IsInvalidToken(err) {
		return "replace " + TokenVariable + ", which is invalid or has expired, and run the job again"
	}
	return otherwise
}

// adviseOnToken says how a job gets a token that may comment.
func (f Forge) adviseOnToken() string {
	switch f.Kind {
	case forge.GitLab:
		return "store a Developer's token with the scope api as " + TokenVariable + `, and untick "Protect variable", or merge requests do not get it`
	case forge.GitHub:
		return "give the step " + TokenVariable + ": ${{ github.token }}, and the job pull-requests: write; a fork's job gets neither, so push its change to a branch"
	case forge.Azure:
		return "give the step " + TokenVariable + `: $(System.AccessToken), and allow the Build Service "Contribute to pull requests"`
	}
	return "set " + TokenVariable + " to a token that may comment on pull requests"
}

// JudgeUnrecorded decides on a pull request's job whose review could not be recorded. It returns an error if a destroy
// or replacement would then be held, or go unchecked, after the merge. Otherwise it returns a warning.
func (j *Job) JudgeUnrecorded(cause error, r Report, requireReview bool) (warning string, _ error) {
	const consequence = "cannot record the review in a comment: "
	hint := problem.Hint(cause)
	if hint == "" || problem.Code(cause) == api.Unavailable {
		hint = "run the job again"
	}
	if forgehttp.IsUnauthorized(cause) {
		hint = j.Forge.adviseOnToken()
	}
	hint = adviseOnFailure(cause, hint)

	var losses []shown.Change
	for _, key := range slices.Sorted(maps.Keys(r.Shown)) {
		losses = append(losses, r.Shown[key]...)
	}
	losses = slices.DeleteFunc(losses, func(c shown.Change) bool { return !c.IsLoss() })
	usesReviews := requireReview || j.Forge.Token != ""
	switch {
	case problem.Code(cause) == api.Stale:
		return consequence + cause.Error(), nil
	case len(losses) == 0 || !usesReviews || j.Stacked: // the record of a stacked pull request would not count anyway
		return problem.Join(consequence+cause.Error(), hint), nil
	}
	return "", problem.New(api.Refused, "%s%v; so this would be unreviewed after the merge: %s", consequence, cause, listChanges(losses)).
		WithRefusal("unrecorded_review").
		WithHint("%s", hint)
}
