// Package require defines what a change to a stack needs before it is planned and applied
// (docs/reference/pull-request-settings.md). [Choose] takes a [Set] from the settings of the commits
// that count, and [Set.Unmet] compares it with the evidence of a pull request, a merge or a branch.
package require

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/settings"
)

// A Set holds the requirements of one stack. The zero value requires nothing. Its JSON is stored.
type Set struct {
	Approvals int      `json:"approvals,omitempty"`
	Teams     []string `json:"teams,omitempty"` // the user who requests the apply must be in one of these teams
	// Authors may not approve or apply their own change; if one stack requires this, its whole rollout does.
	FourEyes bool `json:"four_eyes,omitempty"`

	Mergeable  bool          `json:"mergeable,omitempty"`
	Checks     []string      `json:"checks,omitempty"` // the names or globs of the checks that must pass before an apply
	AllChecks  bool          `json:"all_checks,omitempty"`
	ChecksWait time.Duration `json:"checks_wait,omitempty"` // how long an apply waits for unfinished checks

	CodeOwner   bool       `json:"code_owner,omitempty"`
	Owners      [][]string `json:"owners,omitempty"`       // lists of code owners; if CodeOwner is set, each list must approve
	InvalidLine string     `json:"invalid_line,omitempty"` // the FILE:LINE of an invalid line in CODEOWNERS that may cover the stack

	PlanApproval bool `json:"plan_approval,omitempty"`
	PlanComment  bool `json:"plan_comment,omitempty"`
}

// From returns the requirements that a stack's settings declare. The caller adds the code owners.
func From(root *settings.Root, stack settings.Effective) Set {
	q := stack.Requirements
	return ForPlans(stack).Strictest(Set{
		Approvals:  q.Approvals.Value,
		Teams:      stack.AllowedTeams,
		FourEyes:   root.Apply.FourEyes.Value,
		Mergeable:  q.HonoursProtection(),
		Checks:     q.Checks.Value,
		AllChecks:  q.AllChecks.Value,
		ChecksWait: q.ChecksWait.Value,
		CodeOwner:  root.Apply.RequireCodeownerReview.Value,
	})
}

// ForPlans returns the requirements in a stack's settings that must be met before the stack is even planned.
func ForPlans(stack settings.Effective) Set {
	return Set{PlanApproval: stack.Requirements.PlanApproval.Value, PlanComment: stack.Requirements.PlanComment.Value}
}

// Strictest returns the stricter of s and later for each requirement. If the two sets have no team in common, the
// result keeps the teams of s.
func (s Set) Strictest(later Set) Set {
	owners := slices.Concat(s.Owners, later.Owners)
	slices.SortFunc(owners, slices.Compare)
	checks := slices.Concat(s.Checks, later.Checks)
	slices.Sort(checks)

	return Set{
		Approvals:    max(s.Approvals, later.Approvals),
		Teams:        narrowTeams(s.Teams, later.Teams),
		FourEyes:     s.FourEyes || later.FourEyes,
		Mergeable:    s.Mergeable || later.Mergeable,
		Checks:       slices.Compact(checks),
		AllChecks:    s.AllChecks || later.AllChecks,
		ChecksWait:   max(s.ChecksWait, later.ChecksWait),
		CodeOwner:    s.CodeOwner || later.CodeOwner,
		Owners:       slices.CompactFunc(owners, slices.Equal),
		InvalidLine:  cmp.Or(s.InvalidLine, later.InvalidLine),
		PlanApproval: s.PlanApproval || later.PlanApproval,
		PlanComment:  s.PlanComment || later.PlanComment,
	}
}

func narrowTeams(teams, later []string) []string {
	if len(teams) == 0 {
		return later
	}
	common := slices.DeleteFunc(slices.Clone(later), func(team string) bool { return !slices.Contains(teams, team) })
	if len(common) == 0 {
		return teams
	}
	return common
}

// LoweredBy returns the requirements in s that the set named later drops or weakens. It leaves out the code owners,
// which depend on the changed files, and the time to wait for checks, which protects nothing.
func (s Set) LoweredBy(later Set) Set {
	lowered := Set{
		FourEyes:  s.FourEyes && !later.FourEyes,
		Mergeable: s.Mergeable && !later.Mergeable,
		Checks:    subtract(s.Checks, later.Checks),
		AllChecks: s.AllChecks && !later.AllChecks,
		CodeOwner: s.CodeOwner && !later.CodeOwner,

		PlanApproval: s.PlanApproval && !later.PlanApproval,
		PlanComment:  s.PlanComment && !later.PlanComment,
	}
	if later.Approvals < s.Approvals {
		lowered.Approvals = s.Approvals
	}
	if len(later.Teams) == 0 || len(subtract(later.Teams, s.Teams)) > 0 {
		lowered.Teams = slices.Concat(s.Teams) // copy the teams; Concat returns nil if there are none
	}
	return lowered
}

// IsZero reports whether s requires nothing.
func (s Set) IsZero() bool { return reflect.ValueOf(s).IsZero() }

func subtract(all, others []string) (left []string) {
	for _, name := range all {
		if !slices.Contains(others, name) {
			left = append(left, name)
		}
	}
	return left
}
