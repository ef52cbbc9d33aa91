package setup

import (
	"slices"
)

// This file names what the Atlantis conversion reads but does not carry over.

// noteAutodiscover adds notes about the autodiscover sections of atlantis.yaml (own, which may be nil) and of
// Atlantis's server-side configuration.
func (d *draft) noteAutodiscover(own *autodiscover, ownFile string) {
	if own != nil && d.server.Autodiscover != nil {
		d.review.add("not used, because "+ownFile+" has its own", d.server.file+" autodiscover")
	}
	for file, a := range map[string]*autodiscover{ownFile: own, d.server.file: d.server.Autodiscover} {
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

func (d *draft) noteProjectKeys(p *project, entry atlantisProject) {
	for key := range entry.Other {
		if key != "policy_check" || !p.workflow.noPolicyCheck {
			p.skip("the Atlantis project key " + key + " has " + atlantisAdvice(key))
		}
		p.rule.unknown = p.rule.unknown || requirementKey().MatchString(key)
	}
	for key := range entry.Autoplan.Other {
		p.skip("the Atlantis project key autoplan." + key + " has " + noEquivalent)
	}

	switch patterns := entry.Autoplan.WhenModified; {
	case patterns != nil && len(patterns) == 0:
		p.warn("had an empty when_modified; Assize plans it when its files change, unless you set plan.require_comment")
	case patterns == nil && !p.discovered && !d.isUnit(p.Dir) && d.hasNestedStack(p.Dir):
		p.warn("Atlantis also planned it for changes to the stacks below it; to keep that, add them to watch")
	}
}

const unusedWorkflow = "no converted project uses this workflow"

func (d *draft) noteUnusedWorkflows(workflows map[string]map[string]stage, file string) {
	for name := range workflows {
		if !d.usedWorkflows[[2]string{file, name}] {
			d.unconverted.add(unusedWorkflow, file+" workflows."+name)
		}
	}
}
