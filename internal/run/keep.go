package run

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/gate"
)

// MayBeKept reports whether the run's plan can be reused instead of starting a new run with the request q and the
// membership m.
func (r *Remote) MayBeKept(q Request, m Membership) bool {
	own := r.Rollout
	sameUpstreams := len(own.Upstream) == len(m.Upstream) && !slices.ContainsFunc(m.Upstream, func(u Upstream) bool { return !slices.Contains(own.Upstream, u) })
	return (r.Stage.Reviewable() || r.Stage == StageFinished) && !r.Expired && !own.Released && sameUpstreams &&
		r.Request.PlanOnly == q.PlanOnly && own.Executor == m.Executor && own.PullRequest == m.PullRequest &&
		slices.Equal(own.Moved, m.Moved) && slices.Equal(own.PastMoves, m.PastMoves)
}

// KeepFor hands the plan to the rollout of a later commit, without its approvals. The apply gets that
// commit's files, so a provisioner cannot run a script that the reviewed commit no longer has.
func (r *Remote) KeepFor(by Actor, now Conditions, q Request, m Membership, archive string) (kept bool) {
	if !r.MayBeKept(q, m) {
		return false
	}
	if r.Rollout.ID == m.ID {
		return true
	}

	if r.Stage.Reviewable() {
		w := r.Warrant
		w.Binding.Configuration, w.Binding.Commit = archive, q.Commit
		created, errTime := time.Parse(time.RFC3339, w.Created)
		w, err := gate.Issue(w.Run, w.Binding, w.Place, w.Verdicts, w.Summary, created, w.Upstream...)
		if cmp.Or(errTime, err) != nil {
			return false
		}
		r.Warrant, r.Files[FileConfiguration], r.Request.Commit, r.Approvals = w, archive, q.Commit, nil
		r.Rollout.MergedWith = m.MergedWith
		r.decideStage(by, now)
	}
	r.Rollout.ID, r.Rollout.Wave = m.ID, m.Wave
	r.recordEvent("kept", by, fmt.Sprintf("commit %.8s does not affect the plan", q.Commit))
	return r.MayBeKept(q, m)
}
