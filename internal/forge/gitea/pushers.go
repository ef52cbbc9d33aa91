package gitea

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/forge"
)

// Pushers reads the timeline, which is not complete: a force push can delete earlier entries.
func (c client) Pushers(ctx context.Context, number int) (logins []string, _ error) {
	events, err := listAll[struct {
		Type string
		User user
	}](ctx, c.host, c.repositoryPath("/issues/%d/timeline?", number))
	for _, e := range events {
		if e.Type == "pull_push" {
			logins = append(logins, e.User.Login)
		}
	}
	return logins, err
}

// An activity is an entry of a repository's feed.
type activity struct {
	ID      int64
	Type    string `json:"op_type"`
	User    user   `json:"act_user"`
	Ref     string `json:"ref_name"`
	Content string // JSON for a push; "" for the creation of a branch, which a push follows
	Created time.Time
}

// BranchPushes reads the repository's feed, which cannot be filtered by branch. A user whose activity is private leaves a gap.
func (c client) BranchPushes(ctx context.Context, pr forge.PullRequest) ([]forge.Push, error) {
	var found []activity
	for page := 1; page <= forge.PushPagesMax; page++ {
		var feed []activity
		if err := c.callAPI(ctx, "GET", c.repositoryPath("/activities/feeds?limit=50&page=%d", page), nil, &feed); err != nil {
			return nil, err
		}
		for _, a := range feed {
			if a.Type == "commit_repo" && a.Ref == "refs/heads/"+pr.Branch {
				found = append(found, a)
			}
		}
		// Keep reading until the feed is older than the branch's creation. The feed's times have a resolution of one
		// second, so the first push can be listed after the creation.
		creation := slices.IndexFunc(found, func(a activity) bool { return a.Content == "" })
		if len(feed) == 0 || (creation >= 0 && feed[len(feed)-1].Created.Before(found[creation].Created)) {
			break
		}
	}
	return convertPushes(found), nil
}

func convertPushes(found []activity) (pushes []forge.Push) {
	slices.SortFunc(found, func(a, b activity) int { return cmp.Compare(b.ID, a.ID) })
	found = slices.CompactFunc(found, func(a, b activity) bool { return a.User.Login == b.User.Login && a.Content == b.Content })
	for _, a := range found {
		if a.Content == "" {
			if last := len(pushes) - 1; last >= 0 {
				pushes[last].Created = pushes[last].Login == a.User.Login
			}
			break
		}
		var content struct {
			HeadCommit struct{ Sha1 string }
			CompareURL string // OWNER/NAME/compare/BEFORE...AFTER
		}
		_ = json.Unmarshal([]byte(a.Content), &content) // an unreadable entry leaves a gap in the push history
		before, _, _ := strings.Cut(content.CompareURL[strings.LastIndex(content.CompareURL, "/")+1:], "...")
		pushes = append(pushes, forge.Push{Login: a.User.Login, Before: before, After: content.HeadCommit.Sha1})
	}
	return pushes
}
