// Package ci connects a local rollout to a CI service: the job's facts, the branch's record, the
// file that carries plans between jobs, and the reports (docs/guides/ci.md).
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
	"github.com/assize-iac/assize/internal/loopback"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
)

// The variables that hold a job's secrets.
const (
	KeyVariable   = "ASSIZE_PLAN_KEY"
	TokenVariable = "ASSIZE_FORGE_TOKEN"
)

// A Job is what a CI job works on. After [Job.Detect], exactly one of Branch and Target is set.
type Job struct {
	Branch  string // that it applies
	Target  string // or into which its change is to be merged
	Stacked bool   // Target is not the branch that is applied

	PullRequest int
	Head        string // of the pull request, if known
	URL         string // of its log
	Forge       Forge

	Checkout *git.Checkout
	Commit   string // that is checked out
	Tip      string // of Branch or Target, once fetched
	Dir      string // of assize.yaml in the checkout
}

// Detect completes the facts that flags have not given.
func (j *Job) Detect(getenv func(string) string) error {
	e, err := git.ReadEvent(getenv)
	if err != nil {
		return err
	}
	j.PullRequest, j.Head = cmp.Or(j.PullRequest, e.PullRequest), e.Head

	switch applies := cmp.Or(j.Branch, e.DefaultBranch); {
	case j.Target != "":
		j.Branch = ""
	case j.PullRequest != 0:
		j.Branch, j.Target = "", cmp.Or(e.Branch, applies)
		j.Stacked = j.Target != applies
	case e.Name == "" || e.Branch == applies:
		j.Branch = applies
	default: // another branch, a tag or a merge queue
		j.Branch, j.Target = "", applies
	}
	if j.Branch == "" && j.Target == "" {
		return problem.New(api.Invalid, "cannot tell what this job is for").
			WithHint("pass --target BRANCH in a pull request, or --branch BRANCH after the merge")
	}

	f, link := detectForge(getenv)
	j.URL = cmp.Or(j.URL, link)
	j.Forge = Forge{Kind: cmp.Or(j.Forge.Kind, f.Kind), API: strings.TrimRight(cmp.Or(j.Forge.API, f.API), "/"),
		Repository: cmp.Or(j.Forge.Repository, f.Repository), Token: strings.TrimSpace(getenv(TokenVariable))}
	return j.Forge.validate()
}

func detectForge(getenv func(string) string) (f Forge, jobURL string) {
	server, name := getenv("GITHUB_SERVER_URL"), getenv("GITHUB_REPOSITORY")
	switch {
	case getenv("GITEA_ACTIONS") == "true":
		return Forge{Kind: gitea, API: server + "/api/v1", Repository: name}, server + "/" + name + "/actions"
	case getenv("GITHUB_ACTIONS") == "true":
		return Forge{Kind: gitHub, API: getenv("GITHUB_API_URL"), Repository: name}, server + "/" + name + "/actions/runs/" + getenv("GITHUB_RUN_ID")
	case getenv("GITLAB_CI") != "":
		project := cmp.Or(getenv("CI_MERGE_REQUEST_PROJECT_PATH"), getenv("CI_PROJECT_PATH"))
		return Forge{Kind: gitLab, API: getenv("CI_API_V4_URL"), Repository: project}, getenv("CI_JOB_URL")
	}
	return Forge{}, ""
}

func (f Forge) validate() error {
	if f.Token == "" {
		return nil
	}

	if _, known := dialects[f.Kind]; !known || f.Repository == "" || f.API == "" {
		return problem.New(api.Invalid, "%s is set, but the forge is unknown", TokenVariable).
			WithHint("pass --forge github, gitlab or gitea, with --api-url and --repository")
	}
	if address, err := url.Parse(f.API); err != nil || !loopback.Secure(address) {
		return problem.New(api.Invalid, "the forge's API must have an https:// URL").WithHint("pass --api-url, or unset %s", TokenVariable)
	}
	return nil
}

// Fetch opens the checkout that holds dir, and fetches the job's branch with its history.
func (j *Job) Fetch(ctx context.Context, dir string) (err error) {
	if j.Checkout, err = git.Open(ctx, dir); err != nil {
		return err
	}
	if j.Commit, err = j.Checkout.Head(ctx); err != nil {
		return err
	}
	j.Tip, err = j.Checkout.FetchBranch(ctx, cmp.Or(j.Branch, j.Target))
	return err
}

// recordRef is one path segment for each branch and directory, so that no two refs conflict.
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

	// The record may name a commit that was pushed after the first fetch.
	tip, err := j.Checkout.FetchBranch(ctx, cmp.Or(j.Branch, j.Target))
	if err != nil {
		return h, err
	}
	contains := func(tip, commit string) bool {
		found, failure := j.Checkout.Contains(ctx, tip, commit)
		err = errors.Join(err, failure)
		return found
	}
	h.version, h.Commit = version, j.Commit
	h.OnBranch, h.StartedOnBranch = contains(tip, j.Commit), contains(tip, h.Record.Started)
	h.HasStarted, h.HasApplied = contains(j.Commit, h.Record.Started), contains(j.Commit, h.Record.Applied)
	return h, err
}

// WriteRecord stores the next record, unless another job has written one since h was read.
func (j *Job) WriteRecord(ctx context.Context, h *History, next rollout.PipelineRecord) error {
	// Two attempts of a job must never make the same commit, which both could push.
	text, err := json.Marshal(struct {
		rollout.PipelineRecord
		Attempt string `json:"attempt"`
	}{next, rand.Text()})
	if err != nil {
		return err
	}

	pusher := j.Checkout
	if f := j.Forge; f.Kind == gitLab && f.Token != "" { // a job's own token cannot push by default
		pusher = pusher.WithHeader(strings.TrimSuffix(f.API, "api/v4"), "Authorization: Basic "+base64.StdEncoding.EncodeToString([]byte("oauth2:"+f.Token)))
	}
	version, err := pusher.AppendRecord(ctx, j.recordRef(), h.version, string(text))
	if err != nil {
		return problem.New(api.Unavailable, "cannot write the record of applied commits (%s): %w", j.recordRef(), err).
			WithHint("let the job push to origin (contents: write, or %s on GitLab), and run one apply job at a time", TokenVariable)
	}
	h.version, h.Record = version, next
	return nil
}
