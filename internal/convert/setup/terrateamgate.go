package setup

import (
	"cmp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

type terrateamCheck struct {
	Query    string `yaml:"tag_query"`
	Approved struct {
		Enabled    bool
		Count      *int
		AnyOfCount *int     `yaml:"any_of_count"`
		AnyOf      []string `yaml:"any_of"`
		AllOf      []string `yaml:"all_of"`
		Completed  bool     `yaml:"require_completed_reviews"`
	}
	Conflicts  struct{ Enabled *bool } `yaml:"merge_conflicts"`
	Statuses   struct{ Enabled *bool } `yaml:"status_checks"`
	AfterMerge struct{ Enabled bool }  `yaml:"apply_after_merge"`
}

// terrateamChecks is a list, or in the older form one entry for all projects.
type terrateamChecks []terrateamCheck

func (c *terrateamChecks) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.MappingNode {
		*c = make(terrateamChecks, 1)
		return n.Decode(&(*c)[0])
	}
	return n.Decode((*[]terrateamCheck)(c))
}

type terrateamAccess struct {
	Enabled  *bool
	Policies []struct {
		Query       string `yaml:"tag_query"`
		Plan, Apply []string
	}
}

// describeRule restricts a project by the first entry of Terrateam's apply_requirements and of its access policies that
// matches the project, and by each earlier entry that may match.
func (c terrateamConfig) describeRule(ds *dirspace) {
	if isOn(c.Access.Enabled) && c.Access.Policies != nil {
		c.Access.restrictProject(ds)
	}

	checks := c.Requirements.Checks
	if checks == nil {
		checks = terrateamChecks{{}}
	}
	for _, check := range checks {
		matches, known := ds.evaluateQuery("apply_requirements", check.Query, ds)
		if matches || !known {
			check.restrictProject(ds.project)
		}
		if matches {
			return
		}
		ds.rule.unknown = ds.rule.unknown || !known
	}
	ds.rule.unknown = true
}

func (c terrateamCheck) restrictProject(p *project) {
	r := rule{allChecks: isOn(c.Statuses.Enabled), afterMerge: c.AfterMerge.Enabled}
	if !isOn(c.Conflicts.Enabled) && !r.allChecks {
		p.warn(nowMergeable)
	}

	if a := c.Approved; a.Enabled {
		r.approvals = max(*cmp.Or(a.AnyOfCount, a.Count, new(1)), len(a.AllOf))
		if len(a.AllOf) > 0 || len(a.AnyOf) > 0 && !includesWriters(a.AnyOf) {
			who := strings.Join(slices.Concat(a.AllOf, a.AnyOf), ", ")
			p.skipRequirement("named approvers", "any writer's approval now counts; to require "+who+", list them in CODEOWNERS and set apply.require_codeowner_review")
		}
		if a.Completed {
			r.approvals = max(r.approvals, 1)
			p.skipRequirement("completed reviews", "require_completed_reviews now covers only the reviews that branch protection requires")
		}
	}
	p.rule = p.rule.combine(r)
}

func (a terrateamAccess) restrictProject(ds *dirspace) {
	mayMatch := false
	for _, policy := range a.Policies {
		matches, known := ds.evaluateQuery("access_control", policy.Query, ds)
		if known && !matches {
			continue
		}

		mayMatch = true
		ds.restrictPeople(policy.Plan, policy.Apply)
		if matches {
			return
		}
	}
	if !mayMatch { // Terrateam denies what no policy matches
		ds.restrictApply(nil)
	}
}

func (ds *dirspace) restrictPeople(planners, appliers []string) {
	if !includesWriters(planners) {
		ds.rule.namedPlanners = true
		ds.skip("access_control limits who plans, which has no equivalent; plan.require_approval stands in for it")
	}
	if !includesWriters(appliers) {
		ds.restrictApply(appliers)
	}
}

func (ds *dirspace) restrictApply(people []string) {
	var teams []string
	for _, who := range people {
		if team, ok := strings.CutPrefix(who, "team:"); ok {
			teams = append(teams, team)
		} else {
			ds.skip("apply.allowed_teams takes only teams; " + who + " can apply only as a member of one")
		}
	}
	ds.rule = ds.rule.combine(rule{teams: orList(teams, []string{closedTeam})})
}

// includesWriters reports whether a list, which defaults to everyone, admits every user with write access.
func includesWriters(people []string) bool {
	return people == nil || slices.ContainsFunc(people, func(who string) bool {
		kind, role, _ := strings.Cut(who, ":")
		return who == "*" || (kind == "role" || kind == "repo") && slices.Contains([]string{"read", "triage", "write"}, role)
	})
}
