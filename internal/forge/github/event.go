package github

import (
	"cmp"
	"encoding/json"
	"net/http"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/internal/forge"
)

// Event implements [forge.Host].
func (a *App) Event(header http.Header, body []byte) (forge.Event, error) {
	type check struct {
		Commit string `json:"head_sha"`
		App    struct{ ID int64 }
	}
	var p struct {
		Action, Ref string
		Repository  struct {
			ID            int64
			DefaultBranch string `json:"default_branch"`
		}
		PullRequest struct{ Number int } `json:"pull_request"`
		MergeGroup  gh.MergeGroup        `json:"merge_group"`
		CheckRun    check                `json:"check_run"`
		CheckSuite  check                `json:"check_suite"`
		Sender      struct{ Login string }
		Issue       gh.Issue
		Comment     gh.IssueComment
	}
	if err := json.Unmarshal(body, &p); err != nil {
		return forge.Event{}, err
	}
	e := forge.Event{Repository: p.Repository.ID}
	checked := cmp.Or(p.CheckRun, p.CheckSuite)
	switch name := header.Get("X-GitHub-Event"); {
	case name == "pull_request", name == "pull_request_review":
		e.Hint.PullRequest = p.PullRequest.Number
	case name == "issue_comment" && p.Issue.IsPullRequest() && !a.isAuthor(&p.Comment):
		e.Hint.PullRequest = p.Issue.GetNumber()
	case name == "issue_comment" && !a.isAuthor(&p.Comment):
		e.Hint.Issue = p.Issue.GetNumber()
	case name == "merge_group" && p.Action == "checks_requested":
		e.Hint.MergeGroup = p.MergeGroup.GetHeadRef()
	case p.Action == "rerequested" && checked.App.ID == a.connection.AppID && p.Sender.Login != "":
		e.Rerun, e.RerunBy = checked.Commit, p.Sender.Login
	case name == "push":
		e.Hint.OtherRef = p.Ref != "refs/heads/"+p.Repository.DefaultBranch
	default:
		e = forge.Event{Sync: name == "installation" || name == "installation_repositories" || name == "repository"}
	}
	return e, nil
}
