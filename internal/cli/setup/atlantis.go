package setup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
)

// atlantisConfig is Atlantis's repository-level configuration. Other collects
// the keys without a conversion, so that none is dropped silently.
type atlantisConfig struct {
	Version      int
	Projects     []project
	Workflows    map[string]map[string]stage
	Automerge    bool
	Autodiscover *autodiscover
	Other        map[string]any `yaml:",inline"`
}

type autodiscover struct {
	Mode        string
	IgnorePaths []string       `yaml:"ignore_paths"`
	Other       map[string]any `yaml:",inline"`
}

// discoversProjects reports whether Atlantis also plans directories that are not listed as projects.
func (c atlantisConfig) discoversProjects() bool {
	return c.Autodiscover.Mode == "enabled" || c.Autodiscover.Mode != "disabled" && len(c.Projects) == 0
}

func (a *autodiscover) ignoresDir(dir string) bool {
	return slices.ContainsFunc(a.IgnorePaths, func(glob string) bool { ok, _ := doublestar.Match(glob, dir); return ok })
}

// A project is one state: a directory, a workspace and a workflow.
type project struct {
	Name, Dir, Workspace, Workflow, Branch string

	Version      string              `yaml:"terraform_version"`
	Distribution string              `yaml:"terraform_distribution"`
	DependsOn    []string            `yaml:"depends_on"`
	Group        int                 `yaml:"execution_order_group"`
	Requirements commandRequirements `yaml:",inline"`
	Autoplan     struct {
		Enabled      *bool
		WhenModified []string       `yaml:"when_modified"`
		Other        map[string]any `yaml:",inline"`
	}
	Other map[string]any `yaml:",inline"`

	key      string // of the stack that it becomes
	settings *layer
	listed   bool // in atlantis.yaml, and not discovered

	commandTool string   // that its run steps call
	planInputs  []string // the -var, -var-file and -backend-config arguments of its plan stage

	planFiles  []string          // in which its steps save the plan's JSON
	lateEnv    map[string]string // set after the plan, and so only for scanners
	tflintInit string            // the command that installs plugins, as a prefix
	context    stepContext
}

// readAtlantis returns the repository's atlantis.yaml, or an empty configuration.
func (d *draft) readAtlantis() (c atlantisConfig, _ error) {
	if !d.exists(repo.AtlantisFile) {
		return c, nil
	}
	node, err := d.readYAML(repo.AtlantisFile)
	if err != nil {
		return c, err
	}
	if err := node.Decode(&c); err != nil {
		return c, cannotConvert(repo.AtlantisFile, err)
	}
	if c.Version != 2 && c.Version != 3 {
		return c, cannotConvert(repo.AtlantisFile, errors.New("version must be 2 or 3"))
	}
	d.converted = append(d.converted, repo.AtlantisFile)
	return c, nil
}

// convertAtlantis replaces the inferred settings of every project directory.
func (d *draft) convertAtlantis() error {
	c, err := d.readAtlantis()
	if err != nil {
		return err
	}
	if err := d.readAtlantisServer(); err != nil {
		return err
	}
	d.noteAutodiscover(c.Autodiscover)
	if c.Autodiscover == nil {
		c.Autodiscover = cmp.Or(d.server.Autodiscover, new(autodiscover))
	}
	for key := range c.Other {
		d.unconverted.add(atlantisAdvice(key), repo.AtlantisFile+" "+key)
	}
	byDir, err := d.projectsByDirectory(c.Projects)
	if err != nil {
		return err
	}
	d.excludeUnusedModules(byDir)
	if usesAtlantis := d.server.file != "" || c.Version != 0; usesAtlantis && c.discoversProjects() {
		for _, dir := range d.allStackDirs() {
			if byDir[dir] == nil && !c.Autodiscover.ignoresDir(dir) && (d.sources[dir] != nil || d.isUnit(dir)) {
				byDir[dir] = []*project{{Dir: dir, Workspace: "default"}}
			}
		}
	}
	d.projects = byDir
	var all []*project
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		if d.isUnit(dir) {
			d.convertUnit(dir, byDir[dir], c.Workflows)
		} else {
			d.convertDirectory(dir, byDir[dir], c.Workflows)
		}
		all = append(all, byDir[dir]...)
	}
	d.noteUnusedWorkflows(c.Workflows, repo.AtlantisFile)
	d.noteUnusedWorkflows(d.server.workflows, d.server.file)
	d.convertInstanceCalls()
	d.narrowInstanceChecks(byDir)
	d.coverNewStacks(all)
	d.widenScanners(len(byDir))
	d.convertOrder(all)
	d.keepProjectNames(all)
	d.hoistUnitTool()
	for _, dir := range d.allStackDirs() {
		switch {
		case byDir[dir] != nil:
		case c.Autodiscover.ignoresDir(dir):
			d.exclude = append(d.exclude, escapeGlob(dir))
		case !c.discoversProjects():
			d.review.add("a stack, although not an Atlantis project; add it to stacks.exclude to leave it alone", dir)
		}
	}
	err = d.convertPullRequestSettings(c.Automerge, all)
	d.noteUnwrittenSettings(all)
	return err
}

// projectsByDirectory expands globs in dir and drops projects that cannot be stacks.
func (d *draft) projectsByDirectory(projects []project) (map[string][]*project, error) {
	byDir := map[string][]*project{}
	for i, p := range projects {
		if p.Dir == "" {
			return nil, cannotConvert(repo.AtlantisFile, fmt.Errorf("project %d has no dir", i+1))
		}
		pattern := path.Join(".", p.Dir)
		dirs := []string{pattern}
		if strings.ContainsAny(pattern, "*?[") {
			dirs = slices.AppendSeq(slices.Collect(maps.Keys(d.sources)), maps.Keys(d.units))
			dirs = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(dirs))), func(dir string) bool { ok, _ := doublestar.Match(pattern, dir); return !ok })
		}
		dirs = slices.DeleteFunc(dirs, func(dir string) bool { return !d.isUnit(dir) && (d.sources[dir] == nil || d.hasUnitFile(dir)) })
		if len(dirs) == 0 {
			d.unconverted.add("the Atlantis project is not a Terragrunt unit or a directory of OpenTofu or Terraform configuration", p.Dir)
		}
		for _, dir := range dirs {
			copied := p
			copied.listed = true
			copied.Dir, copied.Workspace = dir, cmp.Or(p.Workspace, "default")
			byDir[dir] = append(byDir[dir], &copied)
		}
	}
	return byDir, nil
}

// projectInstances names the projects of one directory by workspace where that
// tells them apart, and otherwise by project name.
func projectInstances(projects []*project) []string {
	count := map[string]int{}
	for _, p := range projects {
		count[p.Workspace]++
	}
	if len(projects) == 1 && count["default"] == 1 {
		return []string{""}
	}
	var names []string
	for _, p := range projects {
		name := p.Workspace
		if p.Name != "" && (count[name] > 1 || name == "default") {
			name = trimName(p.Name, path.Base(p.Dir))
		}
		names = append(names, name)
	}
	return instanceNames(names)
}

func (d *draft) convertDirectory(dir string, projects []*project, workflows map[string]map[string]stage) {
	inferred, layout := d.directories[dir], d.readLayout(dir)
	if inferred == nil {
		d.include, inferred = append(d.include, dir), new(directoryFile)
	}
	if d.copied[dir] != nil {
		d.unconverted.add("its .stackorder.yaml takes precedence over the Atlantis project", dir)
	}
	f := &directoryFile{source: repo.AtlantisFile}
	d.directories[dir] = f
	for i, instance := range projectInstances(projects) {
		p := projects[i]
		p.key, p.settings = strings.TrimSuffix(dir+":"+instance, ":"), f.instanceLayer(instance)
		if p.Workspace != "default" {
			p.settings.selectWorkspace(layout.Backend, p.Workspace)
		}
		stages, file := d.findWorkflow(p, workflows)
		d.findCommandTool(p, stages)
		tool, version := p.pinnedTool()
		if i == 0 {
			f.Tool, f.ToolVersion = tool, version
		} else if cmp.Or(tool, "terraform") == cmp.Or(f.Tool, "terraform") && version == f.ToolVersion {
			f.Tool = cmp.Or(f.Tool, tool)
		} else {
			d.unconverted.add("a directory has one tool and version; those of its first Atlantis project are used", p.key)
		}
		if file != "" {
			d.convertWorkflow(p, stages, file)
			d.noteUnselectedWorkspace(p, stages["plan"])
		} else if p.Workflow != "" && p.Workflow != "default" || len(missingSettings(layout, nil)) > 0 {
			guess := cmp.Or(inferred.Instances[instance], &inferred.Shared)
			p.settings.BackendConfig, p.settings.VarFiles = slices.Clone(guess.BackendConfig), slices.Clone(guess.VarFiles)
			d.unconverted.add("its workflow is defined on the Atlantis server; check backend_config and var_files, which are inferred from the layout", p.key)
		}
		if _, custom := stages["plan"]; !custom {
			d.addWorkspaceVarFile(p)
		}
		d.noteProjectKeys(p)
		d.convertAutoplan(p)
		if slices.ContainsFunc(projects[:i], func(other *project) bool {
			return other.Workspace == p.Workspace && slices.Equal(other.settings.BackendConfig, p.settings.BackendConfig)
		}) {
			d.review.add("has the workspace and backend_config of another instance; give it its own state before applying", p.key)
		}
	}
}

// pinnedTool returns the tool and version that the project pins. Atlantis runs
// Terraform unless told otherwise.
func (p *project) pinnedTool() (name, version string) {
	switch {
	case p.Distribution == "opentofu":
		name = "tofu"
	case p.Distribution != "" || p.Version != "":
		name = cmp.Or(p.Distribution, "terraform")
	}
	if p.commandTool != "" && p.commandTool != name {
		return p.commandTool, ""
	}
	return name, strings.TrimPrefix(p.Version, "v")
}

// keepProjectNames gives an alias to each stack that -p would not find by its key.
func (d *draft) keepProjectNames(projects []*project) {
	keys := d.allStackDirs()
	for _, p := range projects {
		keys = append(slices.DeleteFunc(keys, func(key string) bool { return key == p.Dir || key == p.key }), p.key)
	}
	for _, p := range projects {
		if p.Name == "" {
			continue
		}
		if key, _ := (rollout.Project{Name: p.Name}).Key(keys); key == p.key {
			continue
		}
		if d.directories[p.Dir] == nil || d.copied[p.Dir] != nil { // no settings are written for it
			d.review.add("-p does not find this Atlantis project; in comments, name the stack by its key", p.Name+" is "+p.key)
			continue
		}
		p.settings.Aliases = append(p.settings.Aliases, literal(p.Name))
	}
}

// maxGroupSize bounds the depends_on entries that one execution_order_group adds to a stack.
const maxGroupSize = 50

// convertOrder turns depends_on and execution_order_group into dependencies.
func (d *draft) convertOrder(projects []*project) {
	byName, byGroup := map[string][]literal{}, map[int][]literal{}
	for _, p := range projects {
		byName[p.Name] = append(byName[p.Name], literal(p.key))
		byGroup[p.Group] = append(byGroup[p.Group], literal(p.key))
	}
	groups := slices.Sorted(maps.Keys(byGroup))
	// A generated atlantis.yaml derives the groups from the dependency blocks, which say more.
	unexplained := func(p *project) bool {
		i := slices.Index(groups, p.Group)
		return i > 0 && !slices.ContainsFunc(byGroup[groups[i-1]], func(key literal) bool { return d.unitDependsOn(p, key) })
	}
	if !slices.ContainsFunc(projects, unexplained) {
		groups = nil
	}
	for _, p := range projects {
		var keys []literal
		for _, name := range p.DependsOn {
			if byName[name] == nil {
				d.unconverted.add(fmt.Sprintf("depends on %q, which is not a converted Atlantis project", name), p.key)
			}
			keys = append(keys, byName[name]...)
		}
		keys = slices.DeleteFunc(keys, func(key literal) bool { return d.unitDependsOn(p, key) })
		if i := slices.Index(groups, p.Group); i > 0 && len(byGroup[groups[i-1]]) > maxGroupSize {
			d.unconverted.add(fmt.Sprintf("the previous execution_order_group has more than %d projects; list the real dependencies in depends_on", maxGroupSize), p.key)
		} else if i > 0 {
			keys = append(keys, byGroup[groups[i-1]]...)
			d.review.add("depends on the whole previous execution_order_group, so it is also planned when that changes; trim depends_on to the real dependencies", p.key)
		}
		p.settings.DependsOn = slices.Compact(slices.Sorted(slices.Values(keys)))
	}
}
