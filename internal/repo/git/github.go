package git

import (
	"encoding/json"
	"io"
	"os"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Event is what started a CI job. It is zero outside CI.
type Event struct {
	InCI          bool
	Branch        string // the job's branch, or the target branch of its pull request
	Name          string // pull_request, push, ...
	Repo          string // owner/repo
	DefaultBranch string
	Visibility    Visibility

	PullRequest int    // the pull request's number; 0 if there is none
	Base, Head  string // commits of the pull request
	InTrain     bool   // GitLab merges the request as soon as this pipeline passes

	Before string // the commit before a push; "" for a new branch
	First  bool   // the push created the default branch, so it has no base
}

// A Visibility says who can read a repository, its pull requests and the logs of its jobs.
type Visibility int

// The visibilities. An internal repository counts as private.
const (
	UnknownVisibility Visibility = iota
	Private
	Public
)

// eventMax bounds the payload of an event; GitHub's own bound is 25 MiB.
const eventMax = 32 << 20

// GitHubEvent reads the variables GITHUB_* and the payload of the event. Outside
// of GitHub Actions it is the zero value. For a pull request, the head is that
// of the payload and never GITHUB_SHA, which is a merge commit.
func GitHubEvent(getenv func(string) string) (Event, error) {
	if getenv("GITHUB_ACTIONS") != "true" {
		return Event{}, nil
	}
	e := Event{Name: getenv("GITHUB_EVENT_NAME"), Repo: getenv("GITHUB_REPOSITORY")}
	name := getenv("GITHUB_EVENT_PATH")
	if name == "" {
		return e, nil
	}
	payload, err := readPayload(name)
	if err != nil {
		return Event{}, problem.New(api.Invalid, "cannot read the GitHub Actions event (GITHUB_EVENT_PATH): %w", err)
	}
	e.DefaultBranch = payload.Repository.DefaultBranch
	if r := payload.Repository; r.Private != nil {
		e.Visibility = Public
		if *r.Private || r.Internal {
			e.Visibility = Private
		}
	}
	switch e.Name {
	case "pull_request", "pull_request_target", "pull_request_review":
		pr := payload.PullRequest
		if pr.Number <= 0 || !isCommit(pr.Base.SHA) || !isCommit(pr.Head.SHA) {
			return Event{}, problem.New(api.Invalid, "the GitHub Actions event %s has no pull request", e.Name)
		}
		e.PullRequest, e.Base, e.Head = pr.Number, pr.Base.SHA, pr.Head.SHA
	case "merge_group":
		e.Before = payload.MergeGroup.BaseSHA
	case "push":
		e.Before = payload.Before
	}
	if strings.Trim(e.Before, "0") == "" { // a push that creates a branch has an all-zero "before" commit
		e.Before = ""
	}
	e.First = e.Name == "push" && e.Before == "" && e.DefaultBranch != "" && payload.Ref == "refs/heads/"+e.DefaultBranch
	if e.Before != "" && !isCommit(e.Before) {
		return Event{}, problem.New(api.Invalid, "the GitHub Actions event %s has no base commit", e.Name)
	}
	return e, nil
}

// A payload is the part of an event that is read; GitHub adds fields at will.
type payload struct {
	Ref        string `json:"ref"`
	Before     string `json:"before"`
	Repository struct {
		DefaultBranch string `json:"default_branch"`
		Private       *bool  `json:"private"`
		Internal      bool   `json:"internal"` // on Gitea, the owner of a public repository is private
	} `json:"repository"`
	PullRequest struct {
		Number     int `json:"number"`
		Base, Head struct {
			SHA string `json:"sha"`
		}
	} `json:"pull_request"`
	MergeGroup struct {
		BaseSHA string `json:"base_sha"`
	} `json:"merge_group"`
}

func readPayload(name string) (payload, error) {
	var p payload
	f, err := os.Open(name)
	if err != nil {
		return p, err
	}
	defer f.Close()
	return p, json.NewDecoder(io.LimitReader(f, eventMax)).Decode(&p)
}
