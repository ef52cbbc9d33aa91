package ci

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/support/problem"
)

// pushAttempts allows for the jobs of other environments, which write the same record.
const pushAttempts = 5

// recordRef returns the Git ref that stores which commits the branch has applied. The branch and directory are escaped
// into one path segment, so that no two refs conflict.
func (j *Job) recordRef() string {
	name := cmp.Or(j.Branch, j.Target)
	if j.Dir != "." {
		name += ":" + j.Dir
	}
	return "refs/assize/ci/" + strings.NewReplacer(".", "%2E", "~", "%7E").Replace(url.QueryEscape(name))
}

// A History is the branch's record as a job has read it.
type History struct {
	rollout.PipelineFacts
	version string
}

// ReadHistory reads the branch's record, and relates the job's commit to it.
func (j *Job) ReadHistory(ctx context.Context) (h History, err error) {
	version, text, err := j.Checkout.ReadRecord(ctx, j.recordRef())
	if err == nil && version != "" {
		err = json.Unmarshal([]byte(text), &h.Record)
	}
	if err != nil {
		return h, problem.New(api.Unavailable, "cannot read the record of applied commits (%s): %w", j.recordRef(), err).
			WithHint("run the job again; if the record is damaged, delete that ref, and every stack is planned")
	}

	// Fetch the branch again, because the record may name a commit that was pushed after the first fetch.
	tip, err := j.Checkout.FetchBranch(ctx, cmp.Or(j.Branch, j.Target))
	if err != nil {
		return h, err
	}
	contains := func(tip, commit string) bool {
		found, failure := j.Checkout.Contains(ctx, tip, commit)
		err = errors.Join(err, failure)
		return found
	}
	h.version, h.Commit, h.OnBranch = version, j.Commit, contains(tip, j.Commit)
	h.Positions = map[string]rollout.CommitPosition{}
	for _, commit := range h.Record.Commits() {
		if contains(j.Commit, commit) {
			h.Positions[commit] = rollout.Contained
		} else if contains(tip, commit) {
			h.Positions[commit] = rollout.Newer
		}
	}
	return h, err
}

// UpdateRecord stores the record that next derives from h. If another job has written one meanwhile,
// it reads h anew and calls next again.
func (j *Job) UpdateRecord(ctx context.Context, h *History, next func() (rollout.PipelineRecord, error)) error {
	for attempt := 1; ; attempt++ {
		record, err := next()
		if err != nil {
			return err
		}
		// Add a random field. Otherwise two attempts of a job could make the identical commit, and both pushes would
		// succeed.
		text, err := json.Marshal(struct {
			rollout.PipelineRecord
			Attempt string `json:"attempt"`
		}{record, rand.Text()})
		if err != nil {
			return err
		}

		version, err := j.pusher().AppendRecord(ctx, j.recordRef(), h.version, string(text))
		if err == nil {
			h.version, h.Record = version, record
			return nil
		}
		if attempt == pushAttempts {
			return problem.New(api.Unavailable, "cannot write the record of applied commits (%s): %w", j.recordRef(), err).
				WithHint("let the job push to origin (contents: write, or %s on GitLab)", TokenVariable)
		}
		if current, err := j.ReadHistory(ctx); err == nil { // if the record cannot be reread, the next push fails too
			*h = current
		}
	}
}

// pusher returns the checkout with the credentials for a push. On GitLab, a job's own token cannot push by default.
func (j *Job) pusher() *git.Checkout {
	f := j.Forge
	if f.Kind != forge.GitLab || f.Token == "" {
		return j.Checkout
	}
	return j.Checkout.WithHeader(strings.TrimSuffix(f.API, "api/v4"), "Authorization: Basic "+base64.StdEncoding.EncodeToString([]byte("oauth2:"+f.Token)))
}
