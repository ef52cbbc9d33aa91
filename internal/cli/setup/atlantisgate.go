package setup

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/settings"
)

// commandRequirements are the conditions of Atlantis's commands. A nil list is not set.
type commandRequirements struct {
	Plan   []string `yaml:"plan_requirements"`
	Apply  []string `yaml:"apply_requirements"`
	Import []string `yaml:"import_requirements"`
}

// pullRequestKeys are the keys of assize.yaml that Atlantis's settings become.
type pullRequestKeys struct {
	Plan     map[string]any      `yaml:"plan,omitempty"`
	Apply    map[string]any      `yaml:"apply,omitempty"`
	Branches map[string][]string `yaml:"branches,omitempty"`
}

func setKey(section *map[string]any, key string, value any) {
	if *section == nil {
		*section = map[string]any{}
	}
	(*section)[key] = value
}

// convertPullRequestSettings converts automerge, requirements, autoplan.enabled and branch.
func (d *draft) convertPullRequestSettings(automerge bool, projects []*project) error {
	var root pullRequestKeys
	for _, p := range projects {
		d.inheritRequirements(p)
		d.noteRequirements(p.Requirements, p.key)
	}
	if len(projects) == 0 {
		d.noteRequirements(d.server.Requirements, d.server.file)
	}
	d.convertRequirements(&root, projects)
	convertManualPlans(&root, projects)
	d.convertBranches(&root, projects)
	if automerge {
		setKey(&root.Apply, "auto_merge", "merge")
		d.review.add("set it to squash or rebase if the repository allows no merge commits; a GitHub App needs write access to Contents", "apply.auto_merge")
	}
	if len(root.Plan)+len(root.Apply)+len(root.Branches) == 0 {
		return nil
	}
	d.rootKeys = new(yaml.Node)
	return d.rootKeys.Encode(root)
}

// inheritRequirements gives a project the server's requirements, unless it may override them.
func (d *draft) inheritRequirements(p *project) {
	inherit := func(key string, own, server []string) []string {
		if own == nil || d.server.file == "" || slices.Contains(d.server.AllowedOverrides, key) {
			return orList(own, server)
		}
		d.review.add("sets "+key+", which the server's allowed_overrides does not list; it gets the requirements of both", p.key)
		return slices.Concat(own, server)
	}
	own, server := p.Requirements, d.server.Requirements
	p.Requirements = commandRequirements{Plan: inherit("plan_requirements", own.Plan, server.Plan),
		Apply: inherit("apply_requirements", own.Apply, server.Apply), Import: inherit("import_requirements", own.Import, server.Import)}
}

// noteRequirements names the requirements that have no setting.
func (d *draft) noteRequirements(q commandRequirements, subject string) {
	for _, name := range q.Plan {
		if name != "approved" {
			d.unconverted.add("the plan requirement "+name+" has no equivalent; a plan can wait only for an approval or a comment", subject)
		}
	}
	for _, name := range q.Apply {
		if !slices.Contains([]string{"approved", "mergeable", "undiverged", "policies_passed"}, name) {
			d.unconverted.add("the apply requirement "+name+" has no equivalent", subject)
		}
	}
	for _, name := range q.Import {
		if !slices.Contains(q.Apply, name) {
			d.unconverted.add("the import requirement "+name+" has no equivalent; an import is applied with the apply's requirements", subject)
		}
	}
}

// convertRequirements sets a requirement at the root if any project has it, and exempts the
// others. A new stack, or one whose .assize.yaml is kept, is then protected too.
func (d *draft) convertRequirements(root *pullRequestKeys, projects []*project) {
	for _, c := range []struct {
		plan      bool
		name, key string
		on, off   any // off is nil for a key of the whole repository
	}{
		{true, "approved", "require_approval", true, false},
		{false, "approved", "require_approvals", 1, 0},
		{false, "mergeable", "require_mergeable", true, false},
		{false, "undiverged", "require_up_to_date", true, nil},
	} {
		has := func(q commandRequirements) bool {
			return c.plan && slices.Contains(q.Plan, c.name) || !c.plan && slices.Contains(q.Apply, c.name)
		}
		set := func(plan, apply *map[string]any, value any) {
			if c.plan {
				setKey(plan, c.key, value)
			} else {
				setKey(apply, c.key, value)
			}
		}
		exempt := slices.DeleteFunc(slices.Clone(projects), func(p *project) bool { return has(p.Requirements) })
		if len(exempt) == len(projects) && !has(d.server.Requirements) {
			continue
		}
		set(&root.Plan, &root.Apply, c.on)
		for _, p := range exempt {
			if c.off == nil {
				d.review.add("did not require "+c.name+", but apply."+c.key+" applies to the whole repository", p.key)
			} else {
				set(&p.settings.Plan, &p.settings.Apply, c.off)
			}
		}
	}
	for _, key := range []string{"require_approvals", "require_mergeable"} {
		if root.Apply[key] != nil {
			d.review.add("enforced in pull requests on a server, not by a local `assize apply`", "apply."+key)
		}
	}
}

// convertManualPlans converts autoplan.enabled: false.
func convertManualPlans(root *pullRequestKeys, projects []*project) {
	manual := slices.DeleteFunc(slices.Clone(projects), func(p *project) bool { return p.Autoplan.Enabled == nil || *p.Autoplan.Enabled })
	if len(manual) > 0 && len(manual) == len(projects) {
		setKey(&root.Plan, "require_comment", true)
		return
	}
	for _, p := range manual {
		setKey(&p.settings.Plan, "require_comment", true)
	}
}

// convertBranches lists each project under the one branch that it, or else the server, names.
func (d *draft) convertBranches(root *pullRequestKeys, projects []*project) {
	root.Branches = map[string][]string{}
	fallback := d.literalBranch(d.server.Branch, d.server.file+" branch")
	for _, p := range projects {
		own := d.literalBranch(p.Branch, p.key)
		if own != "" && !d.server.allowsBranch(own) {
			d.unconverted.add("Atlantis never applied it, because the branch of "+d.server.file+" excludes "+own+"; pull requests into "+own+" now do, unless you list it in stacks.exclude", p.key)
		}
		if name := cmp.Or(own, fallback); name != "" {
			root.Branches[name] = append(root.Branches[name], escapeGlob(p.key))
		}
	}
	if fallback != "" && len(root.Branches[fallback]) == len(projects) {
		root.Branches[fallback] = []string{"**"}
	}
}

// allowsBranch reports whether Atlantis acts on pull requests into a branch.
func (s atlantisServer) allowsBranch(name string) bool {
	expression, _ := cutRegexp(s.Branch)
	compiled, err := regexp.Compile(expression)
	return err != nil || compiled.MatchString(name) // an invalid one has its own note
}

// literalBranch returns the branch that an expression such as /^main$/ spells out, or "".
func (d *draft) literalBranch(value, subject string) string {
	expression, ok := cutRegexp(value)
	if value == "" || ok && matchesEverything(expression) {
		return ""
	}
	inner := strings.TrimSuffix(strings.TrimPrefix(expression, "^"), "$")
	var name string
	if compiled, err := regexp.Compile(inner); err == nil {
		if prefix, complete := compiled.LiteralPrefix(); complete {
			name = prefix
		}
	}
	if !settings.ValidBranch(name) {
		d.unconverted.add("branch does not name exactly one branch, so pull requests into the default branch apply it; list it under branches", subject)
		return ""
	}
	if expression != "^"+inner+"$" {
		d.review.add("branch also matched every branch that contains "+name+"; now only that one applies it", subject)
	}
	return name
}
