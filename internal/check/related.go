package check

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// References holds the names that each object of a module refers to, such as var.size.
type References map[string][]string

// ReadReferences returns [Report.References] for the module in dir and the local modules that it
// calls. read returns the code of a directory, by path. A module that cannot be parsed has nil.
func ReadReferences(dir string, read func(dir string) map[string][]byte) map[string]References {
	const maxModules = 1000 // links can form a cycle
	all := map[string]References{}
	for queue := []string{path.Clean(dir)}; len(queue) > 0 && len(all) < maxModules; queue = queue[1:] {
		dir := queue[0]
		if _, seen := all[dir]; seen {
			continue
		}
		m := readModules(read(dir))[dir]
		all[dir] = nil
		if !m.opaque && m.objects != nil {
			all[dir] = m.collectReferences()
		}
		for _, name := range slices.Sorted(maps.Keys(m.objects)) {
			if source := m.objects[name].source; isLocalSource(source) {
				queue = append(queue, path.Join(dir, source))
			}
		}
	}
	return all
}

func (m module) collectReferences() References {
	references := References{}
	for name, o := range m.objects {
		if len(o.references) > 0 {
			references[name] = slices.Compact(slices.Sorted(slices.Values(o.references)))
		}
	}
	return references
}

func (refs References) indexUsers() map[string][]string {
	users := map[string][]string{}
	for name, used := range refs {
		for _, u := range used {
			users[u] = append(users[u], name)
		}
	}
	return users
}

// findRelated returns the edited objects, those that depend on them, and those that either kind
// uses or used to use: scanners report a bucket for a fault in its versioning resource.
func (refs References) findRelated(edited []string, users map[string][]string, old References) map[string]bool {
	related := followReferences(edited, func(name string) []string { return users[name] })
	var used []string
	for name := range related {
		used = append(append(used, refs[name]...), old[name]...)
	}
	passedOn := func(name string) []string {
		if strings.HasPrefix(name, "local.") || strings.HasPrefix(name, "module.") {
			return slices.Concat(refs[name], old[name])
		}
		return nil
	}
	for name := range followReferences(used, passedOn) {
		if !strings.HasPrefix(name, "var.") && !strings.HasPrefix(name, "local.") {
			related[name] = true
		}
	}
	return related
}

// relateModules marks the objects that are related to a change in a module that they call, or in a
// var file. A diff shows neither in the caller's code.
func (f changeFilter) relateModules(references map[string]References) {
	causes := map[string]string{} // by the address of a call that leads to a change
	for _, address := range slices.Sorted(maps.Keys(f.index.dirs)) {
		dir := f.index.dirs[address]
		if f.edited[dir] || f.isAllChanged(dir) || f.index.destroys[dir] || f.inputs != "" && f.index.alters[dir] {
			for call := address; call != ""; call, _ = splitCall(call) {
				causes[call] = "the module in " + dir
			}
		}
	}
	users := map[string]map[string][]string{}
	mark := func(dir string, edited []string, cause string) {
		if users[dir] == nil {
			users[dir] = references[dir].indexUsers()
		}
		related := references[dir].findRelated(edited, users[dir], nil)
		if len(edited) == 1 { // the diff is more exact about a module's own code, unless its outputs lead back to it
			related[edited[0]] = followReferences(users[dir][edited[0]], func(name string) []string { return users[dir][name] })[edited[0]]
		}
		for name, isRelated := range related {
			if isRelated {
				f.related[callKey(dir, name)] = "it is related to a change of " + cause
			}
		}
	}
	for _, address := range slices.Sorted(maps.Keys(causes)) {
		caller, call := splitCall(address)
		dir := f.index.dirs[caller]
		if references[dir] == nil {
			f.unread[dir] = "it may be related to a change of " + causes[address]
			continue
		}
		mark(dir, []string{call}, causes[address])
	}
	if f.values != "" {
		root := f.index.dirs[""]
		variables := slices.Collect(maps.Keys(references[root].indexUsers()))
		mark(root, slices.DeleteFunc(variables, func(name string) bool { return !strings.HasPrefix(name, "var.") }), "a var file")
	}
}
