package githubtest

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// CommitAs is [Repository.Commit] by a user other than the author of the branch's pull request.
func (r *Repository) CommitAs(login, branch string, files map[string]string) string {
	defer r.server.lock()()
	r.AddCommit(branch, r.server.newID(), files)
	commit := r.pushBranch(branch, branch)
	r.activity[0]["actor"] = userDocument(login)
	return commit
}

// Rebase force-pushes a branch's changes as one commit on top of main, and returns it.
func (r *Repository) Rebase(branch string) string {
	defer r.server.lock()()
	tree := r.RunGit("merge-tree", "--write-tree", "main", branch)
	return r.pushBranch(branch, r.RunGit("commit-tree", "-m", fmt.Sprint("Change ", r.server.newID()), "-p", "main", tree))
}

// ForgetLastPush removes the newest entry from the repository's activity list, as if GitHub had not recorded that push
// yet.
func (r *Repository) ForgetLastPush() {
	defer r.server.lock()()
	r.activity = r.activity[1:]
}

// recordPush adds a push to the activity. It must precede the update of the pull requests' heads.
func (r *Repository) recordPush(branch, commit string) {
	entry := object{"id": r.server.newID(), "ref": "refs/heads/" + branch, "activity_type": "branch_creation", "before": strings.Repeat("0", 40), "after": commit}
	if i := slices.IndexFunc(r.activity, func(a object) bool { return a["ref"] == entry["ref"] }); i >= 0 {
		entry["activity_type"], entry["before"] = "push", r.activity[i]["after"]
	}
	for _, p := range r.issues {
		if p.Closed || p.branch != branch {
			continue
		}
		if _, err := r.TryGit(nil, "merge-base", "--is-ancestor", p.head, commit); err != nil {
			entry["activity_type"] = "force_push"
			r.moveApprovals(p, commit)
			p.events = append(p.events, object{"event": "head_ref_force_pushed", "created_at": formatTimestamp(time.Now())})
		}
	}
	entry["timestamp"] = formatTimestamp(time.Now())
	r.activity = slices.Insert(r.activity, 0, entry)
}

// moveApprovals moves the old head's approvals to a force-pushed commit with the same diff, as GitHub does. It then
// waits for the next second, so that the timestamps show the order.
func (r *Repository) moveApprovals(p *Issue, commit string) {
	moved := false
	for _, review := range p.reviews {
		if review["state"] == "APPROVED" && review["commit_id"] == p.head && r.RunGit("diff", p.base+"..."+p.head) == r.RunGit("diff", p.base+"..."+commit) {
			review["commit_id"], moved = commit, true
		}
	}
	if moved {
		time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	}
}

// listActivity serves a branch's activity. It attributes a push without a user to the author of the branch's newest
// pull request.
func listActivity(c *Call) (int, any) {
	ref := c.URL.Query().Get("ref")
	var author any
	for _, p := range c.Repository.issues {
		if "refs/heads/"+p.branch == ref {
			author = userDocument(p.author)
		}
	}

	found := []object{}
	for _, a := range c.Repository.activity {
		if a["ref"] == ref {
			entry := object{"actor": author}
			maps.Copy(entry, a)
			found = append(found, entry)
		}
	}
	return http.StatusOK, found
}
