package setup

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/settings"
)

// commandRequirements are the conditions of Atlantis's commands. A nil list is not set.
type commandRequirements struct {
	Plan   []string `yaml:"plan_requirements"`
	Apply  []string `yaml:"apply_requirements"`
	Import []string `yaml:"import_requirements"`
}

// inheritRequirements gives a project the server's requirements, unless it may override them.
func (d *draft) inheritRequirements(p *project, own commandRequirements) {
	inherit := func(key string, own, server []string) []string {
		if own == nil || d.server.file == "" || slices.Contains(d.server.AllowedOverrides, key) {
			return orList(own, server)
		}
		p.warn("sets " + key + ", which the server's allowed_overrides does not list; it gets the requirements of both")
		return slices.Concat(own, server)
	}

	server := d.server.Requirements
	if !d.server.authoritative {
		p.rule.unknown, p.rule.unknownPlan = own.Apply == nil && len(server.Apply) == 0, own.Plan == nil
	}
	p.requireCommands(commandRequirements{Plan: inherit("plan_requirements", own.Plan, server.Plan),
		Apply: inherit("apply_requirements", own.Apply, server.Apply), Import: inherit("import_requirements", own.Import, server.Import)})
}

func (p *project) requireCommands(q commandRequirements) {
	p.requireNamed(q.Apply)
	for _, name := range q.Plan {
		if name == "approved" {
			p.rule.planApproval = true
		} else {
			p.rule.unknownPlan = true
			p.skipRequirement(name+" to plan", "the plan requirement "+name+" has no equivalent; a plan can wait only for an approval or a comment")
		}
	}
	for _, name := range q.Import {
		if !slices.Contains(q.Apply, name) {
			p.skipRequirement(name+" to import", "the import requirement "+name+" has no equivalent; an import is applied with the apply's requirements")
		}
	}
}

func (d *draft) readServerBranch() string {
	var later project
	name := later.literalBranch(d.server.Branch)
	d.addProjectNotes(&later, d.server.file+" branch")
	return name
}

// describeAtlantisBranch sets a project's branch to the single branch that its regular expression names, or else to the
// branch in Atlantis's server-side configuration.
func (d *draft) describeAtlantisBranch(p *project, expression string) {
	own := p.literalBranch(expression)
	if own != "" && !d.server.allowsBranch(own) {
		p.skip("Atlantis never applied it, because the branch of " + d.server.file + " excludes " + own + "; pull requests into " + own + " now do, unless you list it in stacks.exclude")
	}
	p.branch = cmp.Or(own, p.source.branch)
}

// allowsBranch reports whether Atlantis acts on pull requests into a branch.
func (s atlantisServer) allowsBranch(name string) bool {
	expression, _ := cutRegexp(s.Branch)
	compiled, err := regexp.Compile(expression)
	// An invalid regular expression allows every branch here, and is reported separately.
	return err != nil || compiled.MatchString(name)
}

// literalBranch returns the branch that an expression such as /^main$/ spells out, or "".
func (p *project) literalBranch(value string) string {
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
		p.skip("branch does not name exactly one branch, so pull requests into the default branch apply it; list it under branches")
		return ""
	}
	if expression != "^"+inner+"$" {
		p.warn("branch also matched every branch that contains " + name + "; now only that one applies it")
	}
	return name
}
