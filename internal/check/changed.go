package check

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
)

// A changeFilter tells the results that a pull request may have caused from the others.
type changeFilter struct {
	changed map[string][]Lines // as in [Subject]
	index   planIndex
	linked  map[string]bool // the directories with a link to a changed file
	edited  map[string]bool // the directories of the plan's modules with changed code
	inputs  bool            // a file has changed that may supply values, such as a var file or a template
	values  bool            // one of them is a var file in the stack's directory
	calls   map[string]bool // the addresses of the module calls that are affected, or lie below such a call
}

func newChangeFilter(changed map[string][]Lines, links map[string][]string, index planIndex) changeFilter {
	f := changeFilter{changed: changed, index: index, linked: map[string]bool{}, edited: map[string]bool{}, calls: map[string]bool{}}
	for dir, targets := range links {
		f.linked[dir] = slices.ContainsFunc(targets, func(name string) bool {
			_, isChanged := changed[name]
			_, whole := changed[path.Dir(name)+"/"] // it may only have lost a block
			return isChanged || whole
		})
	}
	for name, lines := range changed {
		switch dir := path.Dir(name); {
		case isOnlyMoved(lines):
		case !IsCode(name) && !strings.HasSuffix(name, "/"):
			f.inputs = f.inputs || path.Ext(name) != ".md"
			root := index.dirs[""]
			f.values = f.values || isVarFile(name) && (dir == root || root != "." && strings.HasPrefix(name, root+"/"))
		case index.modules[dir] != nil:
			f.edited[dir] = true
		}
	}
	for _, address := range slices.Sorted(maps.Keys(index.dirs))[1:] { // callers come first
		caller, call := splitCall(address)
		dir := index.dirs[caller]
		if _, affected := changed[callKey(dir, call)]; affected || f.calls[caller] || f.isAllChanged(dir) {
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

func (f changeFilter) isChanged(r Result, t target) bool {
	if f.changed == nil || !r.Located || t.unknown || t.change != nil && t.change.Action != plan.NoOp {
		return true
	}
	dir := path.Dir(r.File)
	if f.isAllChanged(dir) || f.index.destroys[dir] || f.isInChangedCall(dir, t) || f.values && r.Refers {
		return true
	}
	// Values from outside a module change none of its lines. The plan shows their effect only
	// on managed resources, and a result may be about a related resource.
	if f.inputs || len(f.edited) > 1 || len(f.edited) == 1 && !f.edited[dir] {
		if r.Refers && t.change == nil || r.Block != "" && f.index.alters[dir] {
			return true
		}
	}
	// A rule may be about the file that a block is in, as in "should be moved from vars.tf".
	if slices.Contains(f.changed[r.File], movedHere) && strings.Contains(r.Message, path.Base(r.File)) {
		return true
	}
	return f.hasChangedLines(r)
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
