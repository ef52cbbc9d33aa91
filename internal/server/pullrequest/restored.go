package pullrequest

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

// dropRestoredRequests ends the applies and merges that the backup had under way. It acts in a
// subject's first pass after each restore.
func (p *pass) dropRestoredRequests() {
	if p.subject.Resumed == nil || p.Resumed.Equal(*p.subject.Resumed) {
		return
	}
	p.Resumed = *p.subject.Resumed

	if p.rollout != nil {
		p.haltApply([]problem.Notice{restoredRefusal()})
	}
	if p.Waiting != nil {
		p.queueReply(restoredCommandReply)
	}
	if p.awaitsMerge() {
		p.queueReply("**Automatic merge cancelled:** the server was restored from a backup. If the pull request is still open, merge it yourself.")
	}
	p.Waiting, p.Merge = nil, pendingMerge{}

	// The forge shows the lost server's results.
	p.Published.Body, p.Published.Checks = "", nil
}

// predatesResume reports whether a lost server may have acted on an event. A forge's times have whole seconds.
func (p *pass) predatesResume(event time.Time) bool {
	return event.Before(p.Resumed.Truncate(time.Second))
}
