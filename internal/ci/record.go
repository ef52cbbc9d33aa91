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

// The prefixes of a job's refs on origin. Some hosts accept no refs other than branches and tags.
const (
	hiddenRefs = "refs/assize/"
	branchRefs = "refs/heads/assize-records/"
)

// recordRef returns the Git ref below a prefix that stores which commits the branch has applied. The branch and
// directory are escaped into one path segment, so that no two refs conflict.
func (j *Job) recordRef(prefix string) string {
	name := cmp.Or(j.Branch, j.Target)
	if j.Dir != "." {
		name += ":" + j.Dir
	}
	return prefix + "ci/" + strings.NewReplacer(".", "%2E", "~", "%7E").Replace(url.QueryEscape(name))
}

// A History is the branch's record as a job has read it.
type History struct {
	rollout.PipelineFacts
	version string
	refs    string // the prefix of the record's ref, and of those of its unsaved states
}

// findRecord reads the record from wherever it is, so that all jobs and clones agree on it whatever their settings.
// If there is none, h.refs says where to create it.
func (j *Job) findRecord(ctx context.Context, h *History) (text string, err error) {
	for _, h.refs = range []string{hiddenRefs, branchRefs} {
		if h.version, text, err = j.Checkout.ReadRecord(ctx, j.recordRef(h.refs)); err != nil {
			return "", err
		}
		if h.version != "" {
			return text, nil
		}
	}
	if !j.RecordInBranch && j.Forge.Kind != forge.Azure && j.Forge.Kind != forge.Bitbucket {
		h.refs = hiddenRefs
	}
	return "", nil
}

// ReadHistory reads the branch's record, and relates the job's commit to it.
func (j *Job) ReadHistory(ctx context.Context) (h History, err error) {
	text, err := j.findRecord(ctx, &h)
	if err == nil && h.version != "" {
		err = json.Unmarshal([]byte(text), &h.Record)
	}
	if err != nil {
		return h, problem.New(api.Unavailable, "cannot read the record of applied commits (%s): %w", j.recordRef(h.refs), err).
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
	h.Commit, h.OnBranch = j.Commit, contains(tip, j.Commit)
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

		version, err := j.pusher().AppendRecord(ctx, j.recordRef(h.refs), h.version, string(text))
		if err == nil {
			h.version, h.Record = version, record
			return nil
		}
		if attempt == pushAttempts {
			return problem.New(api.Unavailable, "cannot write the record of applied commits (%s): %w", j.recordRef(h.refs), err).
				WithHint("%s", j.adviseOnPush(*h))
		}
		if current, err := j.ReadHistory(ctx); err == nil { // if the record cannot be reread, the next push fails too
			*h = current
		}
	}
}

func (j *Job) adviseOnPush(h History) string {
	advice := "let the job push to origin (contents: write, or " + TokenVariable + " on GitLab)"
	switch {
	case h.refs == branchRefs:
		return "let the job create and push the branches below " + strings.TrimPrefix(branchRefs, branchPrefix) + " on origin"
	case h.version == "":
		return advice + "; if origin accepts only branches and tags, pass --record-in-branch"
	}
	return advice
}

// pusher returns the checkout with the credentials for a push. On GitLab, a job's own token cannot push by default.
func (j *Job) pusher() *git.Checkout {
	f := j.Forge
	if f.Kind != forge.GitLab || f.Token == "" {
		return j.Checkout
	}
	return j.Checkout.WithHeader(strings.TrimSuffix(f.API, "api/v4"), "Authorization: Basic "+base64.StdEncoding.EncodeToString([]byte("oauth2:"+f.Token)))
}
