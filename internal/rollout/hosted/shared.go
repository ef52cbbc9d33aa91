package hosted

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
)

// A Sibling is another open pull request with the same head commit. A forge attaches checks to the commit, so both
// pull requests show the same checks (docs/reference/pull-requests.md#pull-requests-with-the-same-commit).
type Sibling struct {
	Number  int
	Rollout *Rollout // the other pull request's rollout; nil until it has one for its current head and base
}

// SelectSiblings returns the other open pull requests whose head is commit. They would also show any check that the
// argument own publishes on that commit. yield means that own must leave the commit's checks to the other pull
// requests. For a merge group, own is the zero value.
func SelectSiblings(own forge.PullRequest, commit string, open []forge.PullRequest) (siblings []forge.PullRequest, yield bool) {
	for _, pr := range open {
		switch {
		case pr.Head != commit:
		case pr.Number == own.Number && pr.Base == own.Base:
			// A pull request is not its own sibling, unless its base has changed: its results for the new base are then
			// unknown.
		case pr.Fork && !own.Fork: // anyone can fork a commit, so a fork must not block the original
		case own.Fork && !pr.Fork, own.Number != 0 && !own.Open:
			return nil, true
		default:
			siblings = append(siblings, pr)
		}
	}
	return siblings, false
}

// ShareCheck returns the check c as the commit must show it. The check passes only if it also passes for every sibling.
func ShareCheck(c forge.Check, siblings []Sibling) forge.Check {
	if c.State != forge.Success {
		return c
	}
	for _, s := range siblings {
		if state := s.checkState(c.Name); state != forge.Success && c.State != forge.Failure {
			c.State = state
			c.Shared = true
			c.Title = fmt.Sprintf("Not passed for #%d, which has the same commit. Complete or close it, or use a branch with another commit", s.Number)
		}
	}
	return c
}

func (s Sibling) checkState(name string) forge.CheckState {
	r := s.Rollout
	if r == nil || r.Stale || r.Retired() {
		return forge.Pending
	}

	plan, apply := r.CheckStates()
	switch key, ofStack := strings.CutPrefix(name, require.StackCheckPrefix); {
	case name == require.PlanCheck:
		return plan
	case name == require.ApplyCheck:
		return apply
	case ofStack:
		if m := r.Member(key); m == nil || m.Status.Good() || m.Is(api.StackApplying) {
			return forge.Success
		}
		return plan
	}

	state := forge.Pending
	for _, c := range r.ReportedChecks() {
		if require.CheckPrefix+c.Name != name {
			continue
		}
		if c.Status == "fail" {
			return forge.Failure
		}
		state = forge.Success
	}
	return state
}

// ReportedChecks returns the rollout's named checks. It omits the passed checks of stacks that the rollout no
// longer has, for example after a change of the base branch.
func (r *Rollout) ReportedChecks() []v1.NamedCheck {
	return slices.DeleteFunc(slices.Clone(r.Checks), func(c v1.NamedCheck) bool { return c.Status != "fail" && r.Member(c.Key) == nil })
}
