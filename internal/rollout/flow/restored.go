package flow

import (
	"time"

	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
)

const restoredCommandReply = "**Commands ignored:** the server was restored from a backup, and may already have carried out " +
	"those from before it was resumed. Comment `assize plan`, review the plans, and repeat the commands that you still want."

func restoredRefusal() problem.Notice {
	return problem.Notice{What: rollout.LayerPlan, Message: "the server was restored from a backup, and may already have applied these changes",
		Hint: "check that the states are current, review the plans, then comment `assize apply` or apply on the rollout's page"}
}

// DropRestoredRequests ends the applies and merges that the backup had under way. It acts in a
// subject's first pass after each restore.
func (st *State) DropRestoredRequests(resumed *time.Time) {
	if resumed == nil || st.Resumed.Equal(*resumed) {
		return
	}
	st.Resumed = *resumed

	if st.Rollout != nil {
		st.haltApply([]problem.Notice{restoredRefusal()})
	}
	if st.Waiting != nil {
		st.queueReply(restoredCommandReply)
	}
	if st.awaitsMerge() {
		st.queueReply("**Automatic merge cancelled:** the server was restored from a backup. If the pull request is still open, merge it yourself.")
	}
	st.Waiting, st.Merge = nil, pendingMerge{}

	// The forge shows the lost server's results.
	st.Published.Body, st.Published.Checks = "", nil
}

// predatesResume reports whether a lost server may have acted on an event. A forge's times have whole seconds.
func (st *State) predatesResume(event time.Time) bool {
	return event.Before(st.Resumed.Truncate(time.Second))
}
