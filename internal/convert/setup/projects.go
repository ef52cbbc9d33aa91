package setup

import (
	"cmp"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/settings"
)

// convertProjects replaces the inferred settings of every directory that has a project.
func (d *draft) convertProjects() error {
	d.excludeUnusedModules()
	d.projects = map[string][]*project{}
	for _, p := range d.allProjects() {
		switch {
		case p.unsupported:
			p.skip("its engine is not OpenTofu, Terraform or Terragrunt, so it is not a stack")
			p.source.ignored = append(p.source.ignored, p.Dir)
		case !d.canBeStack(p.Dir):
			p.skip("the " + p.source.product + " project is not a Terragrunt unit or a directory of OpenTofu or Terraform configuration")
		case d.mayBeModule(p):
			p.skip(p.source.product + " discovers it, but it has no backend of its own, so its steps and rules are not converted; if it is deployed, give it one and run `assize init --diff`")
		default:
			d.projects[p.Dir] = append(d.projects[p.Dir], p)
		}
	}

	d.excludeLockedModules()

	var all []*project
	for _, dir := range slices.Sorted(maps.Keys(d.projects)) {
		d.convertDirectory(dir, d.projects[dir])
		all = append(all, d.projects[dir]...)
	}

	d.convertInstanceCalls()
	d.narrowInstanceChecks(d.projects)
	d.coverNewStacks(all)
	d.widenScanners(len(d.projects))
	d.convertOrder(all)
	d.keepProjectNames(all)
	d.hoistTool()
	d.accountForOtherStacks(appliesOnMerge(all))
	err := d.convertPullRequestSettings(all)

	d.noteUnwrittenSettings(all)
	for _, p := range d.allProjects() {
		d.addProjectNotes(p, cmp.Or(p.key, p.Dir))
	}
	return err
}

// allProjects returns the projects of all configuration files, including the projects that are not converted to a
// stack.
func (d *draft) allProjects() (all []*project) {
	for _, s := range d.projectFiles {
		all = append(all, s.projects...)
	}
	return all
}

// mayBeModule reports whether a directory shows no sign of being deployed, and the tool being migrated from only
// auto-discovers it.
func (d *draft) mayBeModule(p *project) bool {
	isSample := slices.ContainsFunc(strings.Split(p.Dir, "/"), isSampleDir)
	return p.discovered && !d.isStack(p.Dir) && (isSample || !d.readLayout(p.Dir).HasProvider)
}

func (d *draft) canBeStack(dir string) bool {
	return d.isUnit(dir) || d.sources[dir] != nil && !d.hasUnitFile(dir)
}

func (d *draft) addProjectNotes(p *project, subject string) {
	for _, message := range p.unconverted {
		d.unconverted.add(message, subject)
	}
	for _, message := range p.review {
		d.review.add(message, subject)
	}
}

// accountForOtherStacks handles the stacks for which the tool being migrated from has no project. It either excludes
// them or lists them for the user to review.
func (d *draft) accountForOtherStacks(onMerge bool) {
	for _, dir := range d.allStackDirs() {
		switch {
		case d.projects[dir] != nil || len(d.projectFiles) == 0:
		case slices.ContainsFunc(d.projectFiles, func(s *source) bool { return slices.Contains(s.ignored, dir) }):
			d.exclude = append(d.exclude, settings.QuoteGlob(dir))
		case onMerge:
			d.exclude = append(d.exclude, settings.QuoteGlob(dir))
			d.review.add("excluded, because it is not a project and a merge would apply it", dir)
		case d.wasLeftAlone(dir):
			d.exclude = append(d.exclude, settings.QuoteGlob(dir))
			d.review.add("excluded, because it is not a project in "+d.projectFiles[0].product+"; remove it from stacks.exclude to plan it", dir)
		default:
			d.review.add("a stack, although not a project in "+d.projectFiles[0].product+"; add it to stacks.exclude to leave it alone", dir)
		}
	}
}

// wasLeftAlone reports whether the tool being migrated from, such as Atlantis, is known never to have run the stack in
// dir, for which it lists no project. It is false for a stack that has its own Assize settings file.
func (d *draft) wasLeftAlone(dir string) bool {
	hasSettings := d.copied[dir] != nil || d.exists(path.Join(dir, repo.DirectoryConfigName))
	return !hasSettings && len(d.projects) > 0 && !d.server.hookMayAddProjects &&
		slices.ContainsFunc(d.projectFiles, func(s *source) bool { return isWithin(s.base, dir) })
}

func (d *draft) convertDirectory(dir string, projects []*project) {
	inferred := cmp.Or(d.directories[dir], new(directoryFile))
	if !d.isStack(dir) {
		d.include = append(d.include, dir)
	}
	if d.copied[dir] != nil {
		d.unconverted.add("its .stackorder.yaml takes precedence over the "+projects[0].source.product+" project", dir)
	}
	f := &directoryFile{source: projects[0].source.file}
	if !terragrunt.IsGenerated(dir) {
		d.directories[dir] = f
	}

	distinct, sameAs := d.findDistinctProjects(projects)
	names := projectInstances(distinct)
	for i, p := range distinct {
		p.key, p.settings = strings.TrimSuffix(dir+":"+names[i], ":"), f.instanceLayer(names[i])
		d.convertInputs(p)
		d.completeInputs(p, cmp.Or(inferred.Instances[names[i]], &inferred.Shared))

		tool, version := p.pinnedTool()
		if i == 0 || cmp.Or(tool, "terraform") == cmp.Or(f.Tool, "terraform") && version == f.ToolVersion {
			f.Tool, f.ToolVersion = cmp.Or(f.Tool, tool), version
		} else {
			p.skip("a directory has one tool and version; those of its first " + p.source.product + " project are used")
		}
		if !d.isUnit(dir) && slices.ContainsFunc(distinct[:i], func(other *project) bool { return other.settings.hasStateOf(p.settings) }) {
			p.warn("has the workspace and backend_config of another instance; give it its own state before applying")
		}
	}

	for _, p := range projects {
		if first := sameAs[p]; first != nil {
			p.key, p.settings = first.key, new(layer)
			d.convertInputs(p) // only for the checks and notes that it adds; its settings are discarded
			p.settings = first.settings
			p.warn("is the stack of several projects; it gets the requirements of all, and the tool and variables of the first, in " + first.source.file)
		}
		d.convertWatch(p)
	}
}

// findDistinctProjects returns the projects of a directory that each need a stack. sameAs maps every other project to
// the project that it duplicates, for example because it is listed in a second file or covers a tree of units.
func (d *draft) findDistinctProjects(projects []*project) (distinct []*project, sameAs map[*project]*project) {
	if len(projects) == 1 {
		return projects, nil
	}

	sameAs = map[*project]*project{}
	inputs := map[*project]*layer{}
	own := slices.DeleteFunc(slices.Clone(projects), func(p *project) bool { return p.inTree })
	trees := slices.DeleteFunc(slices.Clone(projects), func(p *project) bool { return !p.inTree })
	for _, p := range slices.Concat(own, trees) {
		trial := *p
		trial.settings = new(layer)
		d.newProbe().convertInputs(&trial)
		inputs[p] = trial.settings

		i := slices.IndexFunc(distinct, func(other *project) bool {
			// Any environment variable can select a Terragrunt unit's state, so the environments must be equal too.
			if d.isUnit(p.Dir) {
				return inputs[p].hasStateOf(inputs[other]) && reflect.DeepEqual(inputs[p].Env, inputs[other].Env)
			}
			isRepeated := p.source != other.source || p.Workspace == other.Workspace && p.workflow.name == other.workflow.name && p.Name == other.Name
			return isRepeated && inputs[p].hasStateOf(inputs[other])
		})
		// Only a Terragrunt unit's own projects define its instances. A project that covers a whole tree of units adds
		// no instance.
		if i < 0 && p.inTree && len(own) > 0 {
			i = 0
			p.doubt("it has other variables than the unit's own project")
		}
		if i < 0 {
			distinct = append(distinct, p)
		} else {
			sameAs[p] = distinct[i]
		}
	}
	return distinct, sameAs
}

// newProbe returns a draft in which steps can be converted without effect on d.
func (d *draft) newProbe() *draft {
	probe := *d
	probe.checks, probe.policies, probe.instanceCalls, probe.review, probe.unconverted = nil, nil, nil, nil, nil
	return &probe
}

func (l *layer) hasStateOf(other *layer) bool {
	return l.Workspace == other.Workspace && slices.Equal(l.BackendConfig, other.BackendConfig) &&
		maps.Equal(l.Env["TF_WORKSPACE"], other.Env["TF_WORKSPACE"]) && maps.Equal(l.Env["TF_CLI_ARGS_init"], other.Env["TF_CLI_ARGS_init"])
}

// convertInputs converts a project's workspace and steps.
func (d *draft) convertInputs(p *project) {
	if name := p.selectedWorkspace(); name != "" {
		p.settings.selectWorkspace(d.readLayout(p.Dir).Backend, name)
	}
	d.findCommandTool(p, p.workflow.stages)
	d.convertWorkflow(p, p.workflow.stages, p.workflow.file)
}

// completeInputs fills in a project's backend and var files from guess, the settings inferred from the directory
// layout. It does so if the tool being migrated from must have had inputs that its configuration file does not show.
func (d *draft) completeInputs(p *project, guess *layer) {
	where := "outside " + p.source.file
	if p.source.product == atlantis {
		where = "on the Atlantis server"
	}

	lacksBackend := !d.isUnit(p.Dir) && len(p.settings.BackendConfig) == 0 && p.settings.Env["TF_CLI_ARGS_init"] == nil &&
		len(missingSettings(d.readLayout(p.Dir), nil)) > 0
	hasAlternatives := !d.declaresAddress(p.Dir) || len(guess.BackendConfig) > 0 || p.selectedWorkspace() != ""
	if lacksBackend {
		p.doubt("no converted step completes its backend")
	} else if p.workflow.missing && hasAlternatives {
		p.doubt("its workflow " + where + " may choose the backend or workspace")
	}

	switch {
	case p.workflow.missing && d.isUnit(p.Dir):
		p.skip("its workflow is defined " + where + "; add the variables that it sets to env")
	case p.workflow.missing:
		p.settings.BackendConfig, p.settings.VarFiles = slices.Clone(guess.BackendConfig), slices.Clone(guess.VarFiles)
		p.skip("its workflow is defined " + where + "; check backend_config and var_files, which are inferred from the layout")
	case lacksBackend && len(guess.BackendConfig)+len(guess.VarFiles) > 0:
		p.settings.BackendConfig = slices.Clone(guess.BackendConfig)
		if len(p.planInputs)+len(p.settings.VarFiles) == 0 {
			p.settings.VarFiles = slices.Clone(guess.VarFiles)
		}
		p.skip("no converted step completes its backend; check backend_config and var_files, which are inferred from the layout")
	case lacksBackend:
		p.skip("no converted step completes its backend; add name=value or a file to backend_config")
	}

	if _, custom := p.workflow.stages["plan"]; !custom && !d.isUnit(p.Dir) {
		d.addWorkspaceVarFile(p)
	}
}

// projectInstances names the projects of one directory by workspace where that
// tells them apart, and otherwise by project name.
func projectInstances(projects []*project) []string {
	count := map[string]int{}
	for _, p := range projects {
		count[p.Workspace]++
	}
	if len(projects) == 1 && projects[0].selectedWorkspace() == "" {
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

// keepProjectNames adds a project's name as an alias of its stack if "-p NAME" in a pull request comment would not
// otherwise select that stack.
func (d *draft) keepProjectNames(projects []*project) {
	keys := d.allStackDirs()
	stacksByName := map[string]int{}
	for _, p := range projects {
		stacksByName[p.Name]++
		keys = append(slices.DeleteFunc(keys, func(key string) bool { return key == p.Dir || key == p.key }), p.key)
	}
	for _, p := range projects {
		if p.Name == "" {
			continue
		}
		if key, _ := (hosted.Project{Name: p.Name}).Key(keys); key == p.key {
			continue
		}
		if d.directories[p.Dir] == nil || d.copied[p.Dir] != nil || stacksByName[p.Name] > 1 { // an alias needs a file, and selects one stack
			d.review.add("-p does not find this project; in comments, name the stack by its key", p.Name+" is "+p.key)
			continue
		}
		p.settings.Aliases = append(p.settings.Aliases, literal(p.Name))
	}
}

// noteUnwrittenSettings reports the generated Terragrunt units whose settings are lost, because such a unit has no
// settings file.
func (d *draft) noteUnwrittenSettings(projects []*project) {
	for _, p := range projects {
		tool, _ := p.pinnedTool()
		if d.directories[p.Dir] == nil && (tool != "" || !reflect.ValueOf(*p.settings).IsZero()) {
			d.unconverted.add("a generated unit has no "+repo.DirectoryConfigName+", so the settings of its project are left out", p.key)
		}
	}
}
