package flow

import (
	"slices"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// VerbRewrite is the internal command that makes the server write a pull request's or branch's checks and comments
// again. Another writer may have overwritten them: a pull request with the same head commit, or a server replica that
// had lost its lease.
const VerbRewrite = "rewrite"

// Recover repairs two kinds of failure before a pull request or branch is processed. After a restore from a backup, it
// cancels the requests that were in progress when the backup was made. If an earlier pass may have written to the forge
// without saving its record, Recover causes the checks and comments to be written again.
func (st *State) Recover(resumed *time.Time, abandoned bool) {
	st.adoptApply()
	st.dropRestoredRequests(resumed)
	if abandoned || st.Failures > 0 || slices.ContainsFunc(st.Commands, func(c hosted.Command) bool { return c.Verb == VerbRewrite }) {
		st.forgetPublished()
	}
}

func (st *State) forgetPublished() {
	st.Published.forgetComment()
	st.Published.forgetChecks()
	if st.Kind == v1.RolloutPush {
		st.Push.forgetStatus()
	}
}

const restoredCommandReply = "**Commands ignored:** the server was restored from a backup, and may already have carried out " +
	"those from before it was resumed. Comment `assize plan`, review the plans, and repeat the commands that you still want."

func restoredRefusal() problem.Notice {
	return problem.Notice{What: hosted.LayerPlan, Message: "the server was restored from a backup, and may already have applied these changes",
		Hint: "check that the states are current, review the plans, then comment `assize apply` or apply on the rollout's page"}
}

// dropRestoredRequests cancels the applies and merges that were under way when a restored backup was made, and voids
// the approvals, because the server may have acted on them since that backup. It acts only once for each restore.
func (st *State) dropRestoredRequests(resumed *time.Time) {
	if resumed == nil || st.Resumed.Equal(*resumed) {
		return
	}
	st.Resumed = *resumed
	st.Reviews.voidAll()
	st.Issues.voidAll()
	st.Published.forgetNeeds()
	st.Push.observeRestore(st.Kind == v1.RolloutPush)

	if st.Rollout != nil {
		st.haltApply([]problem.Notice{restoredRefusal()})
	}
	if st.Waiting != nil {
		st.queueReply(restoredCommandReply)
	}
	if st.awaitsMerge() {
		st.queueReply("**Automatic merge cancelled:** the server was restored from a backup. If the pull request is still open, merge it yourself.")
	}
	st.Gate.cancelWaitingApply()
	st.Gate.cancelAutoMerge()

	if r := st.Rollout; r != nil && r.Appliable() && len(r.Unfinished()) > 0 {
		outdate(st.Rollout, restored)
	}
	st.forgetPublished()
}

// predatesResume reports whether an event on the forge happened before the server resumed work after a restore from a
// backup. The server may then have acted on the event and lost the record of doing so. It compares whole seconds,
// because a forge's times have no fractions.
func (st *State) predatesResume(event time.Time) bool {
	return event.Before(st.Resumed.Truncate(time.Second))
}
