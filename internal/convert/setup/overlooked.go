package setup

import (
	"path"
	"slices"
	"strings"
)

// policyFolders are the usual places of policies.
var policyFolders = []string{"policy", "policies"}

// findUnusedPolicies returns the usual folders that hold policy files, and that no proposed policy or check uses.
func (d *draft) findUnusedPolicies() (unused []string) {
	for _, folder := range policyFolders {
		isInside := func(name string) bool { return strings.HasPrefix(path.Clean(name)+"/", folder+"/") }
		isPolicy := func(name string) bool {
			return isInside(name) && slices.Contains([]string{".rego", ".cue", ".yaml", ".yml"}, path.Ext(name))
		}
		isUsed := slices.ContainsFunc(d.policies, func(p policyEntry) bool { return isInside(p.Path) }) ||
			slices.ContainsFunc(d.checks, func(c checkEntry) bool { return strings.Contains(c.Command, "conftest") })
		if slices.ContainsFunc(d.files, isPolicy) && !isUsed {
			unused = append(unused, folder)
		}
	}
	return unused
}
