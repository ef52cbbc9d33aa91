package pullrequest

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/stack"
)

// resolveWithOperations returns the pull request's next rollout, in which stacks have
// their operations and the deleted ones that are to be destroyed are members.
func (p *pass) resolveWithOperations(ctx context.Context) (*rollout.Remote, error) {
	r, err := p.resolvePullRequest(ctx)
	if err != nil || r.Error != "" || r.Repair || len(p.Operations)+len(p.ForceUnlocks) == 0 {
		return r, err
	}
	if p.withdrawImpossible(r) {
		return p.resolveWithOperations(ctx)
	}
	if err := p.addDeletedStacks(ctx, r); err != nil || r.Error != "" {
		return r, err
	}
	for _, m := range r.Members {
		o := p.Operations[m.Key].Operation
		o.ForceUnlock = p.ForceUnlocks[m.Key]
		if len(o.Parts()) > 0 {
			m.Operation = &o
		}
		warnOfRepeats(r, m, p.Operations[m.Key].Unknown, "comment: assize plan "+m.Key)
	}
	if !slices.ContainsFunc(r.Members, (*rollout.Member).Destroys) {
		return r, nil
	}
	r.OrderDestroys()
	return r, p.checkDestroys(ctx, r)
}

// warnOfRepeats names the replacements of a stack that a failed apply may have made already.
func warnOfRepeats(r *rollout.Remote, m *rollout.Member, unknown []string, remedy string) {
	repeated := slices.DeleteFunc(slices.Clone(unknown), func(address string) bool {
		return m.Operation == nil || !slices.Contains(m.Operation.Replace, address)
	})
	if len(repeated) > 0 {
		r.Warn(problem.Notice{Stacks: []string{m.Key}, Message: "the plan of " + m.Key + " repeats -replace for " + stack.Abbreviate(repeated, 10) +
			", which a failed apply may have replaced already; to plan without it, " + remedy})
	}
}

// withdrawImpossible ends the operations that no longer fit the commit, and reports whether
// there were any. It notes the base commit of the deleted stacks.
func (p *pass) withdrawImpossible(r *rollout.Remote) (withdrawn bool) {
	for _, key := range p.operationKeys() {
		o, present := p.Operations[key], r.Member(key) != nil
		removed := slices.ContainsFunc(r.Removed, func(s api.RemovedStack) bool { return coversRemoved(r, s, key) })
		var reason, advice string
		switch {
		case present && o.BaseCommit != "":
			reason = "it is no longer deleted"
		case present:
		case p.otherBranchOf(r, key) != "":
			reason = "it is applied from the branch " + report.Code(p.otherBranchOf(r, key))
		case slices.ContainsFunc(r.Members, func(m *rollout.Member) bool { return m.MovedFrom == key }):
			reason = "another stack takes over its state"
		case o.Destroy && p.PullRequest.Merged && o.BaseCommit != "":
		case o.Destroy && removed:
			o.BaseCommit = cmp.Or(r.EnvBranch.Base, r.BaseCommit)
			p.Operations[key] = o
		case o.Destroyed: // this pull request added the stack too, so no commit is left to plan
		default:
			reason = "this pull request does not have it"
			if o.Destroy {
				advice = " " + destroyDeletedAdvice
			}
		}
		if reason != "" {
			delete(p.Operations, key)
			p.Requested = slices.DeleteFunc(p.Requested, func(name string) bool { return name == key })
			p.queueReply("**Withdrew** " + report.Operation(o.Operation) + " for " + report.Code(key) + ": " + reason + "." + advice)
			withdrawn = true
		} else if !present {
			r.Retract(rollout.NoMatch, key)
		}
	}
	return withdrawn
}

const destroyDeletedAdvice = "To destroy a stack that the default branch no longer has, restore its directory in a pull request, " +
	"comment `assize destroy STACK`, apply that, and delete the directory again."

// unappliedDestroys returns the deleted stacks whose planned destroy a merge has skipped.
func (p *pass) unappliedDestroys() []string {
	r := p.rollout
	if r == nil || r.Retired() || !p.PullRequest.Merged {
		return nil
	}
	return slices.DeleteFunc(r.Unapplied(), func(key string) bool {
		m := r.Member(key)
		return !m.Destroys() || m.Operation.BaseCommit == ""
	})
}

// requiredKeys returns the applied stacks that a commit must still contain.
func (p *pass) requiredKeys(s rollout.Selection) []string {
	return slices.DeleteFunc(p.appliedStacks(), func(key string) bool { return s.OfDeleted || p.Operations[key].Destroy })
}

// addDeletedStacks adds the stacks to destroy from the base commit, which still has them.
func (p *pass) addDeletedStacks(ctx context.Context, r *rollout.Remote) error {
	deleted := slices.DeleteFunc(p.operationKeys(), func(key string) bool { return p.Operations[key].BaseCommit == "" })
	if len(deleted) == 0 {
		return nil
	}
	// The other stacks are named too, to learn their order.
	base, err := p.resolveRollout(ctx, rollout.Selection{Commit: p.Operations[deleted[0]].BaseCommit, Trusted: r.BaseCommit, Named: slices.Concat(deleted, r.Keys()),
		Fork: p.PullRequest.Fork && !p.PullRequest.Merged, EnvBranch: r.EnvBranch, OfDeleted: true})
	if err != nil {
		return err
	}
	if base.Error != "" {
		failRollout(r, "cannot plan the destroy of "+deleted[0]+" from the base commit: "+base.Error+"; to withdraw it, comment: assize reset "+deleted[0])
		return nil
	}
	changed := slices.Clone(r.Members)
	for _, key := range deleted {
		m := base.Member(key)
		if m == nil {
			failRollout(r, "the base commit has no stack "+key+"; comment: assize reset "+key)
			return nil
		}
		updateSharers(m, changed)
		m.Archive, m.Behind = base.Archive, false // after the merge, the default branch is ahead by this deletion
		for _, kept := range r.Members {
			if was := base.Member(kept.Key); was != nil && was != kept && slices.Contains(was.After, key) {
				kept.After = append(kept.After, key)
			}
		}
		r.Members = append(r.Members, m)
	}
	r.Dropped = slices.DeleteFunc(r.Dropped, func(key string) bool { return slices.Contains(deleted, key) })
	p.dropRemovalNotes(r)
	return nil
}

// dropRemovalNotes takes back the warnings that the resources of deleted stacks are left behind.
func (p *pass) dropRemovalNotes(r *rollout.Remote) {
	r.Removed = slices.DeleteFunc(r.Removed, func(s api.RemovedStack) bool {
		keys := slices.DeleteFunc(p.knownKeys(), func(key string) bool { return !coversRemoved(r, s, key) || p.otherBranchOf(r, key) != "" })
		if len(keys) == 0 || slices.ContainsFunc(keys, func(key string) bool { return !p.Operations[key].DestroysAll() }) {
			return false
		}
		r.Retract(stack.Moved, s.Key)
		return true
	})
}

func failRollout(r *rollout.Remote, reason string) { r.Members, r.Error = nil, reason }

// applyOperation makes a new run carry out its stack's operation, for the users who asked for its plan.
func applyOperation(n *control.NewRun, m *rollout.Member) {
	n.Rollout.Starters = m.Starters
	if m.Operation == nil {
		return
	}
	o := *m.Operation
	if m.Plans > 0 {
		o.ForceUnlock = ""
	}
	n.Request = n.Request.WithOperation(o)
	if o.BaseCommit != "" {
		n.Commit, n.Rollout.Archive = o.BaseCommit, m.Archive
	}
}

// coversRemoved reports whether a key is a removed stack, or an instance of a removed directory.
func coversRemoved(r *rollout.Remote, gone api.RemovedStack, key string) bool {
	return key == gone.Key || stack.Selects(gone.Key, key) && !slices.Contains(r.Replaced, gone.Key)
}
