package flow

import (
	"fmt"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// forceUnlockCommand returns the one planned stack that a force-unlock command names, or refuses the command
// and returns nil. The backend's lock is released at the start of the stack's next plan, because only a runner
// has the backend's credentials. The runner checks again that no unfinished run holds the lock.
func (st *State) forceUnlockCommand(c Command) *hosted.Member {
	keys, ok := st.currentStacks(c)
	if !ok {
		return nil
	}
	if len(keys) != 1 {
		st.refuseCommand(c, "name one planned stack: `assize force-unlock STACK LOCK_ID`.")
		return nil
	}
	return st.Rollout.Member(keys[0])
}

// DecideForceUnlock accepts or refuses a force-unlock command for the stack m. live is the
// ID of an unfinished run of that stack, which may hold the backend's lock, or "".
func (st *State) DecideForceUnlock(c Command, m *hosted.Member, live string, users People) error {
	keys := []string{m.Key}
	refusals := st.Rollout.RequesterRefusals(users, c.login, keys)
	if users.Err() != nil {
		return users.Err()
	}

	switch {
	case len(refusals) > 0:
		st.refuseCommand(c, "only someone who may apply the stack can release its lock.\n\n"+report.GateRefusals(problem.Refusals(refusals)))
	case m.Linked:
		st.refuseCommand(c, "the server holds the state of a linked stack. Release its lock with "+report.Code("assize stack unlock "+m.StackName+" --force")+".")
	case m.MovedFrom != "":
		st.refuseCommand(c, "that state belongs to "+report.Code(m.MovedFrom)+" on the default branch. Release its lock from a pull request that does not move it.")
	case m.LockedBy == v1.HeldByDefaultBranch:
		st.refuseCommand(c, "an apply of the base branch holds "+report.Code(m.Key)+". Comment again when it has ended.")
	case m.LockedBy != 0:
		st.refuseCommand(c, fmt.Sprintf("#%d holds %s. Comment there.", m.LockedBy, report.Code(m.Key)))
	case live != "":
		st.refuseCommand(c, "run "+report.Code(live)+" of "+report.Code(m.Key)+" may hold the lock. Comment again when it has ended; "+
			"an interrupted apply first needs "+report.Code("assize run recover "+live)+".")
	default:
		st.Requests.setForceUnlock(m.Key, c.Operation.ForceUnlock)
		st.auditOf(c).Stacks = keys
		st.requestReplan()
		st.queueReply("Releasing the lock " + report.Code(c.Operation.ForceUnlock) + " of " + report.Code(m.Key) + ", then planning again. The plan's comment shows the result.")
	}
	return nil
}
