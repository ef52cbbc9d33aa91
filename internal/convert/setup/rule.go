package setup

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// closedTeam is a placeholder team for permitted appliers that cannot be converted to a team. Nobody can apply until
// the user creates this team or replaces it.
const closedTeam = "assize-appliers"

// A rule is what a pull request needs before a project is planned or applied.
type rule struct {
	approvals              int
	upToDate, planApproval bool
	allChecks, afterMerge  bool
	namedPlanners          bool     // only some writers may plan
	teams                  []string // the teams that may apply; nil for every user with write access
	other                  []string // requirements that have no setting

	unknown, unknownPlan bool // the old tool may have had further requirements to apply, or to plan
}

// combine returns the weakest rule that is as strict as both.
func (r rule) combine(o rule) rule {
	teams := orList(r.teams, o.teams)
	if r.teams != nil && o.teams != nil {
		teams = slices.DeleteFunc(slices.Clone(r.teams), func(team string) bool { return !slices.Contains(o.teams, team) })
		if len(teams) == 0 {
			teams = []string{closedTeam}
		}
	}

	return rule{
		approvals:     max(r.approvals, o.approvals),
		allChecks:     r.allChecks || o.allChecks,
		upToDate:      r.upToDate || o.upToDate,
		planApproval:  r.planApproval || o.planApproval,
		afterMerge:    r.afterMerge || o.afterMerge,
		namedPlanners: r.namedPlanners || o.namedPlanners,
		teams:         teams,
		other:         slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.other, o.other)))),
		unknown:       r.unknown || o.unknown,
		unknownPlan:   r.unknownPlan || o.unknownPlan,
	}
}

// holdsPlan reports whether a plan must wait for an approval. A rule that lets only named users plan is also converted
// to such an approval.
func (r rule) holdsPlan() bool { return r.planApproval || r.namedPlanners }

// covers reports whether r enforces everything that o is known to require.
func (r rule) covers(o rule) bool {
	o.unknown, o.unknownPlan = false, false
	return reflect.DeepEqual(r.combine(o), r)
}

func (r rule) String() string {
	var parts []string
	for _, part := range []struct {
		set  bool
		text string
	}{
		{r.approvals == 1, "1 approval"},
		{r.approvals > 1, fmt.Sprintf("%d approvals", r.approvals)},
		{r.allChecks, "all checks"},
		{r.upToDate, "up to date"},
		{r.planApproval, "approval to plan"},
		{r.namedPlanners, "named planners"},
		{r.afterMerge, "merged"},
		{r.teams != nil, strings.ReplaceAll("team "+strings.Join(r.teams, " or "), "team "+closedTeam, "restricted")},
		{r.other != nil, strings.Join(r.other, ", ")},
		{r.unknown, "unknown"},
	} {
		if part.set {
			parts = append(parts, part.text)
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "none")
}
