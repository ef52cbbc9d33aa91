package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// atlantisConfig is Atlantis's repository-level configuration. Other collects
// the keys without a conversion, so that none is dropped silently.
type atlantisConfig struct {
	Version      int
	Projects     []atlantisProject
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
	return slices.ContainsFunc(a.IgnorePaths, func(glob string) bool { return matchesGlob(glob, dir) })
}

type atlantisProject struct {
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
}

func (d *draft) readAtlantis(s *source) error {
	node, err := d.readYAML(s.file)
	if err != nil {
		return err
	}
	var c atlantisConfig
	if err := node.Decode(&c); err != nil {
		return cannotConvert(s.file, err)
	}
	if c.Version != 2 && c.Version != 3 {
		return cannotConvert(s.file, errors.New("version must be 2 or 3"))
	}

	var dirs []string
	for i, entry := range c.Projects {
		if entry.Dir == "" {
			return cannotConvert(s.file, fmt.Errorf("project %d has no dir", i+1))
		}
		dirs = append(dirs, entry.Dir)
	}
	d.chooseBase(s, dirs)
	d.addAtlantisProjects(s, c)
	if c.Automerge {
		s.autoMerge = "merge"
	}

	d.noteUnusedWorkflows(c.Workflows, s.file)
	for key, value := range c.Other {
		isDefault := (key == "parallel_plan" || key == "parallel_apply") && value == true
		if !isDefault {
			d.unconverted.add(atlantisAdvice(key), s.file+" "+key)
		}
	}
	d.noteMissingServer(s)
	return nil
}

func (d *draft) noteMissingServer(s *source) {
	if d.server.file == "" {
		d.review.add("the Atlantis server's repos.yaml was not read, and may require more; `assize init --diff --atlantis-repos FILE` shows its settings", s.file)
	}
}

// addAtlantisProjects adds the listed projects, and those that Atlantis discovers.
func (d *draft) addAtlantisProjects(s *source, c atlantisConfig) {
	d.noteAutodiscover(c.Autodiscover, s.file)
	c.Autodiscover = cmp.Or(c.Autodiscover, d.server.Autodiscover, new(autodiscover))
	s.branch = d.readServerBranch()

	listed, dependencies := map[string]bool{}, map[*project][]string{}
	for _, entry := range c.Projects {
		for _, entry.Dir = range d.expandAtlantisDir(path.Join(s.base, entry.Dir)) {
			for _, dir := range d.coveredDirs(entry.Dir, d.findWorkflow(s, c, entry.Workflow).stages) {
				p := s.addProject(entry.Name, dir, entry.Workspace)
				p.inTree = dir != entry.Dir
				d.describeAtlantisProject(p, c, entry)
				listed[dir], dependencies[p] = true, entry.DependsOn
			}
		}
	}
	for p, names := range dependencies {
		p.dependsOn = s.findProjects(p, names)
	}

	for _, dir := range d.rootModuleDirs(s.base) {
		if c.Autodiscover.ignoresDir(relativePath(s.base, dir)) || d.optsOut(dir) {
			s.ignored = append(s.ignored, dir)
		} else if !listed[dir] && c.discoversProjects() {
			d.addDiscoveredProjects(s, c, dir)
		}
	}
	d.inheritServerDefaults(s)
}

// inheritServerDefaults gives the server's requirements to the stacks that are not among a file's projects.
func (d *draft) inheritServerDefaults(s *source) {
	var later project
	later.requireCommands(d.server.Requirements)
	s.defaults = later.rule
	if len(s.projects) == 0 {
		d.addProjectNotes(&later, d.server.file)
	}
}

// expandAtlantisDir returns the directories that a glob matches, or else the pattern itself.
func (d *draft) expandAtlantisDir(pattern string) (dirs []string) {
	if strings.ContainsAny(pattern, "*?[") {
		for _, dir := range d.codeDirs() {
			if matchesGlob(pattern, dir) && d.canBeStack(dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	return orList(dirs, []string{pattern})
}

func (d *draft) describeAtlantisProject(p *project, c atlantisConfig, entry atlantisProject) {
	p.group, p.manualPlan, p.version = entry.Group, !isOn(entry.Autoplan.Enabled), entry.Version
	if entry.Distribution == "opentofu" {
		p.tool = "tofu"
	} else if entry.Distribution != "" || entry.Version != "" {
		p.tool = cmp.Or(entry.Distribution, "terraform")
	}

	for _, pattern := range entry.Autoplan.WhenModified {
		if p.Dir != entry.Dir && !strings.HasPrefix(pattern, "!") {
			pattern = path.Join(relativePath(p.Dir, entry.Dir), pattern)
		}
		p.watch = append(p.watch, pattern)
	}

	p.workflow = d.findWorkflow(p.source, c, entry.Workflow)
	p.workflow.variables = atlantisVariables(p.Name, relativePath(p.source.base, entry.Dir), p.Workspace)
	p.workflow.varFile, p.workflow.noPolicyCheck = "env/"+p.Workspace+".tfvars", d.disablesPolicyCheck(entry)
	if d.canBeStack(p.Dir) {
		d.usedWorkflows[[2]string{p.workflow.file, p.workflow.name}] = true
	}
	if _, ok := c.Workflows["default"]; ok && entry.Workflow == "" {
		p.warn("does not name workflows.default of " + p.source.file + ", so it is not converted; Atlantis ignores it too")
	}

	d.describeAtlantisWorkspace(p)
	d.inheritRequirements(p, entry.Requirements)
	d.describeAtlantisBranch(p, entry.Branch)
	d.noteProjectKeys(p, entry)
}

func atlantisVariables(name, dir, workspace string) map[string]string {
	return map[string]string{"WORKSPACE": workspace, "PROJECT_NAME": name, "REPO_REL_DIR": dir}
}

// workspaceSeparator matches what terragrunt-atlantis-config replaces to name a workspace after a directory.
var workspaceSeparator = lazy.Regexp(`[^\w-]+`)

// describeAtlantisWorkspace handles a project whose workspace may have been only a label. Atlantis selects the
// workspace in its built-in plan step, but not for run steps.
func (d *draft) describeAtlantisWorkspace(p *project) {
	steps := p.workflow.stages["plan"].Steps
	selects := slices.ContainsFunc(steps, func(s step) bool {
		return s.kind == "plan" || s.options.Name == "TF_WORKSPACE" || strings.Contains(s.options.Command, "TF_WORKSPACE") || strings.Contains(s.options.Command, " workspace ")
	})

	switch {
	case p.Workspace == "default" || selects:
	case d.isUnit(p.Dir):
		p.labelOnly = true
		isGenerated := p.Workspace == workspaceSeparator().ReplaceAllString(relativePath(p.source.base, p.Dir), "_")
		if len(steps) == 0 && !isGenerated {
			p.doubt("the server's workflow may select the workspace " + p.Workspace)
		}
		p.warn("the Atlantis workspace is not selected, because Terragrunt workflows usually use it only as a lock name")
	case len(steps) > 0:
		p.doubt("no step selects the workspace " + p.Workspace)
		p.warn("no step of its workflow selects its workspace; if its state is in the default one, remove the workspace setting")
	}
}

// disablesPolicyCheck reports whether Atlantis skips the policy_check stage of a project.
func (d *draft) disablesPolicyCheck(entry atlantisProject) bool {
	own, isSet := entry.Other["policy_check"]
	if isSet && (d.server.file == "" || slices.Contains(d.server.AllowedOverrides, "policy_check")) {
		return own == false
	}
	return d.server.noPolicyCheck
}

// addDiscoveredProjects adds a project for each file env/NAME.tfvars in dir, which "atlantis plan -w NAME" would read.
// Without such files, it adds one project for the default workspace.
func (d *draft) addDiscoveredProjects(s *source, c atlantisConfig, dir string) {
	var workspaces []string
	entries, _ := fs.ReadDir(d.root.FS(), path.Join(dir, "env")) // ignore the error, because most directories have no env/
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), ".tfvars"); ok {
			workspaces = append(workspaces, name)
		}
	}

	for _, workspace := range orList(workspaces, []string{""}) {
		p := s.addProject("", dir, workspace)
		p.discovered = true
		d.describeAtlantisProject(p, c, atlantisProject{Dir: dir, Workspace: workspace})
		if workspace != "" && workspace != "default" {
			p.warn("its workspace is inferred from its file in env/; check that it exists")
		}
	}
}
