package gitea

import (
	"context"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

const unknownSignature = forge.SignedCommits + ", and has signed no recent merge by Assize for this author; approve and apply one pull request yourself"

// hasSignedMergeFor reports whether the account's last merge of a pull request like pr was signed. Gitea's API does not say
// whether a merge would be: that depends on the server's settings, on the account, and on the author's commits.
func (c client) hasSignedMergeFor(ctx context.Context, pr forge.PullRequest) (bool, error) {
	var closed []struct {
		User        user
		MergedBy    user   `json:"merged_by"`
		MergeCommit string `json:"merge_commit_sha"`
	}
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/pulls?state=closed&sort=recentupdate&limit=50&poster=%s", url.QueryEscape(pr.Author)), nil, &closed); err != nil {
		return false, err
	}
	for _, earlier := range closed {
		if earlier.User.Login != pr.Author || !strings.EqualFold(earlier.MergedBy.Login, c.connection.Account) {
			continue
		}
		var merge struct {
			Commit struct{ Verification struct{ Verified bool } }
		}
		err := c.callAPI(ctx, "GET", c.repositoryPath("/git/commits/%s?stat=false&files=false", earlier.MergeCommit), nil, &merge)
		return merge.Commit.Verification.Verified, forgehttp.IgnoreNotFound(err)
	}
	return false, nil
}
