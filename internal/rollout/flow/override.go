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
}

// overrideCommand returns the stacks that an override command names and whose runs are blocked.
// If there are none, or the comment is older than their plans, it refuses the command.
func (st *State) overrideCommand(c Command) []*hosted.Member {
	keys, ok := st.currentStacks(c)
	if !ok {
		return nil
	}
	if c.predatesPlans(keys) {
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

// SelectOverrides returns the overrides that a command asks for in the given runs. The driver makes
// them as the commenter's own user on the server, and hasUser says whether such a user exists. Write
// access to the repository therefore grants nothing that assize run override would refuse.
func (st *State) SelectOverrides(c Command, runs []*run.Remote, hasUser bool) (all []Override) {
	policy := c.Override.Policy
	for _, x := range runs {
		results := slices.DeleteFunc(x.SoftFailures(), func(soft api.Result) bool { return policy != "" && path.Clean(soft.Policy) != path.Clean(policy) })
		// Accept every reviewable stage, because a run does not return to needing an override when its override expires.
		if x.Stage.Reviewable() && len(results) > 0 {
			all = append(all, Override{st.Rollout.Member(x.Rollout.Key), results, st.Now.Add(cmp.Or(c.Override.Lifetime, overrideLifetime))})
		}
	}

	if len(all) == 0 {
		st.refuseCommand(c, nothingToOverride)
	} else if !hasUser {
		st.refuseCommand(c, "an override needs the permission `policy:override_soft` on the server, and no user signs in there as "+report.Code(c.login)+
			". Sign in with this account and comment again, or run "+report.Code("assize run override "+all[0].Member.Run+" --justification TEXT")+".")
		return nil
	}
	return all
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
