package setup

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/settings"
)

// narrowInstanceChecks limits a check to single stack instances where only some of a directory's projects ran that
// check.
func (d *draft) narrowInstanceChecks(byDir map[string][]*project) {
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		for i := range d.checks {
			entry := &d.checks[i]
			at := slices.Index(entry.Stacks, settings.QuoteGlob(dir))
			if at < 0 || !slices.ContainsFunc(byDir[dir], func(p *project) bool { return !slices.Contains(entry.users, p.key) }) {
				continue
			}
			entry.Stacks, entry.narrowed = slices.Delete(entry.Stacks, at, at+1), true
			for _, p := range byDir[dir] {
				if slices.Contains(entry.users, p.key) {
					entry.Stacks = withDirectory(entry.Stacks, p.key)
				}
			}
		}
	}
}

func withDirectory(globs []string, dir string) []string {
	if slices.Contains(globs, settings.QuoteGlob(dir)) {
		return globs
	}
	return append(globs, settings.QuoteGlob(dir))
}

// widenScanners lets the checks and policies of all projects cover new stacks too.
func (d *draft) widenScanners(projectDirs int) {
	for i := range d.checks {
		if len(d.checks[i].Stacks) == projectDirs && !d.checks[i].narrowed {
			d.checks[i].Stacks = nil
		}
	}
	for i := range d.policies {
		if len(d.policies[i].Stacks) == projectDirs {
			d.policies[i].Stacks = nil
		}
	}
}

// newStackName is the directory and name of a project that does not exist yet.
const newStackName = "assize-new-stack"

// coverNewStacks gives the scanners of the server's default workflow to all stacks but the projects
// that do not run them, because Atlantis uses that workflow for every new project.
func (d *draft) coverNewStacks(projects []*project) {
	name := cmp.Or(d.server.Workflow, "default")
	p := &project{Name: newStackName, Dir: newStackName, Workspace: "default", conversion: conversion{settings: new(layer)}}
	if i := slices.IndexFunc(projects, func(other *project) bool { return other.workflow.name == name }); i >= 0 {
		// Put the placeholder project beside a real one, so that the workflow's relative paths resolve in the same way.
		p.Dir = path.Join(path.Dir(projects[i].Dir), newStackName)
	}
	p.key = p.Dir
	p.workflow = workflow{name: name, variables: atlantisVariables(p.Name, p.Dir, p.Workspace), noPolicyCheck: d.server.noPolicyCheck}
	probe := d.newProbe()
	probe.convertWorkflow(p, d.server.workflows[name], d.server.file)
	subject := d.server.file + " workflows." + name
	for _, entry := range probe.checks {
		if strings.Contains(entry.Command, newStackName) || !d.widenCheck(entry, projects) {
			d.unconverted.add("new stacks do not get its "+entry.program+" step; add a check for each", subject)
		}
	}
	for _, entry := range probe.policies {
		i := slices.IndexFunc(d.policies, entry.isSame)
		if i < 0 && (!d.exists(entry.Path) || strings.Contains(strings.Join(entry.Data, " "), newStackName)) {
			d.unconverted.add("new stacks do not get its conftest step; list their rules under policies", subject)
			continue
		}
		if i < 0 {
			i, d.policies = len(d.policies), append(d.policies, entry)
		}
		own := &d.policies[i]
		for _, other := range projects {
			if own.Stacks != nil && !slices.Contains(own.Stacks, settings.QuoteGlob(other.Dir)) {
				own.ExcludeStacks = withDirectory(own.ExcludeStacks, other.Dir)
			}
		}
		own.Stacks = nil
	}
}

// widenCheck makes a check cover every stack but the projects that do not run it, and reports whether it could.
func (d *draft) widenCheck(entry checkEntry, projects []*project) bool {
	for i, glob := range entry.Files {
		if _, rest, inStack := strings.Cut(glob, newStackName); inStack {
			entry.Files[i] = "**" + rest
		}
	}
	isNew := !slices.ContainsFunc(d.checks, entry.isSame)
	entry.Name, entry.users = entry.program, nil
	if !(stepConverter{draft: d, project: &project{Dir: newStackName}}).addCheck(entry) {
		return false
	}
	own := &d.checks[slices.IndexFunc(d.checks, entry.isSame)]
	own.Stacks = nil
	for _, p := range projects {
		if !slices.Contains(own.users, p.key) {
			own.Exclude = withDirectory(own.Exclude, p.key)
		}
	}
	if isNew {
		d.review.add("runs for new stacks and those that are no Atlantis project, as the server's default workflow would in the workspace default", "the check "+own.Name)
	}
	return true
}
