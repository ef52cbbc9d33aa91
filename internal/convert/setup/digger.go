package setup

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// diggerConfig holds the keys of digger.yml that are converted.
type diggerConfig struct {
	Projects  []diggerProject
	Workflows map[string]diggerWorkflow
	Generate  struct {
		diggerSelection `yaml:",inline"`
		Blocks          []diggerBlock
	} `yaml:"generate_projects"`

	AutoMerge       bool                  `yaml:"auto_merge"`
	MergeStrategy   string                `yaml:"auto_merge_strategy"`
	ApplyAfterMerge bool                  `yaml:"apply_after_merge"`
	NoApplyComment  bool                  `yaml:"disable_digger_apply_comment"`
	RespectLayers   bool                  `yaml:"respect_layers"`
	Nested          *bool                 `yaml:"traverse_to_nested_projects"`
	Dependencies    struct{ Mode string } `yaml:"dependency_configuration"`
}

// diggerOptions are the keys that projects and blocks share.
type diggerOptions struct {
	Workspace, Workflow string
	OpenTofu            bool
	IncludePatterns     []string `yaml:"include_patterns"`
	ExcludePatterns     []string `yaml:"exclude_patterns"`
}

type diggerProject struct {
	diggerOptions      `yaml:",inline"`
	Name, Dir, Branch  string
	Terragrunt, Pulumi bool
	Layer              int
	DependsOn          []string `yaml:"depends_on"`
	Requirements       []string `yaml:"apply_requirements"`
}

type diggerSelection struct {
	Include, Exclude string
	Terragrunt       bool
	Parsing          *struct {
		Workflow     string   `yaml:"defaultWorkflow"`
		Requirements []string `yaml:"defaultApplyRequirements"`
	} `yaml:"terragrunt_parsing"`
}

type diggerBlock struct {
	diggerOptions   `yaml:",inline"`
	diggerSelection `yaml:",inline"`
	RootDir         string `yaml:"root_dir"`
}

var diggerAdvice = map[string]string{
	"aws_role_to_assume": credentialsAdvice,
	"aws_cognito_oidc":   credentialsAdvice,
	"alias":              "list it under aliases",
	"drift_detection":    "drift.schedule checks all stacks",
	"filter_regex":       "mark the values as sensitive, or set plan_output: summary",
	"pr_locks":           "stacks are always locked from the apply to the merge",
}

func (d *draft) readDigger(s *source) error {
	var c diggerConfig
	if err := d.decodeSource(s, &c, diggerAdvice); err != nil {
		return err
	}
	if c.AutoMerge {
		s.autoMerge = cmp.Or(c.MergeStrategy, "squash")
	}
	d.review.add("Digger's access policies and its CI job's environment, variables and reviewers are not in this file; compare them with the table of projects", s.file)

	blocks := c.listBlocks()
	var patterns []string
	for _, entry := range c.Projects {
		patterns = append(patterns, entry.Dir)
	}
	for _, block := range blocks {
		patterns = append(patterns, cmp.Or(block.RootDir, block.Include))
	}
	d.chooseBase(s, patterns)
	for _, block := range blocks {
		c.Projects = append(c.Projects, d.generateDiggerProjects(s, c, block)...)
	}

	dependencies := map[*project][]string{}
	for _, entry := range c.Projects {
		stages := c.Workflows[cmp.Or(entry.Workflow, "default")].buildStages()
		for _, dir := range d.coveredDirs(path.Join(s.base, entry.Dir), stages) {
			p := s.addProject(entry.Name, dir, entry.Workspace)
			p.inTree = dir != path.Join(s.base, entry.Dir)
			c.describeProject(p, entry)
			dependencies[p] = entry.DependsOn
		}
	}
	for p, names := range dependencies {
		if c.Dependencies.Mode == "soft" {
			p.after = s.findProjects(p, names)
		} else {
			p.dependsOn = s.findProjects(p, names)
		}
	}

	for name := range c.Workflows {
		if !slices.ContainsFunc(s.projects, func(p *project) bool { return p.workflow.name == name && d.canBeStack(p.Dir) }) {
			d.unconverted.add(unusedWorkflow, s.file+" workflows."+name)
		}
	}
	return nil
}

// listBlocks returns the blocks of Digger's generate_projects section. The first block stands for the section's
// top-level keys.
func (c diggerConfig) listBlocks() []diggerBlock {
	return append([]diggerBlock{{diggerSelection: c.Generate.diggerSelection}}, c.Generate.Blocks...)
}

// generateDiggerProjects returns the projects of one block of generate_projects.
func (d *draft) generateDiggerProjects(s *source, c diggerConfig, b diggerBlock) (entries []diggerProject) {
	entry := diggerProject{diggerOptions: b.diggerOptions, Terragrunt: b.Terragrunt || b.Parsing != nil}
	if b.Parsing != nil {
		entry.Workflow, entry.Requirements = cmp.Or(b.Workflow, b.Parsing.Workflow), b.Parsing.Requirements
	}
	matches := func(glob string) bool { return glob != "" && matchesGlob(path.Join(".", glob), entry.Dir) }

	for _, dir := range d.rootModuleDirs(s.base) {
		entry.Dir = relativePath(s.base, dir)
		entry.Name = strings.ReplaceAll(entry.Dir, "/", "_")
		isNested := slices.ContainsFunc(ancestorDirs(dir)[1:], func(above string) bool { return d.sources[above] != nil })
		switch {
		case entry.Terragrunt != d.isUnit(dir):
		case d.optsOut(dir):
			s.ignored = append(s.ignored, dir)
		case entry.Terragrunt:
			// By default, Digger ignores a parent Terragrunt configuration.
			if isWithin(path.Join(s.base, b.RootDir), dir) && !d.isParentUnit(dir) {
				entries = append(entries, entry)
			}
		case matches(b.Exclude):
			s.ignored = append(s.ignored, dir)
		case matches(b.Include) && (isOn(c.Nested) || !isNested):
			entries = append(entries, entry)
		}
	}

	if len(entries) == 0 && (entry.Terragrunt || b.Include != "") {
		d.unconverted.add("matches no directory", strings.TrimSpace(s.file+" generate_projects "+cmp.Or(b.RootDir, b.Include)))
	}
	return entries
}

func (c diggerConfig) describeProject(p *project, entry diggerProject) {
	p.branch, p.unsupported = entry.Branch, entry.Pulumi
	p.labelOnly = entry.Terragrunt // Digger selects no workspace for Terragrunt
	if entry.OpenTofu {
		p.tool = "tofu"
	} else if !entry.Terragrunt {
		p.tool = "terraform"
	}

	if c.RespectLayers {
		p.group = entry.Layer
	} else if entry.Layer != 0 {
		p.skip("its layer orders nothing without respect_layers; to order it, set after")
	}

	for _, pattern := range entry.IncludePatterns {
		if strings.HasPrefix(pattern, ".") {
			pattern = path.Join(entry.Dir, pattern)
		}
		p.addWatch(pattern)
	}
	for _, pattern := range entry.ExcludePatterns {
		p.addWatch("!" + pattern)
	}

	name := cmp.Or(entry.Workflow, "default")
	w, defined := c.Workflows[name]
	p.workflow = workflow{name: name, missing: !defined && name != "default", variables: map[string]string{"PROJECT_NAME": p.Name}}
	if defined {
		p.workflow.file, p.workflow.stages = p.source.file, w.buildStages()
	}
	w.describeEvents(p)

	p.rule = p.source.defaults
	p.requireNamed(entry.Requirements)
	if w.Events.SkipMergeCheck {
		p.warn(nowMergeable)
	}
	p.rule.afterMerge = c.ApplyAfterMerge || c.NoApplyComment
}
