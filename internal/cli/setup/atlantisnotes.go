package setup

import (
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
)

// This file names what the Atlantis conversion reads but does not carry over.

// noteAutodiscover covers the repository's section, which may be nil, and the server's.
func (d *draft) noteAutodiscover(own *autodiscover) {
	if own != nil && d.server.Autodiscover != nil {
		d.review.add("not used, because "+repo.AtlantisFile+" has its own", d.server.file+" autodiscover")
	}
	for file, a := range map[string]*autodiscover{repo.AtlantisFile: own, d.server.file: d.server.Autodiscover} {
		if a == nil {
			continue
		}
		for key := range a.Other {
			d.unconverted.add(noEquivalent, file+" autodiscover."+key)
		}
		if !slices.Contains([]string{"", "auto", "enabled", "disabled"}, a.Mode) {
			d.unconverted.add("the value is unknown, and is read as auto", file+" autodiscover.mode")
		}
		if len(a.IgnorePaths) > 0 {
			d.review.add("only the stacks that match now are excluded; for later ones, add the patterns to stacks.exclude", file+" autodiscover.ignore_paths")
		}
	}
}

func (d *draft) noteProjectKeys(p *project) {
	for key := range p.Other {
		if key == "policy_check" && d.disablesPolicyCheck(p) {
			continue
		}
		d.unconverted.add("the Atlantis project key "+key+" has "+atlantisAdvice(key), p.key)
	}
	for key := range p.Autoplan.Other {
		d.unconverted.add("the Atlantis project key autoplan."+key+" has "+noEquivalent, p.key)
	}
	if p.Autoplan.WhenModified != nil && len(p.Autoplan.WhenModified) == 0 {
		d.review.add("had an empty when_modified; Assize plans it when its files change, unless you set plan.require_comment", p.key)
	}
}

// noteUnwrittenSettings names the generated units whose settings have no file to go in.
func (d *draft) noteUnwrittenSettings(projects []*project) {
	for _, p := range projects {
		tool, _ := p.pinnedTool()
		if d.directories[p.Dir] == nil && (tool != "" || !reflect.ValueOf(*p.settings).IsZero()) {
			d.unconverted.add("a generated unit has no "+repo.DirectoryConfigName+", so the settings of its Atlantis project are left out", p.key)
		}
	}
}

func (d *draft) noteUnusedWorkflows(workflows map[string]map[string]stage, file string) {
	for name := range workflows {
		if !d.usedWorkflows[[2]string{file, name}] {
			d.unconverted.add("no converted project uses this workflow", file+" workflows."+name)
		}
	}
}

// stepOptions are the options that are converted, by kind of step. Other kinds get a note as a whole.
var stepOptions = map[string][]string{
	"init": {"extra_args"}, "plan": {"extra_args"}, "apply": {"extra_args"}, "show": {},
	"run": {"command"}, "env": {"name", "value", "command"},
}

// noteWorkflowKeys names the keys of stages and steps that the conversion does not read.
func (d *draft) noteWorkflowKeys(p *project, stages map[string]stage, file string) {
	for name, custom := range stages {
		for key := range custom.Other {
			d.unconverted.add(noEquivalent, file+" workflows."+p.Workflow+"."+name+"."+key)
		}
		for _, s := range custom.Steps {
			converted, known := stepOptions[s.kind]
			for _, key := range s.keys {
				if known && !slices.Contains(converted, key) {
					stepConverter{d, p, settings.Plan, file, s.line}.skipStep("the step's option " + key + " has " + noEquivalent)
				}
			}
		}
	}
}

// toolCall matches a plan or an apply anywhere in a script.
var toolCall = lazy.Regexp(`(?m)(?:^|[\s;&|(/])(terraform|tofu)(?:[\d.]*|\$\{?ATLANTIS_TERRAFORM_VERSION\}?) +(?:-chdir=\S+ +)?(?:plan|apply)\b`)

// findCommandTool records the tool with which a project's run steps plan or apply.
func (d *draft) findCommandTool(p *project, stages map[string]stage) {
	pinned, _ := p.pinnedTool()
	for _, s := range slices.Concat(stages["plan"].Steps, stages["apply"].Steps) {
		for _, m := range toolCall().FindAllStringSubmatch(s.options.Command, -1) {
			if p.commandTool == "" {
				p.commandTool = m[1]
			}
			if m[1] != p.commandTool || pinned != "" && m[1] != pinned {
				d.review.add("its run steps and settings name both tools; it runs with "+p.commandTool+", as its first such step does", p.key)
			}
		}
	}
}

// noteUnselectedWorkspace warns of a workspace that may have been only a name: Atlantis selects
// it in the built-in plan step, and not for run steps.
func (d *draft) noteUnselectedWorkspace(p *project, plan stage) {
	selects := func(s step) bool {
		return s.kind == "plan" || s.options.Name == "TF_WORKSPACE" || strings.Contains(s.options.Command, "TF_WORKSPACE") || strings.Contains(s.options.Command, " workspace ")
	}
	if p.Workspace != "default" && len(plan.Steps) > 0 && !slices.ContainsFunc(plan.Steps, selects) {
		d.review.add("no step of its workflow selects its workspace; if its state is in the default one, remove the workspace setting", p.key)
	}
}
