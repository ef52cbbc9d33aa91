package flow

import (
	"cmp"
	"slices"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// rereadPolls is the number of polls after which a pull request is read again even if it
// looks unchanged, because not every event changes its update time.
const rereadPolls = 15

func (st *State) rereadInterval() time.Duration {
	if interval, waits := st.ruleInterval(); waits {
		return interval
	}
	if st.ChecksBlock || st.Waiting != nil || st.Rollout.HasQueuedApply() {
		return st.Poll
	}
	return rereadPolls * st.Poll
}

// NeedsForge reports whether the pass must read the pull request from the forge. The mere progress
// of plans is no reason to, because that many reads would use up the forge's rate limit.
func (st *State) NeedsForge() bool {
	r := st.Rollout
	needsPlans := r == nil || r.Stale || st.Diverged
	if needsPlans || st.Hinted || st.Now.Sub(st.Read) >= st.rereadInterval() {
		return true
	}
	if st.isMergeOutdated() || st.hasAwaitedPlans() || st.MustWithdrawReview() {
		return true
	}
	if st.awaitsMerge() && !st.Now.Before(st.Merge.Next) {
		return true
	}
	// The plans have just finished, and their verdict needs the current reviews and merge conflicts.
	if !r.Busy() && (st.SavedStatus != r.Status || len(st.newPlans) > 0) {
		return true
	}
	replan, apply := r.NextApplies()
	return len(replan)+len(apply) > 0 || (st.MergeApply && !r.Busy())
}

func (st *State) describePullRequest() {
	if st.Rollout != nil {
		st.Rollout.ObservePullRequest(st.PullRequest)
	}
}

// UnscannedFork reports whether the pull request comes from a fork, and no maintainer has yet asked to plan its current head.
func (st *State) UnscannedFork() bool {
	return st.PullRequest.Fork && !st.PullRequest.Merged && st.ForkScanned != st.PullRequest.Head
}

// HasApplyBase reports whether the pull request's base is a branch from which stacks are
// applied: the default branch or an environment branch.
func (st *State) HasApplyBase() bool {
	return st.PullRequest.Base == cmp.Or(st.EnvBranch.Name, st.DefaultBranch)
}

// ScheduleReread schedules a pass that reads the pull request again, for as long as the pull request can still lead to an apply.
func (st *State) ScheduleReread() {
	applyPending := st.MergeApply || st.Waiting != nil
	if st.PullRequest.Open || applyPending || st.invitesCommands() {
		st.ScheduleAfter(st.rereadInterval())
	}
}

// mergedWatch is how long a merged pull request is polled for commands whose webhook was lost.
const mergedWatch = 14 * 24 * time.Hour

func (st *State) invitesCommands() bool {
	pr := st.PullRequest
	r := st.Rollout
	mergedRecently := pr.Merged && st.Now.Sub(pr.MergedAt) < mergedWatch
	if !mergedRecently || r == nil {
		return false
	}
	return r.Appliable() && len(r.Unapplied())+len(r.Members.SkippedKeys()) > 0
}

// ObservePullRequest records the pull request as the forge reports it, and returns the time of the previous read.
func (st *State) ObservePullRequest(pr forge.PullRequest) (lastRead time.Time) {
	if pr.Pipeline != 0 && pr.Pipeline != st.PullRequest.Pipeline {
		st.Published.forgetChecks()
	}
	lastRead = st.Read
	st.PullRequest = pr
	st.Read = st.Now
	st.LeftoversReported = st.LeftoversReported && !pr.Open
	st.describePullRequest()
	return lastRead
}

// IsNewlyMerged reports whether the pull request is merged, and [State.ObserveMerge] has not handled the merge yet.
func (st *State) IsNewlyMerged() bool { return st.PullRequest.Merged && !st.MergeSeen }

// ObserveMerge handles the merge of the pull request, once. It requests an apply of the
// merged changes, unless the repository is on trial or is known to apply before merging.
func (st *State) ObserveMerge() {
	r := st.Rollout
	appliesBeforeMerge := r != nil && r.Error == "" && !r.Rules.OnMerge
	st.Gate.setMergeApply(!st.wasTrial() && !appliesBeforeMerge)
	if !st.MergeSeen {
		st.reportLeftBehind()
	}
	st.MergeSeen = true
	st.AppliedAtMerge = st.ownApplies()
	st.recordPolicyOwners()
	st.stopYielding()
	st.Reviews.acceptMergedPlans(st.Rollout, st.PullRequest)
	st.resumeAtMerge()
	if st.comparedWithOwnMerge() {
		outdate(st.Rollout, baseChanged)
	}
}

// HasEnded reports whether the pull request can no longer plan or apply.
func (st *State) HasEnded() bool {
	pr := st.PullRequest
	r := st.Rollout
	appliesAfterMerge := r != nil && r.Rules.OnMerge && r.Status != v1.RolloutClosed
	takesCommands := pr.Merged && !st.wasTrial() && appliesAfterMerge
	return !pr.Open && !st.MergeApply && !takesCommands
}

// OnlyDisplays reports whether the pass only updates what the forge shows: as long as the default branch is unchanged,
// it will neither plan, apply nor merge. The caller can then avoid a fetch.
func (st *State) OnlyDisplays(applies []Command) bool {
	pr := st.PullRequest
	r := st.Rollout
	if r == nil || st.isMergeOutdated() || slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return !m.Inherits.IsZero() }) {
		return false // the pass may have to scan the pull request's commit again
	}
	current := !r.Stale && r.Head == pr.Head && r.Links == st.Links
	idle := r.Selected == nil && len(applies) == 0 && !st.awaitsMerge() && !st.mayMergeWithoutApply() && !st.ReadsForRule
	targetsDefault := pr.Open && pr.Base == st.DefaultBranch && r.EnvBranch.Name == ""
	return current && idle && targetsDefault
}

// FollowsCommits reports whether the pass must check the rollout against the newest commits. For an open pull request it always
// must. For a merged pull request, it must only while plans wait to be applied, or when a user asks for an apply or for new plans.
func (st *State) FollowsCommits(applies []Command) bool {
	if st.PullRequest.Open || st.MergeApply || st.Rollout.Stale {
		return true
	}
	return st.ShowsOutdatedMerge(st.Rollout) || (len(applies) > 0 && !st.Rollout.Busy())
}

// ShowsOutdatedMerge reports whether a merged pull request's rollout r still invites users
// to approve or apply plans that were made before the branch's newest commit.
func (st *State) ShowsOutdatedMerge(r *hosted.Rollout) bool {
	takesCommands := r.Rules.OnMerge && r.Appliable() && !r.Stale
	waits := takesCommands && r.Status == v1.RolloutPlanned && len(r.Unapplied()) > 0
	return waits && cmp.Or(r.EnvBranch.Tip, r.Tip) != st.PushedTip()
}

// A Transition says what happens to a pull request's current rollout after its commit has been scanned again.
type Transition int

// The rollout is either kept, superseded by a new rollout, or closed without a successor.
const (
	Keep Transition = iota
	Supersede
	Close
)

// DecideTransition decides whether next, a rollout from a new scan of the pull request, must replace the current rollout.
// It first adds to next the inherited imports and state removals, the holds, and the warnings about earlier applies.
func (st *State) DecideTransition(next *hosted.Rollout, f Freshness) Transition {
	next.ObserveTarget(st.PullRequest.Base, st.Links)
	st.inheritEdits(next)
	next.ObserveEarlierApplies(st.ownApplies())
	st.AddHolds(next)
	if st.PullRequest.Merged {
		if !next.Rules.OnMerge || !st.HasApplyBase() {
			return Close
		}
		st.Consent.Enforce(next)
	}
	if f != Outdated && st.rebase(next) {
		return Keep
	}
	return Supersede
}

// BeginClose cancels the waiting applies and the automatic merge of a pull request that has ended. If it
// was merged, BeginClose returns the keys of the deleted stacks whose planned destroy was never applied.
func (st *State) BeginClose() (undestroyed []string) {
	st.Gate.setMergeApply(false)
	st.Gate.cancelAutoMerge()
	st.Gate.cancelWaitingApply()
	st.describePullRequest()
	r := st.Rollout
	if r == nil || r.Retired() || !st.PullRequest.Merged {
		return nil
	}
	return slices.DeleteFunc(append(r.Unapplied(), r.Members.SkippedKeys()...), func(key string) bool {
		m := r.Member(key)
		return !m.Destroys() || m.Operation.BaseCommit == ""
	})
}

// FinishClose replies with what a closed pull request leaves behind: deleted stacks that were not
// destroyed, and applied changes that were not merged. It returns the keys of the stacks to unlock.
func (st *State) FinishClose(undestroyed []string) []string {
	st.reportUndestroyed(undestroyed)
	st.reportLeftovers()
	return st.HeldStacks()
}

// reportLeftBehind replies to the merge of a pull request that deletes stacks, if nobody has asked for their destroy.
func (st *State) reportLeftBehind() {
	r := st.Rollout
	if r == nil || r.Head != st.PullRequest.Head || r.PlanOnly || st.MergedSubject() == "" {
		return
	}
	keys, _ := r.ListLeftBehind()
	st.reportUndestroyed(slices.DeleteFunc(keys, func(key string) bool { return st.Operations[key].DestroysAll() || r.Warns(hosted.StackAbandoned, key) }))
}

func (st *State) reportUndestroyed(keys []string) {
	if len(keys) > 0 {
		st.queueReply("**Merged without destroying** " + report.StackList(keys) + ", whose resources still exist. " + destroyDeletedAdvice)
	}
}
