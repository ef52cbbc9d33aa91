package githubtest

import "time"

// RestoreMergeFacts derives from Git the facts that a snapshot omits: when each merged pull request
// was merged, and whether each open one has conflicts.
func (r *Repository) RestoreMergeFacts() {
	defer r.server.lock()()
	for _, p := range r.issues {
		switch {
		case p.mergeCommit != "":
			p.mergedAt = r.readCommitTime(p.mergeCommit)
		case p.branch != "" && !p.Closed:
			p.mergeable = new(r.checkConflict(p) == nil)
		}
	}
}

func (r *Repository) readCommitTime(commit string) time.Time {
	committed, err := time.Parse(time.RFC3339, r.RunGit("log", "-1", "--format=%cI", commit))
	if err != nil {
		r.server.t.Fatalf("invalid time of commit %s: %v", commit, err)
	}
	return committed
}
