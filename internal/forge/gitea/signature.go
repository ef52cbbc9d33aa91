package gitea

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

const unknownSignature = forge.SignedCommits + ", and has signed no recent merge by Assize for this author; approve and apply one pull request yourself"

// precedentsMax is how many of an author's merged pull requests are searched for a merge by the account.
const precedentsMax = 5

type closedPull struct {
	Number      int
	User        user
	Merged      bool
	MergedBy    user   `json:"merged_by"` // null in a list
	MergeCommit string `json:"merge_commit_sha"`
}

// hasSignedMergeFor reports whether the account's last merge of a pull request like pr was signed. Gitea's API does not say
// whether a merge would be: that depends on the server's settings, on the account, and on the author's commits.
func (c client) hasSignedMergeFor(ctx context.Context, pr forge.PullRequest) (bool, error) {
	var closed []closedPull
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/pulls?state=closed&sort=recentupdate&limit=50&poster=%s", url.QueryEscape(pr.Author)), nil, &closed); err != nil {
		return false, err
	}
	merged := slices.DeleteFunc(closed, func(p closedPull) bool { return !p.Merged || p.User.Login != pr.Author })
	for _, listed := range merged[:min(len(merged), precedentsMax)] {
		var earlier closedPull
		if err := c.callAPI(ctx, "GET", c.repositoryPath("/pulls/%d", listed.Number), nil, &earlier); err != nil {
			return false, err
		}
		if strings.EqualFold(earlier.MergedBy.Login, c.connection.Account) {
			return c.isSigned(ctx, earlier.MergeCommit)
		}
	}
	return false, nil
}

func (c client) isSigned(ctx context.Context, commit string) (bool, error) {
	var found struct {
		Commit struct{ Verification struct{ Verified bool } }
	}
	err := c.callAPI(ctx, "GET", c.repositoryPath("/git/commits/%s?stat=false&files=false", commit), nil, &found)
	return found.Commit.Verification.Verified, forgehttp.IgnoreNotFound(err)
}
