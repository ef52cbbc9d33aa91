package settings

import "path"

// A PolicySet is the policy set that one assize.yaml gives a stack. Paths are relative to the governing
// file's root, so that those from different files cannot be confused
// (docs/reference/configuration.md#policies).
type PolicySet struct {
	Dir        string   // the file's directory, relative to the governing root: "", or such as "../.."
	Policies   []Policy // the policies that apply to the stack
	Checks     []Check  // the checks that apply to the stack
	Exceptions Text     // an exceptions file for these policies only; may be ""
}

// PolicySet returns the policy set of a file in configDir, for the stack in the directory stack, which
// is relative to configDir. Both are slash-separated.
func (r *Root) PolicySet(configDir, stack string) PolicySet {
	policySet := PolicySet{Dir: configDir, Exceptions: r.Exceptions}
	if r.Exceptions.Value != "" {
		policySet.Exceptions.Value = rebasePath(configDir, r.Exceptions.Value)
	}
	for _, p := range r.Policies {
		if p.Binds(stack) {
			p.Path = rebasePath(configDir, p.Path)
			p.Data, p.Facts = allRebased(configDir, p.Data), allRebased(configDir, p.Facts)
			policySet.Policies = append(policySet.Policies, p)
		}
	}
	for _, c := range r.Checks {
		if c.Binds(stack) {
			c.Name = rebasePath(configDir, c.Name)
			policySet.Checks = append(policySet.Checks, c)
		}
	}
	return policySet
}

// rebasePath makes a path from a settings file in configDir relative to the root of the governing assize.yaml.
// configDir is "" for the governing file itself, whose paths are unchanged.
func rebasePath(configDir, name string) string {
	if configDir == "" || path.IsAbs(name) {
		return name
	}
	return path.Join(configDir, name)
}

func allRebased(configDir string, names []string) (out []string) {
	for _, name := range names {
		out = append(out, rebasePath(configDir, name))
	}
	return out
}
