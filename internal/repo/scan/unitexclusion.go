package scan

import (
	"io/fs"
	"maps"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/settings"
)

// This file follows the exclude blocks of units (docs/reference/terragrunt.md#excluded-units).

// A GuardedUnit is a unit whose configuration may keep it out of terragrunt run --all.
type GuardedUnit struct {
	Env map[string]map[string]string // the environment variables that its settings give it, by instance
}

func (u *unit) isGuarded() bool {
	return u.Exclusion.If != terragrunt.No || u.PreventDestroy != terragrunt.No
}

func (u *unit) guard() GuardedUnit {
	g := GuardedUnit{Env: map[string]map[string]string{}}
	for _, instance := range u.instances() {
		g.Env[instance.settings.Instance] = withInstanceVariables(instance.settings, instance.settings.EnvFor(settings.Plan))
	}
	return g
}

// exclusionReason returns why a unit's own configuration keeps it from being a stack, or "".
func (s *scanner) exclusionReason(u *unit) string {
	switch u.Exclusion.Covers(s.Destroying) {
	case terragrunt.Yes:
		return reasonExclude
	case terragrunt.No:
		return ""
	}
	if _, set := u.settings.Env[terragrunt.FeatureVariable]; set {
		return ""
	}
	env := map[string]string{terragrunt.FeatureVariable: ""}
	maps.Copy(env, FixedEnvironment(u.settings))
	if byDefault, _ := s.loader.Load(u.Dir, env); byDefault.Exclusion.Covers(s.Destroying) == terragrunt.Yes {
		return reasonFeature
	}
	return ""
}

// findFilter returns the excludes or filters file that leaves a unit out, or "". If such a file cannot be evaluated,
// the error is added to the unit's problems.
func (s *scanner) findFilter(u *unit) string {
	if matchesAnyGlob(s.Include, u.Dir) {
		return ""
	}
	file, err := s.loader.FindFilter(u.Dir)
	if err != nil {
		u.problems = append(u.problems, err)
	}
	return file
}

// excludeDependencies leaves out the direct dependencies of excluded units with exclude_dependencies.
func (s *scanner) excludeDependencies(units []*unit) {
	for _, u := range units {
		if u.Exclusion.Dependencies != terragrunt.No {
			s.summary.ExcludesDependencies = true
		}
		if reason := s.summary.LeftOut[u.Dir].Reason; reason != reasonExclude && reason != reasonFeature || u.Exclusion.Dependencies != terragrunt.Yes {
			continue
		}
		for _, dir := range u.DirectUpstreams() {
			if other := s.units[dir]; other != nil && other.isStack {
				other.isStack = false
				s.summary.Guarded[dir] = other.guard()
				s.summary.LeftOut[dir] = LeftOutUnit{Reason: "exclude_dependencies of " + quotePath(u.Dir) + " excludes it", Excluded: true, By: u.Config,
					Files: sortedSet(slices.Concat(other.Files, u.Files)), Upstreams: other.DirectUpstreams()}
			}
		}
	}
}

// excludedUnits returns why Terragrunt's own files exclude a unit, by directory. It is nil if they exclude none.
func (s *scanner) excludedUnits() (reasons map[string]string) {
	for dir, out := range s.summary.LeftOut {
		if !out.Excluded {
			continue
		}
		if reasons == nil {
			reasons = map[string]string{}
		}
		reasons[dir] = out.Reason
	}
	return reasons
}

// HiddenUnits returns the reason for each directory with one of the given Terragrunt files that the scan does not enter.
func (r Rules) HiddenUnits(files []string) map[string]string {
	reasons := map[string]string{}
	for _, name := range files {
		if IsTerragrunt(name) && !terragrunt.IsGenerated(name) && r.skipReason(path.Dir(name)) == reasonHidden {
			reasons[path.Dir(name)] = reasonHidden
		}
	}
	return reasons
}

// LeftOutUnitsIn returns the units in files that are not stacks, by directory.
func LeftOutUnitsIn(files fs.FS, o Options) (map[string]LeftOutUnit, error) {
	s, err := newScanner(files, o, nil)
	if err != nil {
		return nil, err
	}
	s.loadUnits(nil)
	return s.summary.LeftOut, nil
}
