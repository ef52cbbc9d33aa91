package setup

import (
	"slices"
	"strings"
)

// convertConftestCall converts a conftest call that tests the plan to a policy entry, or to a check if no policy entry
// would behave like the call.
func (c stepConverter) convertConftestCall(call scannerCall, enforcement string) bool {
	if len(call.args) == 0 || call.args[0] != "test" {
		return false
	}
	entry, testsPlan := policyEntry{Enforcement: enforcement}, false
	var paths []string
	lists := map[string]*[]string{"-p": &paths, "--policy": &paths, "-d": &entry.Data, "--data": &entry.Data, "-n": &entry.Namespaces, "--namespace": &entry.Namespaces}
	for i := 1; i < len(call.args); i++ {
		switch arg := call.args[i]; {
		case arg == planJSON || arg == "-":
			testsPlan = true
		case arg == "--fail-on-warn":
		case arg == "--all-namespaces":
			entry.AllNamespaces = true
		case lists[arg] != nil && i+1 < len(call.args):
			i++
			*lists[arg] = append(*lists[arg], strings.Split(call.args[i], ",")...)
		default:
			return false
		}
	}
	if len(paths) == 0 {
		paths = []string{"policy"}
	}
	if entry.AllNamespaces {
		entry.Namespaces = nil
	}
	if !testsPlan || !c.resolveAll(paths) || !c.resolveAll(entry.Data) {
		return false
	}
	if slices.Contains(call.args, "--fail-on-warn") || len(paths) > 1 {
		return c.addConftestCheck(call, enforcement, slices.Concat(paths, entry.Data))
	}
	entry.Path = paths[0]
	if c.project.key == c.project.Dir {
		c.addPolicy(entry)
	} else {
		c.instanceCalls = append(c.instanceCalls, conftestCall{c, call, entry})
	}
	return true
}

// A conftestCall is a conftest call in a workflow step, with the policy entry that is equivalent to it.
type conftestCall struct {
	step  stepConverter
	call  scannerCall
	entry policyEntry
}

// convertInstanceCalls converts a conftest call to a policy if every stack instance in the directory makes the call.
// Otherwise it converts the call to a check, because a policy cannot be limited to some instances.
func (d *draft) convertInstanceCalls() {
	for _, own := range d.instanceCalls {
		dir := own.step.project.Dir
		lacksCall := func(p *project) bool {
			return !slices.ContainsFunc(d.instanceCalls, func(other conftestCall) bool { return other.step.project == p && other.entry.isSame(own.entry) })
		}
		if !slices.ContainsFunc(d.projects[dir], lacksCall) {
			own.step.addPolicy(own.entry)
		} else if !own.step.addConftestCheck(own.call, own.entry.Enforcement, append([]string{own.entry.Path}, own.entry.Data...)) {
			d.review.add("the policies of its conftest steps apply to every instance", dir)
			own.step.addPolicy(own.entry)
		}
	}
}

// resolveAll makes the project's paths relative to the root, and reports whether all are inside it.
func (c stepConverter) resolveAll(paths []string) bool {
	for i, name := range paths {
		resolved, inside := resolvePath(c.project.Dir, name)
		if !inside {
			return false
		}
		if !c.exists(resolved) {
			c.review.add("named by "+c.file+" but missing; plans fail until it exists", resolved)
		}
		paths[i] = resolved
	}
	return true
}

func (e policyEntry) isSame(other policyEntry) bool {
	return e.Path == other.Path && e.Enforcement == other.Enforcement && e.AllNamespaces == other.AllNamespaces &&
		slices.Equal(e.Data, other.Data) && slices.Equal(e.Namespaces, other.Namespaces)
}

func (c stepConverter) addPolicy(entry policyEntry) {
	i := slices.IndexFunc(c.policies, entry.isSame)
	if i < 0 {
		entry.Stacks = withDirectory(nil, c.project.Dir)
		c.policies = append(c.policies, entry)
	} else if c.policies[i].Stacks != nil { // an entry from conftest.toml covers every stack
		c.policies[i].Stacks = withDirectory(c.policies[i].Stacks, c.project.Dir)
	}
}
