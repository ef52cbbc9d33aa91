package githubtest

import "fmt"

// Enqueue adds a pull request to the merge queue and returns the commit to check.
func (r *Repository) Enqueue(number int) string {
	defer r.server.lock()()
	base := r.issues[number-1].base
	branch := fmt.Sprintf("gh-readonly-queue/%s/pr-%d-%s", base, number, r.RunGit("rev-parse", base))
	commit := r.pushBranch(branch, r.CreateMerge(base, r.issues[number-1].head))
	r.issues[number-1].queued = commit
	r.emitEvent("merge_group", object{"action": "checks_requested", "merge_group": object{"head_ref": "refs/heads/" + branch, "head_sha": commit}})
	return commit
}

// queueData is the response to the GraphQL query about a branch's merge queue.
func (r *Repository) queueData(branch string) object {
	nodes := []object{}
	for _, p := range r.issues {
		if p.queued != "" && !p.Closed && p.base == branch {
			nodes = append(nodes, object{"headCommit": object{"oid": p.queued}})
		}
	}
	return object{"entries": object{"nodes": nodes}}
}
