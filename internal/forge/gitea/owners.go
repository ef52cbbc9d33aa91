package gitea

import (
	"context"
	"maps"
	"net/url"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/codeowners"
	"github.com/assize-iac/assize/internal/support/problem"
)

// listApprovers returns the users whose last decision is an approval. It includes reviews that Gitea does not mark as
// official, because a code owner's review need not be official.
func listApprovers(reviews []review, ignoreStale bool) []string {
	approvers := map[string]bool{}
	for _, r := range reviews {
		switch {
		case r.Dismissed:
		case r.State == "REQUEST_CHANGES", r.State == "APPROVED" && r.Stale && ignoreStale:
			delete(approvers, r.User.Login)
		case r.State == "APPROVED":
			approvers[r.User.Login] = true
		}
	}
	return slices.Sorted(maps.Keys(approvers))
}

// evaluateOwners returns the code owners' approval as an unmet rule, unless the owners have approved.
func (c client) evaluateOwners(ctx context.Context, pr forge.PullRequest, approvers []string) (unmet []string, _ error) {
	var current struct {
		User      user
		Merged    bool
		MergeBase string `json:"merge_base"`
		Base      struct{ SHA string }
	}
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/pulls/%d", pr.Number), nil, &current); err != nil {
		return nil, err
	}
	commit := current.Base.SHA
	// After the merge, the base branch includes the pull request's changes, so read CODEOWNERS from the merge base.
	if current.Merged {
		commit = current.MergeBase
	}
	owners, err := codeowners.Fetch(forge.Gitea, func(name string) (string, error) { return c.readFile(ctx, commit, name) })
	if err != nil || owners.Name == "" {
		return nil, err
	}

	files, err := listAll[struct {
		Filename string
		Previous string `json:"previous_filename"`
	}](ctx, c.host, c.repositoryPath("/pulls/%d/files?", pr.Number))
	if err != nil {
		return nil, err
	}
	change := codeowners.Change{Author: current.User.Login, Approvers: approvers, InTeam: func(team, login string) (bool, error) { return c.InTeam(ctx, team, login) }}
	for _, f := range files {
		change.Files = append(change.Files, f.Filename)
		if f.Previous != "" {
			change.Files = append(change.Files, f.Previous)
		}
	}
	return owners.Evaluate(change)
}

func (c client) readFile(ctx context.Context, commit, name string) (string, error) {
	var file struct {
		Content []byte
		Size    int
	}
	err := c.callAPI(ctx, "GET", c.repositoryPath("/contents/%s?ref=%s", name, url.QueryEscape(commit)), nil, &file)
	if err == nil && len(file.Content) < file.Size {
		return "", problem.New(api.Refused, "Gitea does not return the content of %s", name).WithHint("make it a smaller, regular file")
	}
	return string(file.Content), err
}
