package setup

import (
	"slices"
	"strings"
)

// convertConftestCall adds a policy entry for a call that tests the plan, or a check if no entry has its meaning.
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
	if c.project.key != c.project.Dir {
		c.review.add("the policies of its conftest steps apply to every instance", c.project.Dir)
	}
	entry.Path = paths[0]
	c.addPolicy(entry)
	return true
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
