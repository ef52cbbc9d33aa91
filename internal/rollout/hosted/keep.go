package hosted

import (
	"reflect"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// An OfferedPlan is a plan of the previous rollout that the latest push has not affected, so the new rollout may keep it.
type OfferedPlan struct {
	Run     string    `json:"run"`
	Commit  string    `json:"commit"` // the commit that was planned
	Started time.Time `json:"started"`
}

// MayKeep reports whether a stack has a finished, ordinary plan that a later commit could keep.
func (r *Rollout) MayKeep(m *Member) bool {
	heldElsewhere := m.Linked || m.LockedBy != 0
	ordinary := m.Operation == nil && !m.FollowsApply() && !heldElsewhere && !m.isHeld()
	outdated := len(m.After) > 0 && r.Applies > m.PlannedAt
	// A plan with named checks cannot be kept for a later commit: the job that made the plan may have reported those
	// checks, which hold for only one commit.
	hasNamedChecks := slices.ContainsFunc(r.Checks, func(c v1.NamedCheck) bool { return c.Key == m.Key })
	finished := m.HasPlan() || m.Is(api.StackUnchanged)
	reusable := ordinary && !outdated && !hasNamedChecks
	return m.KeepFor > 0 && finished && reusable
}

// ReservePlans keeps the runs of the finished plans open when the rollout ends, so that the next rollout can reuse them.
func (r *Rollout) ReservePlans() {
	r.Reserved = nil
	for _, m := range r.Members {
		if r.MayKeep(m) {
			r.Reserved = append(r.Reserved, m.Run)
		}
	}
}

// ReleasePlans gives up the reserved plans, and reports whether there were any. r may be nil.
func (r *Rollout) ReleasePlans() bool {
	if r == nil || len(r.Reserved) == 0 {
		return false
	}
	r.Reserved = nil
	return true
}

// TakeOverRuns makes a new rollout responsible for keeping or ending the runs that the previous rollout has reserved.
func (r *Rollout) TakeOverRuns(previous *Rollout) { r.Previous = previous.ID }

// ObservePreviousStops notes that the previous rollout's needless runs have been stopped. That rollout is forgotten once
// none of its plans may still be reused.
func (r *Rollout) ObservePreviousStops() {
	if len(r.ListOffered()) == 0 {
		r.Previous = ""
	}
}

// OfferPlans offers each stack of the next rollout the plan that r has reserved for it, unless the stack is among
// those that the push affects.
func (r *Rollout) OfferPlans(next *Rollout, affected Members) {
	for _, m := range next.Members {
		was := r.Member(m.Key)
		if was == nil || !slices.Contains(r.Reserved, was.Run) || affected.Find(m.Key) != nil {
			continue
		}
		if m.Is(v1.StackPending) && m.Operation == nil && !m.isHeld() && r.HasSameBasis(was, next, m) {
			m.Offered = &OfferedPlan{Run: was.Run, Started: was.PlanStarted, Commit: r.Commit}
			if was.Kept != nil {
				m.Offered.Commit = was.Kept.Commit
			}
		}
	}
}

// HasFilesOf reports whether two rollouts plan the same commit or merge.
func (r *Rollout) HasFilesOf(other *Rollout) bool {
	return r.Commit == other.Commit && r.MergedWith == other.MergedWith
}

// HasSameBasis reports whether two rollouts plan a stack with the same tool, settings and policies. The argument
// was is the stack's member in r, and m is its member in next. The stack's files are not compared.
func (r *Rollout) HasSameBasis(was *Member, next *Rollout, m *Member) bool {
	before := r.basisOf([]*Member{was})
	after := next.basisOf([]*Member{m})
	before.commit = after.commit
	before.mergedWith = after.mergedWith
	runsAlike := was.Stack == m.Stack && was.Tool == m.Tool && was.MinimalRefresh == m.MinimalRefresh
	return runsAlike && !r.hasOtherTarget(next) && reflect.DeepEqual(before, after)
}

// KeepPlan makes a stack reuse the run that the previous rollout offers, instead of starting a new plan.
func (r *Rollout) KeepPlan(m *Member, url string, now time.Time) {
	offered := m.Offered
	r.StartPlan(m, offered.Run, url, offered.Started)
	m.Kept = &v1.KeptPlan{Commit: offered.Commit, Planned: offered.Started.UTC(), AgeSeconds: int(now.Sub(offered.Started).Seconds())}
}

// ListOffered returns the runs of the previous rollout that this rollout may still reuse.
func (r *Rollout) ListOffered() (runs []string) {
	for _, m := range r.Members {
		if m.Offered != nil && m.Is(v1.StackPending) && !r.Stale {
			runs = append(runs, m.Offered.Run)
		}
	}
	return runs
}
