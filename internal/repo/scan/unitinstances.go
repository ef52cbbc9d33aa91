package scan

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// This file gives a unit a stack for each instance (docs/reference/terragrunt.md#instances).

// loadUnit returns the first instance that its configuration does not exclude, or nil if dir has no unit.
func (s *scanner) loadUnit(dir string) *unit {
	all, own := []settings.Effective{{Path: dir}}, stackBuild{}
	if s.Instances != nil {
		if found, _, err := s.Instances(dir); err != nil {
			own.addProblem(dir, err)
		} else if len(found) > 0 {
			all = found
		}
	}

	var kept, excluded []*unit
	for _, e := range all {
		u := &unit{settings: e}
		if u.Unit, u.problems = s.loader.Load(dir, FixedEnvironment(e)); u.Unit == nil {
			return nil
		}
		u.problems = append(u.problems, own.problems...)
		if u.Generated != nil { // Terragrunt generates all units of a stack file or none, so its errors apply to each unit
			u.problems = append(u.problems, s.stackFault[path.Dir(u.Generated.StackFile)]...)
		}

		if len(all) > 1 && len(u.problems) == 0 && s.exclusionReason(u) != "" {
			excluded = append(excluded, u)
		} else {
			kept = append(kept, u)
		}
	}
	if len(kept) == 0 {
		return excluded[0]
	}

	first := kept[0]
	first.others = kept[1:]
	for _, u := range excluded {
		first.excludedInstances = append(first.excludedInstances, u.settings.Instance)
	}
	return first
}

func (u *unit) instances() []*unit { return append([]*unit{u}, u.others...) }

// withInstanceVariables adds to env the environment variables that Assize sets for an instance.
func withInstanceVariables(e settings.Effective, env map[string]string) map[string]string {
	if e.Instance != "" {
		env["ASSIZE_INSTANCE"] = e.Instance
	}
	if e.Workspace != "" {
		env[stack.WorkspaceVariable] = e.Workspace
	}
	return env
}

// chooseInstances returns the keys of the upstream's instances that u depends on. Terragrunt evaluates an upstream in
// the environment of u, so that environment must select the state of the upstream's instance with the same name.
func (u *unit) chooseInstances(d terragrunt.Dependency, upstream *unit, b *stackBuild) (keys []string) {
	all, own := upstream.instances(), u.settings.Instance
	i := slices.IndexFunc(all, func(other *unit) bool { return other.settings.Instance == own })
	refuse := func(reason, hint string) {
		b.problems = append(b.problems, terragrunt.Problem(d.At, fmt.Sprintf("%s depends on %s, %s", stack.Key{Path: u.Dir, Instance: own}, quotePath(upstream.Dir), reason), hint))
	}

	switch {
	case i < 0 && slices.Contains(upstream.excludedInstances, own):
		return nil
	case i < 0 && d.SkipOutputs == terragrunt.Yes:
		for _, other := range all {
			keys = append(keys, upstream.Dir+":"+other.settings.Instance)
		}
		return keys
	case i < 0:
		refuse("which has instances, but none of the same name", "give both units the same instances in their .assize.yaml")
	case d.SkipOutputs != terragrunt.Yes:
		if setting := findDifference(u.settings, all[i].settings, all); setting != "" {
			refuse("but Terragrunt would read its outputs without its "+setting, "select the state with env or workspace, and give both instances the same values")
		}
	}
	return []string{upstream.Dir}
}

// findDifference names a setting that distinguishes the upstream instance from the other instances of its unit, and
// that the reading unit does not share. It returns "" if there is no such setting.
func findDifference(reader, upstream settings.Effective, instances []*unit) string {
	if reader.Workspace != upstream.Workspace {
		return "workspace"
	}
	has, wants := FixedEnvironment(reader), FixedEnvironment(upstream)
	for _, other := range instances {
		if !slices.Equal(other.settings.BackendConfig, upstream.BackendConfig) {
			return "backend_config"
		}
		others := FixedEnvironment(other.settings)
		for _, name := range slices.Sorted(maps.Keys(wants)) {
			_, set := has[name]
			if wants[name] != others[name] && wants[name] != has[name] && (set || !strings.HasPrefix(name, "TF_VAR_")) {
				return "value of " + name
			}
		}
	}
	return ""
}
