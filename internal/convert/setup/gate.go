package setup

import (
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
)

const (
	strictestRule = "the strictest requirements of any project, and at least one approval"
	nowMergeable  = "skipped the merge check; to ignore branch protection, set apply.require_mergeable: false"
)

// pullRequestKeys are the keys of assize.yaml that another tool's settings become.
type pullRequestKeys struct {
	Plan     map[string]any      `yaml:"plan,omitempty"`
	Apply    map[string]any      `yaml:"apply,omitempty"`
	Branches map[string][]string `yaml:"branches,omitempty"`

	PolicyOwners policyOwners `yaml:"policy_owners,omitempty"`
}

func setKey(section *map[string]any, key string, value any) {
	if *section == nil {
		*section = map[string]any{}
	}
	(*section)[key] = value
}

// convertPullRequestSettings converts requirements, branches, and when to plan, apply and merge.
func (d *draft) convertPullRequestSettings(projects []*project) error {
	rules := map[string]rule{} // the apply requirements by stack key; several projects can share a stack
	unread := d.combineUnreadRules()
	for _, p := range projects {
		rules[p.key] = rules[p.key].combine(p.rule).combine(unread)
	}

	var root pullRequestKeys
	d.convertMerging(&root, projects, rules)
	d.convertRequirements(&root, projects, rules)
	d.convertTeams(&root, projects, rules)
	convertManualPlans(&root, projects)
	d.convertBranches(&root, projects)
	d.keepApprovals(&root)
	d.convertPolicyOwners(&root)
	if len(root.Plan)+len(root.Apply)+len(root.Branches) == 0 && root.PolicyOwners.isEmpty() {
		return nil
	}

	for _, key := range []string{"allowed_teams", "require_all_checks", "require_approvals"} {
		if root.Apply[key] != nil {
			d.review.add("only a pull request or a pipeline can meet this, so a local `assize apply` is refused", "apply."+key)
		}
	}
	d.rootKeys = new(yaml.Node)
	return d.rootKeys.Encode(root)
}

func (p *project) appliesBeforeMerge() bool { return !p.onMerge && !p.rule.afterMerge }

// appliesOnMerge reports whether every project applies after its pull request is merged. That mode applies without a
// comment command, so all projects must agree on it.
func appliesOnMerge(projects []*project) bool {
	return len(projects) > 0 && !slices.ContainsFunc(projects, (*project).appliesBeforeMerge)
}

// convertMerging sets apply.mode and apply.auto_merge.
func (d *draft) convertMerging(root *pullRequestKeys, projects []*project, rules map[string]rule) {
	onMerge := appliesOnMerge(projects)
	if onMerge {
		setKey(&root.Apply, "mode", "on_merge")
		d.review.add("merging a pull request applies it, and no comment does before that", "apply.mode")
	}
	for _, p := range projects {
		if !onMerge && !p.appliesBeforeMerge() {
			p.skip("was applied after the merge, but apply.mode is for the whole repository; it is now applied by a comment before the merge")
			rules[p.key] = rules[p.key].combine(rule{unknown: p.rule.afterMerge})
		}
	}

	for _, s := range d.projectFiles {
		switch {
		case s.autoMerge == "":
		case onMerge:
			d.unconverted.add("automatic merging does not combine with apply.mode: on_merge; use the forge's own", s.file)
		default:
			setKey(&root.Apply, "auto_merge", s.autoMerge)
			d.review.add("the repository must allow this merge method; a GitHub App needs write access to Contents", "apply.auto_merge")
		}
	}
}

// findStrictestRule combines all rules, including those of projects that become no stack.
func (d *draft) findStrictestRule(rules map[string]rule) (strictest rule) {
	for _, r := range rules {
		strictest = strictest.combine(r)
	}
	for _, s := range d.projectFiles {
		strictest = strictest.combine(s.defaults)
		for _, p := range s.projects {
			strictest = strictest.combine(p.rule)
		}
	}

	if strictest.unknown {
		strictest.approvals = max(strictest.approvals, 1)
	}
	return strictest
}

// convertRequirements sets the strictest requirements at the root, and exempts the projects that
// are known to need less. A new stack, or one whose .assize.yaml is kept, is then protected too.
func (d *draft) convertRequirements(root *pullRequestKeys, projects []*project, rules map[string]rule) {
	strictest := d.findStrictestRule(rules)
	if strictest.approvals > 0 {
		setKey(&root.Apply, "require_approvals", strictest.approvals)
	}
	if strictest.allChecks {
		setKey(&root.Apply, "require_all_checks", true)
	}
	if strictest.upToDate {
		setKey(&root.Apply, "require_up_to_date", true)
	}
	if strictest.holdsPlan() {
		setKey(&root.Plan, "require_approval", true)
	}

	for _, p := range projects {
		r := rules[p.key]
		if r.unknown {
			d.overrideExemptions(p, strictest)
		} else {
			d.overrideExemptions(p, r)
		}
		if strictest.holdsPlan() && !r.holdsPlan() && !r.unknownPlan {
			setKey(&p.settings.Plan, "require_approval", false)
		}
		if r.unknown {
			p.warn("inherited or unconvertible requirements are replaced by " + strictestRule)
			continue
		}

		if r.approvals < strictest.approvals {
			setKey(&p.settings.Apply, "require_approvals", r.approvals)
		}
		if strictest.allChecks && !r.allChecks {
			setKey(&p.settings.Apply, "require_all_checks", false)
		}
		if strictest.upToDate && !r.upToDate {
			p.warn("did not require undiverged, but apply.require_up_to_date applies to the whole repository")
		}
	}
}

// overrideExemptions sets a project's apply and plan requirements explicitly where an existing .assize.yaml would
// otherwise exempt the project from them.
func (d *draft) overrideExemptions(p *project, r rule) {
	name := path.Join(p.Dir, repo.DirectoryConfigName)
	text, _ := d.readFile(name) // a missing or invalid .assize.yaml exempts the project from nothing
	type sections struct{ Apply, Plan map[string]any }
	var present struct {
		Shared    sections `yaml:",inline"`
		Instances map[string]sections
	}
	_ = yaml.Unmarshal(text, &present) // ignore the error, because instances may be a list instead of a map

	own, shared := present.Instances[strings.TrimPrefix(p.key, p.Dir+":")], present.Shared
	if n, ok := firstSet("require_approvals", own.Apply, shared.Apply).(int); ok && n < r.approvals {
		setKey(&p.settings.Apply, "require_approvals", r.approvals)
	}
	if r.allChecks && firstSet("require_all_checks", own.Apply, shared.Apply) == false {
		setKey(&p.settings.Apply, "require_all_checks", true)
	}
	if r.holdsPlan() && firstSet("require_approval", own.Plan, shared.Plan) == false {
		setKey(&p.settings.Plan, "require_approval", true)
	}
}

func firstSet(key string, own, shared map[string]any) any {
	if value, ok := own[key]; ok {
		return value
	}
	return shared[key]
}

// convertTeams converts the teams that may apply into apply.allowed_teams. It sets the key for the whole repository
// only if every project has such teams, because a stack cannot lift a repository-wide restriction.
func (d *draft) convertTeams(root *pullRequestKeys, projects []*project, rules map[string]rule) {
	var shared []string
	for _, s := range d.projectFiles {
		shared = orList(shared, s.defaults.teams)
	}
	shared = d.combineUnreadRules().combine(rule{teams: shared}).teams
	restricted := slices.DeleteFunc(slices.Clone(projects), func(p *project) bool { return rules[p.key].teams == nil })

	if shared != nil && len(restricted) == len(projects) {
		setKey(&root.Apply, "allowed_teams", shared)
	} else if shared != nil || len(restricted) > 0 {
		shared = nil
		d.review.add("is set per stack, so any writer may apply a new stack until you set it there", "apply.allowed_teams")
	}

	const closed = "no team describes who may apply, so apply.allowed_teams names " + closedTeam + "; create that team, or name another"
	if slices.Contains(shared, closedTeam) {
		d.unconverted.add(closed, "new stacks")
	}
	for _, p := range restricted {
		teams := rules[p.key].teams
		if !slices.Equal(teams, shared) {
			setKey(&p.settings.Apply, "allowed_teams", teams)
		}
		if slices.Contains(teams, closedTeam) {
			p.skip(closed)
		}
	}
}

// convertBranches lists each project under its branch.
func (d *draft) convertBranches(root *pullRequestKeys, projects []*project) {
	root.Branches = map[string][]string{}
	for _, p := range projects {
		if p.branch != "" {
			root.Branches[p.branch] = append(root.Branches[p.branch], settings.QuoteGlob(p.key))
		}
	}

	for _, s := range d.projectFiles {
		if s.branch != "" && len(root.Branches[s.branch]) == len(projects) {
			root.Branches[s.branch] = []string{"**"}
		}
	}
}

// convertManualPlans covers the projects that are planned only on request.
func convertManualPlans(root *pullRequestKeys, projects []*project) {
	manual := slices.DeleteFunc(slices.Clone(projects), func(p *project) bool { return !p.manualPlan })
	if len(manual) > 0 && len(manual) == len(projects) {
		setKey(&root.Plan, "require_comment", true)
		return
	}
	for _, p := range manual {
		setKey(&p.settings.Plan, "require_comment", true)
	}
}
