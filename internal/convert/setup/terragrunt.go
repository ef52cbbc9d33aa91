package setup

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// terragruntKeys is the section terragrunt of assize.yaml.
type terragruntKeys struct {
	Enabled bool   `yaml:"enabled"`
	Version string `yaml:"version,omitempty"`
}

// addUnits enables Terragrunt support if the repository scan found units. It removes the units from found, so that only
// plain stacks remain.
func (d *draft) addUnits(found *scan.Result) {
	d.units, d.binaries = map[string]stack.Stack{}, found.Units.Binaries
	for _, s := range found.Stacks {
		if s.Unit != "" {
			d.units[s.Key.Path] = s
		}
	}
	for _, dir := range found.Broken {
		if d.hasUnitFile(dir) && !slices.ContainsFunc(strings.Split(dir, "/"), isSampleDir) {
			d.units[dir] = stack.Stack{}
			d.review.add("cannot be read; `assize stacks` shows why. Fix it or add it to stacks.exclude", dir)
		}
	}
	found.Stacks = slices.DeleteFunc(found.Stacks, func(s stack.Stack) bool { return s.Unit != "" })
	found.Broken = slices.DeleteFunc(found.Broken, d.isUnit)
	for dir, out := range found.Units.LeftOut {
		d.leftOut.add("is a Terragrunt unit, but "+out.Reason, dir)
	}
	if len(d.units) == 0 && len(found.Units.Modules) == 0 {
		return
	}
	d.terragrunt = terragruntKeys{Enabled: true, Version: d.terragruntVersion()}
	d.noteOldTerragrunt()
	d.review.add("makes Terragrunt units stacks, which Assize plans and applies; turn off any other pipeline that applies them", "terragrunt.enabled")
}

// allStackDirs returns the directories of the plain stacks, then those of the units.
func (d *draft) allStackDirs() []string {
	return slices.Concat(d.stackDirs, slices.Sorted(maps.Keys(d.units)))
}

func (d *draft) isUnit(dir string) bool {
	_, ok := d.units[dir]
	return ok
}

func (d *draft) hasUnitFile(dir string) bool {
	names := []string{terragrunt.ConfigName, terragrunt.JSONConfigName, terragrunt.StackName}
	return terragrunt.IsGenerated(dir) || slices.ContainsFunc(names, func(name string) bool { return d.exists(path.Join(dir, name)) })
}

// excludeUnusedModules leaves out the directories with an empty backend block that nothing
// fills. In a Terragrunt repository they are modules that units use by a Git address, or not at all.
func (d *draft) excludeUnusedModules() {
	projects := d.allProjects()
	for _, dir := range slices.Clone(d.stackDirs) {
		layout, f := d.readLayout(dir), d.directories[dir]
		unfilled := len(layout.BackendSettings) == 0 && len(missingSettings(layout, nil)) > 0 && len(f.Shared.BackendConfig) == 0 && len(f.Instances) == 0
		if d.terragrunt.Enabled && unfilled && !slices.ContainsFunc(projects, func(p *project) bool { return p.Dir == dir && !p.discovered }) {
			d.exclude = append(d.exclude, settings.QuoteGlob(dir))
			d.stackDirs = slices.DeleteFunc(d.stackDirs, func(other string) bool { return other == dir })
			d.review.add("excluded, because its backend block is empty and it looks like a module for Terragrunt units", dir)
		}
	}
}

// unitTool returns the tool that a unit's terraform_binary names, or "".
func (d *draft) unitTool(dir string) string {
	name := strings.TrimSuffix(path.Base(d.binaries[dir]), ".exe")
	if name == "tofu" || name == "terraform" {
		return name
	}
	return ""
}

var (
	runsAllUnits = lazy.Regexp(`terragrunt\b.*(\w-all|--all)\b`)
	excludedDir  = lazy.Regexp(`--(?:terragrunt|queue)-exclude-dir[= ]+["']?([^\s"']+)`)
	skipLocal    = lazy.Regexp(`(?m)^\s*(locals\s*\{\s*)?atlantis_skip\s*=\s*true\s*($|[#/}])`)
)

// coveredDirs returns the units that a project over a tree of them runs, or else its own directory.
func (d *draft) coveredDirs(dir string, stages map[string]stage) (dirs []string) {
	var script string
	plansOneUnit := false
	for _, s := range stages["plan"].Steps {
		script += joinLines(s.options.Command) + "\n"
		plansOneUnit = plansOneUnit || s.kind == "run" && s.toolVerb() == "plan"
	}
	if !runsAllUnits().MatchString(script) && (plansOneUnit || d.canBeStack(dir)) {
		return []string{dir}
	}

	// Honour the apply stage's exclusions too: a unit that used to be only planned must not be applied after the
	// migration.
	for _, s := range stages["apply"].Steps {
		script += joinLines(s.options.Command) + "\n"
	}
	exclusions := excludedDir().FindAllStringSubmatch(script, -1)
	for unit := range d.units {
		excludesUnit := func(m []string) bool { return matchesGlob(path.Join(settings.QuoteGlob(dir), m[1]), unit) }
		if isWithin(dir, unit) && !slices.ContainsFunc(exclusions, excludesUnit) {
			dirs = append(dirs, unit)
		}
	}
	slices.Sort(dirs)
	return orList(dirs, []string{dir})
}

// losesExclusion reports whether a script excludes Terragrunt units in a way that the conversion ([draft.coveredDirs])
// cannot reproduce.
func (p *project) losesExclusion(script string) bool {
	return slices.ContainsFunc(excludedDir().FindAllStringSubmatch(joinLines(script), -1), func(m []string) bool {
		isComputed := strings.ContainsAny(m[1], "$`")
		// Terrateam chooses the directories first and their workflow afterwards, so its exclusions are always lost.
		return isComputed || path.IsAbs(m[1]) || p.source.product == terrateam
	})
}

// optsOut reports whether a unit tells the generators of projects to leave it out.
func (d *draft) optsOut(dir string) bool {
	data, _ := d.readFile(path.Join(dir, terragrunt.ConfigName)) // a directory that is not a unit has no such file
	return skipLocal().Match(data)
}

// unitDependsOn reports whether a project is a unit with a dependency block for another.
func (d *draft) unitDependsOn(p, other *project) bool {
	return slices.Contains(d.units[p.Dir].DependsOn, other.Dir)
}

// scanCovers reports whether the scan already follows the files of a when_modified pattern:
// Terragrunt and module code, and the files that some unit reads.
func (d *draft) scanCovers(dir, pattern string) bool {
	name := path.Join(dir, pattern)
	inUnit := d.isUnit(path.Dir(name)) && codePattern().MatchString(pattern)
	return unitCode().MatchString(pattern) || inUnit || d.isUnitInput(name) ||
		slices.ContainsFunc(d.units[dir].WatchGlobs, func(glob string) bool { return doublestar.MatchUnvalidated(glob, name) })
}

// isParentUnit reports whether a Terragrunt unit below dir reads the terragrunt.hcl in dir.
func (d *draft) isParentUnit(dir string) bool {
	for other, s := range d.units {
		if other != dir && isWithin(dir, other) && slices.Contains(slices.Concat(s.Inputs, s.WatchPaths), path.Join(dir, terragrunt.ConfigName)) {
			return true
		}
	}
	return false
}

// isUnitInput reports whether some unit reads a file.
func (d *draft) isUnitInput(name string) bool {
	if d.unitInputs == nil {
		d.unitInputs = map[string]bool{}
		for s := range maps.Values(d.units) {
			for _, name := range slices.Concat(s.Inputs, s.WatchPaths) {
				d.unitInputs[name] = true
			}
		}
	}
	return d.unitInputs[name]
}

var (
	unitCode = lazy.Regexp(`^[^!]*(\.hcl(\.json)?|\*\.(tf|tofu)\*?)$`)
	// unitCommand matches a call of Terragrunt for one unit that needs no shell, apart from
	// the redirection of show.
	unitCommand = lazy.Regexp(`^(?:TF_IN_AUTOMATION=\w+ +)?terragrunt +(?:run +(?:-- +)?)?(init|plan|apply|show)((?: +(?:[-\w=./:${}]|"[-\w=./:${}]*")+)*)(?: *> *"?\$\{?SHOWFILE\}?"?)?$`)
	// unitOption matches the options of Terragrunt that Assize sets itself.
	unitOption = lazy.Regexp(`^--(terragrunt-)?(non-interactive|no-color|(tf-)?forward-(tf-)?stdout|log-disable)$`)
)

// convertUnitStep converts a step that only a unit has, and reports whether it was one.
func (c stepConverter) convertUnitStep(s step) bool {
	switch {
	case s.kind == "env" && slices.Contains([]string{"TG_TF_PATH", "TERRAGRUNT_TFPATH"}, s.options.Name):
		c.project.tool = cmp.Or(c.project.tool, toolName().FindString(cmp.Or(s.options.Value, s.options.Command)))
	case s.kind == "env" && slices.Contains([]string{"TF_IN_AUTOMATION", "TG_NON_INTERACTIVE", "TERRAGRUNT_NON_INTERACTIVE"}, s.options.Name):
	case s.kind == "run" && unitCommand().MatchString(strings.TrimSpace(s.options.Command)):
		m := unitCommand().FindStringSubmatch(strings.TrimSpace(s.options.Command))
		if m[1] != "show" {
			c.convertArguments(strings.Fields(strings.ReplaceAll(m[2], `"`, "")))
		}
	case s.kind == "run" && strings.HasPrefix(strings.TrimSpace(s.options.Command), "terragrunt "):
		c.doubtState(s)
		c.skipScript(s.options.Command, fmt.Sprintf("Assize runs Terragrunt itself, one unit at a time; move what this %s step adds to env or a hook", c.mode))
	default:
		return false
	}
	return true
}

var toolName = lazy.Regexp(`\b(terraform|tofu)`)
