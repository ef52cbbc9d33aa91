package require

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
)

// People looks up forge users. Its methods return false if the result is unknown.
type People interface {
	CanPush(login string) bool
	InTeam(team, login string) bool
}

// Evidence is what a pull request, a merge or a branch can show for a stack.
type Evidence struct {
	People    People // nil if the requester and the approvers are no users of the forge
	Requester string
	Approvers []string // the users whose approval counts
	ByRule    bool     // an approval rule stands in for the approvals, also for those of code owners

	Status *forge.MergeStatus  // a pull request's checks and branch protection; if nil, they are not compared
	Named  []forge.CheckResult // the stack's results of assize rollout check, as assize/NAME
}

// A Shortfall lists the requirements that are not met.
type Shortfall struct {
	Team      bool // the requester is in none of the teams
	Approvals int  // the number of missing approvals

	InvalidLine string     // the line of CODEOWNERS that leaves the code owners unknown
	NoOwner     bool       // the stack has no code owner
	Owners      [][]string // the lists of code owners in which no owner has approved

	Checks     Checks   // the forge's required checks that have not passed
	Protection []string // the unmet rules of the forge's branch protection, as in [forge.MergeStatus].Unmet

	Named Checks // the patterns of the required named checks that have not passed
}

// Unmet returns the requirements for an apply that the evidence does not meet. FourEyes is left to the
// caller, because it decides who can be a requester or an approver at all.
func (s Set) Unmet(e Evidence) Shortfall {
	if e.ByRule {
		s.Approvals = 0
		s.CodeOwner = false
	}
	hasRequester := func(team string) bool { return e.isInTeam(team, e.Requester) }
	unmet := Shortfall{
		Team:      len(s.Teams) > 0 && !slices.ContainsFunc(s.Teams, hasRequester),
		Approvals: max(0, s.Approvals-len(e.Approvers)),
		Named:     s.unmetNamedChecks(e.Named),
	}

	if s.CodeOwner {
		unmet.InvalidLine = s.InvalidLine
		unmet.NoOwner = len(s.Owners) == 0 && s.InvalidLine == ""
		unmet.Owners = slices.DeleteFunc(slices.Clone(s.Owners), e.hasApprovalOf)
	}

	if e.Status == nil {
		return unmet
	}
	unmet.Checks = s.unmetChecks(e.Status.Checks)
	if s.Mergeable {
		unmet.Protection = e.Status.Unmet
	}
	return unmet
}

// NeedsChecks reports whether s depends on a commit's checks, whatever branch protection says.
func (s Set) NeedsChecks() bool { return s.AllChecks || len(s.Checks) > 0 }

func (e Evidence) isInTeam(team, login string) bool {
	return e.People != nil && login != "" && e.People.InTeam(team, login)
}

// hasApprovalOf reports whether enough of a list of code owners have approved.
func (e Evidence) hasApprovalOf(list []string) bool {
	missing, owners := forge.SplitQuorum(list)
	for _, login := range e.Approvers {
		if slices.ContainsFunc(owners, func(owner string) bool { return e.isOwner(owner, login) }) {
			missing--
		}
	}
	return missing <= 0
}

func (e Evidence) isOwner(owner, login string) bool {
	if strings.EqualFold(owner, login) {
		return true
	}
	mayBeTeam := strings.Contains(owner, "/") || strings.HasPrefix(owner, "@")
	return mayBeTeam && e.isInTeam(owner, login)
}
