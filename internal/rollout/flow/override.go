package flow

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

const overrideLifetime = time.Hour // how long an override lasts by default; the command assize run override has the same default

const nothingToOverride = "no matching plan waits for an override. A hard-mandatory failure cannot be overridden, and a preview only after its real plan."

// An Override waives the soft-mandatory policy failures of one stack's run until it expires.
type Override struct {
	Member  *hosted.Member
	Results []api.Result
	Expires time.Time
	Owner   string // the login of the policy owner who makes the override; "" if it is made as the commenter's user on the server
}

// overrideCommand returns the stacks that an override command names and whose runs are blocked.
// If there are none, or the comment is older than their plans, it refuses the command.
func (st *State) overrideCommand(c Command) []*hosted.Member {
	keys, ok := st.currentStacks(c)
	if !ok {
		return nil
	}
	return st.selectBlocked(c, keys)
}

func (st *State) selectBlocked(c Command, keys []string) []*hosted.Member {
	if overlaps(c.unseen, keys) {
		st.refuseCommand(c, "it was written before the plans were ready. Review them, then comment again.")
		return nil
	}
	blocked := slices.DeleteFunc(st.BlockedStacks(), func(m *hosted.Member) bool { return !slices.Contains(keys, m.Key) })
	if len(blocked) == 0 {
		st.refuseCommand(c, nothingToOverride)
	}
	return blocked
}

// BlockedStacks returns the stacks whose runs wait for an override or an approval on the server.
func (st *State) BlockedStacks() []*hosted.Member {
	r := st.Rollout
	if r == nil || r.Retired() || r.Stale {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.Members), func(m *hosted.Member) bool { return !m.Is(api.StackPlanned) || len(m.RunBlockers) == 0 })
}

// OverrideFacts say who may override the soft failures of a rollout's plans.
type OverrideFacts struct {
	Owners hosted.PolicyOwners // the policy owners at the default branch's tip

	SignIn  bool // the server accepts sign-ins with the repository's forge
	HasUser bool // a user of the server signs in with the commenter's account
}

// SelectOverrides returns the overrides that a command asks for in the given runs. A policy owner may override the repository's
// own policies. Every other override is made as the commenter's user on the server, and needs that user's permission.
func (st *State) SelectOverrides(c Command, runs []*run.Remote, facts OverrideFacts, users People) (all []Override) {
	policy := c.Override.Policy
	isOwner := st.isPolicyOwner(c.login, facts.Owners, users)
	for _, x := range runs {
		results := slices.DeleteFunc(x.SoftFailures(), func(soft api.Result) bool { return policy != "" && path.Clean(soft.Policy) != path.Clean(policy) })
		// Accept a run in any stage that waits for review, because a run does not go back to the stage needs_override
		// when its override expires.
		if !x.Stage.Reviewable() || len(results) == 0 {
			continue
		}

		o := Override{Member: st.Rollout.Member(x.Rollout.Key), Results: results, Expires: st.Now.Add(cmp.Or(c.Override.Lifetime, overrideLifetime))}
		ofSet := slices.IndexFunc(results, func(soft api.Result) bool { return !o.Member.HasOwnPolicy(x, soft.Policy) })
		switch {
		case isOwner && ofSet < 0:
			o.Owner = c.login
		case facts.HasUser:
		case ofSet >= 0:
			st.refuseCommand(c, report.Code(results[ofSet].Policy)+" belongs to a policy set on the server, which `policy_owners` does not cover. "+
				"To override another policy, name it with `--policy`. "+explainServerOverride(c.login, x.ID, facts.SignIn))
			return nil
		default:
			st.refuseCommand(c, st.explainOwners(c.login, facts.Owners, users.Err())+" "+explainServerOverride(c.login, x.ID, facts.SignIn))
			return nil
		}
		all = append(all, o)
	}

	if len(all) == 0 {
		st.refuseCommand(c, nothingToOverride)
	}
	return all
}

// isPolicyOwner reports whether a user is among the default branch's policy owners. After the merge, the default branch
// includes the pull request's own edits of that list, so the user must also have been an owner before the merge.
func (st *State) isPolicyOwner(login string, owners hosted.PolicyOwners, users People) bool {
	wasOwner := !st.PullRequest.Merged || st.OwnersAtMerge.Include(users, login)
	return wasOwner && owners.Include(users, login)
}

// recordPolicyOwners remembers the policy owners from before the merge. They stay unknown, so that
// nobody counts as one, if the pull request was not read before the default branch had its commits.
func (st *State) recordPolicyOwners() {
	if r := st.Rollout; r != nil && r.BaseCommit != st.PullRequest.MergeCommit {
		st.OwnersAtMerge = r.Rules.PolicyOwners
	}
}

// explainOwners says why a user does not count as a policy owner, and who does. lookupErr is the forge's error, if any.
func (st *State) explainOwners(login string, owners hosted.PolicyOwners, lookupErr error) string {
	if lookupErr != nil {
		return "the forge did not say whether " + report.Code(login) + " is in a team of `policy_owners`: " + explainError(lookupErr) + "."
	}

	if st.PullRequest.Merged {
		return "after the merge, a comment overrides only if `policy_owners` named its author before the merge, and still does."
	}
	if names := owners.Describe(); names != "" {
		return report.Code(login) + " is not a policy owner. Ask " + names + " to write the comment."
	}
	return "the default branch names no policy owners. To let " + report.Code(login) + " override, merge " +
		report.Code("policy_owners: {users: ["+login+"]}") + " into its `assize.yaml`, and comment again."
}

// explainServerOverride says how a user of the server can override a run, for a commenter who has no such user.
func explainServerOverride(login, runID string, signIn bool) string {
	command := "A maintainer on the server can run " + report.Code("assize run override "+runID+" --justification TEXT") + "."
	if !signIn {
		return command + " Roles on the server do not count for comments, because its sign-in with the forge is not set up."
	}
	return command + " If you are one, sign in to the server as " + report.Code(login) + " and comment again."
}

// ReportOverrides replies that the first n overrides were made. If failure is not nil, the reply also says why the next override failed.
func (st *State) ReportOverrides(c Command, all []Override, n int, failure error) {
	var refusal string
	if failure != nil {
		refusal = "cannot override in " + report.Code(all[n].Member.Key) + ": " + explainError(failure)
	}
	if n == 0 {
		st.refuseCommand(c, refusal)
		return
	}

	var done, policies []string
	for _, o := range all[:n] {
		done = append(done, o.Member.Key)
		for _, soft := range o.Results {
			policies = append(policies, soft.Policy)
		}
	}
	slices.Sort(policies)
	text := "**Overridden** by " + report.Code(c.login) + " until " + all[0].Expires.UTC().Format("2006-01-02 15:04 MST") + ": " +
		report.Code(page.Clip(strings.Join(slices.Compact(policies), ", "), 500)) + " in " + report.StackList(done) +
		". Reason: " + report.Prose(c.Override.Reason) + ". A plan with other changes or findings needs a new override."
	if refusal != "" {
		text += "\n\n**Stopped:** " + refusal
	}
	st.queueReply(text)
}

// SelectOverriddenRun returns the ID of the stack's earlier run whose policy overrides the new run x may inherit, or "".
func (st *State) SelectOverriddenRun(m *hosted.Member, x *run.Remote) string {
	if x.Stage != run.StageNeedsOverride || len(x.Overrides) > 0 {
		return ""
	}
	return st.Overridden[m.Key]
}
