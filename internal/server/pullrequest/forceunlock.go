package pullrequest

import (
	"context"
	"fmt"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
)

// forceUnlockCommand makes a stack's next plan begin by releasing a lock of its backend,
// because only a runner has the backend's credentials. The runner checks for live runs again.
func (p *pass) forceUnlockCommand(ctx context.Context, c command) error {
	keys, ok := p.currentStacks(c)
	if !ok {
		return nil
	}
	if len(keys) != 1 {
		p.refuseCommand(c, "name one planned stack: `assize force-unlock STACK LOCK_ID`.")
		return nil
	}
	m, users := p.rollout.Member(keys[0]), p.newPeople(ctx)
	refusals := p.rollout.RequesterRefusals(users, c.login, keys)
	if users.err != nil {
		return users.err
	}
	live, err := p.Store.LiveRun(ctx, m.Stack, "")
	if err != nil {
		return err
	}
	switch {
	case len(refusals) > 0:
		p.refuseCommand(c, "only someone who may apply the stack can release its lock.\n\n"+report.GateRefusals(problem.Refusals(refusals)))
	case m.Linked:
		p.refuseCommand(c, "the server holds the state of a linked stack. Release its lock with "+report.Code("assize stack unlock "+m.StackName+" --force")+".")
	case m.MovedFrom != "":
		p.refuseCommand(c, "that state belongs to "+report.Code(m.MovedFrom)+" on the default branch. Release its lock from a pull request that does not move it.")
	case m.LockedBy == v1.HeldByDefaultBranch:
		p.refuseCommand(c, "an apply of the base branch holds "+report.Code(m.Key)+". Comment again when it has ended.")
	case m.LockedBy != 0:
		p.refuseCommand(c, fmt.Sprintf("#%d holds %s. Comment there.", m.LockedBy, report.Code(m.Key)))
	case live != "":
		p.refuseCommand(c, "run "+report.Code(live)+" of "+report.Code(m.Key)+" may hold the lock. Comment again when it has ended; "+
			"an interrupted apply first needs "+report.Code("assize run recover "+live)+".")
	default:
		p.ForceUnlocks = map[string]string{m.Key: c.Operation.ForceUnlock}
		p.auditOf(c).Stacks = keys
		p.requestReplan()
		p.queueReply("Releasing the lock " + report.Code(c.Operation.ForceUnlock) + " of " + report.Code(m.Key) + ", then planning again. The plan's comment shows the result.")
	}
	return nil
}
