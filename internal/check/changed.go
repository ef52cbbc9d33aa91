package check

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/stack"
)

// A changeFilter separates the results that a pull request may have caused from the others.
type changeFilter struct {
	changed map[string][]Lines // as in [Subject]
	index   planIndex
	linked  map[string]bool   // the directories with a link to a changed file
	edited  map[string]bool   // the directories of the plan's modules with changed code
	inputs  string            // the first changed file that may supply values, such as a var file or a template
	values  string            // the first of them that is a var file in the stack's directory
	calls   map[string]bool   // the addresses of the module calls that are affected, or lie below such a call
	related map[string]string // why an object is related to a change elsewhere, by [callKey]
	unread  map[string]string // likewise for all objects of a directory whose references are unknown
}

func newChangeFilter(changed map[string][]Lines, r Report, index planIndex) changeFilter {
	f := changeFilter{changed: changed, index: index, linked: map[string]bool{}, edited: map[string]bool{}, calls: map[string]bool{},
		related: map[string]string{}, unread: map[string]string{}}
	for dir, targets := range r.Links {
		f.linked[dir] = slices.ContainsFunc(targets, func(name string) bool {
			_, isChanged := changed[name]
			_, whole := changed[path.Dir(name)+"/"] // it may only have lost a block
			return isChanged || whole
		})
	}
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		switch dir := path.Dir(name); {
		case isOnlyMoved(changed[name]), stack.RunsAfterPlan(name):
		case !IsCode(name) && !strings.HasSuffix(name, "/"):
			if path.Ext(name) != ".md" {
				f.inputs = cmp.Or(f.inputs, name)
			}
			if root := index.dirs[""]; isVarFile(name) && (dir == root || root != "." && strings.HasPrefix(name, root+"/")) {
				f.values = cmp.Or(f.values, name)
			}
		case index.modules[dir] != nil:
			f.edited[dir] = true
		}
	}
	if changed != nil {
		f.relateModules(r.References)
	}
	for _, address := range slices.Sorted(maps.Keys(index.dirs))[1:] { // callers come first
		caller, call := splitCall(address)
		dir := index.dirs[caller]
		if _, affected := changed[callKey(dir, call)]; affected || f.calls[caller] || f.isAllChanged(dir) ||
			f.related[callKey(dir, call)] != "" || f.unread[dir] != "" {
			f.calls[address] = true
		}
	}
	return f
}

func isVarFile(name string) bool {
	return path.Ext(strings.TrimSuffix(name, ".json")) == ".tfvars" || path.Base(name) == "terragrunt.hcl"
}

func (f changeFilter) isAllChanged(dir string) bool {
	_, whole := f.changed[dir+"/"]
	return whole || f.linked[dir] || f.isInChangedSubmodule(dir)
}

// isInChangedCall reports whether a result in dir may come from a new or changed module call.
// The plan need not show that: scanners also read data sources, variables and ignored attributes.
func (f changeFilter) isInChangedCall(dir string, t target) bool {
	prefixes := f.index.modules[dir]
	if len(prefixes) == 0 { // a link or a computed source may lead there
		return len(f.calls) > 0
	}
	return slices.ContainsFunc(prefixes, func(prefix string) bool {
		return f.calls[strings.TrimSuffix(prefix, ".")] && (t.address == "" || strings.HasPrefix(blockOf(t.address), prefix))
	})
}

// isChanged reports whether a result counts, and why if a reader could take it for an old one.
func (f changeFilter) isChanged(r Result, t target) (changed bool, why string) {
	switch {
	case f.changed == nil || r.File == "" && t.change == nil || t.change != nil && t.change.Action != plan.NoOp:
		return true, ""
	case r.File == "":
		return true, "the report names no file of the repository, as in a scan of the plan"
	case !r.Located:
		return true, "its file is not known"
	case f.hasChangedLines(r) && t.change == nil:
		return true, ""
	case f.hasChangedLines(r):
		return true, "its block or a related one has changed"
	}
	why = cmp.Or(f.findDoubtOfPlace(r, t), f.findCause(r, t))
	return why != "", why
}

// findDoubtOfPlace returns why a result may be about other code than it seems, or "".
func (f changeFilter) findDoubtOfPlace(r Result, t target) string {
	switch {
	case t.unknown:
		return "the report has too many instances to compare"
	case r.Unverified:
		return "the report's path or code does not match the file"
	case r.Relative == "":
		return ""
	}
	for dir := range f.edited {
		other := path.Join(dir, r.Relative)
		if _, changed := f.changed[other]; changed && other != r.File {
			return "its path also fits a changed file of another module"
		}
	}
	return ""
}

// findCause returns a change outside a result's lines that may have caused it, or "".
func (f changeFilter) findCause(r Result, t target) string {
	dir := path.Dir(r.File)
	// Values from outside a module change none of its lines. The plan shows their effect only
	// on managed resources, and a result may be about a related resource.
	otherCode := len(f.edited) > 1 || len(f.edited) == 1 && !f.edited[dir]
	outside := f.inputs != "" || otherCode
	switch {
	case f.index.destroys[dir]:
		return "the plan destroys a resource of its module, which the rule may require"
	case f.linked[dir] || f.isInChangedSubmodule(dir):
		return "a linked file or the Git submodule has changed"
	case f.isAllChanged(dir):
		return "code of its module is deleted, overridden or unreadable, and the rule may require it"
	case f.isInChangedCall(dir, t):
		return "a call of its module, or code related to that call, is changed or deleted"
	case r.Block != "" && f.related[callKey(dir, r.Block)]+f.unread[dir] != "":
		return cmp.Or(f.related[callKey(dir, r.Block)], f.unread[dir])
	case f.values != "" && r.Refers:
		return "the var file " + f.values + " has changed"
	case outside && r.Refers && t.change == nil && (otherCode || !f.index.lacksInstances(t)):
		return "it may use a value from " + f.findOutsideChange(dir) + ", which has changed"
	case outside && r.Block != "" && f.index.alters[dir]:
		return f.findOutsideChange(dir) + " has changed and may supply values, and the plan changes the module's resources"
	case slices.Contains(f.changed[r.File], movedHere) && strings.Contains(r.Message, path.Base(r.File)):
		return "code has moved to the file that the message names" // as in "should be moved from vars.tf"
	}
	return ""
}

// findOutsideChange names a changed file or module that may supply values to the module in dir.
func (f changeFilter) findOutsideChange(dir string) string {
	for _, other := range slices.Sorted(maps.Keys(f.edited)) {
		if other != dir {
			return "the module in " + other
		}
	}
	return f.inputs
}

// lacksInstances reports whether a target is a managed resource that no value can affect,
// because it has no instance, as in a module with count = 0.
func (index planIndex) lacksInstances(t target) bool {
	address := blockOf(t.address)
	block := strings.TrimPrefix(address, moduleOf(address)+".")
	return t.address != "" && t.change == nil && !strings.HasPrefix(block, "data.") && !strings.HasPrefix(block, "module.") &&
		!strings.HasPrefix(block, "ephemeral.") && len(index.instances[address])+len(index.deleted[address])+len(index.inState()[address]) == 0
}

func isOnlyMoved(lines []Lines) bool { return len(lines) == 1 && lines[0] == movedHere }

func (f changeFilter) hasChangedLines(r Result) bool {
	lines, changed := f.changed[r.File]
	return changed && !isOnlyMoved(lines) && (len(lines) == 0 || r.Lines == Lines{} || slices.ContainsFunc(lines, r.Lines.overlaps))
}

// isInChangedSubmodule reports whether dir is in a Git submodule, which a diff lists as one path.
func (f changeFilter) isInChangedSubmodule(dir string) bool {
	for ; dir != path.Dir(dir); dir = path.Dir(dir) {
		if _, changed := f.changed[dir]; changed {
			return true
		}
	}
	return false
}
