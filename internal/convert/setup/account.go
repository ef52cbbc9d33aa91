package setup

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// An Account compares one project of another tool with its stack.
type Account struct {
	Project, Stack string // Stack is "" if the settings define no stack for the project
	Before, After  Terms
	Concerns       []string // differences that need a decision
}

// checkState is the prefix of a concern about a state. The reason follows it.
const checkState = "check the state: "

// Terms describe where a state is, and what its apply requires.
type Terms struct{ State, Rule string }

// A loadedStack is a stack as commands will see it.
type loadedStack struct {
	state   string
	backend []string // compared but never shown, because it may hold secrets
	rule    rule
	address stack.State // the address of the stack's state; zero if it is set at run time

	dir           string
	configured    bool // the stack's settings select its state or environment
	backendConfig []string
	varFiles      []string // relative to dir
}

// accountForProjects compares each project with the settings that are in force after this run.
func (d *draft) accountForProjects(files []File) (accounts []Account, _ error) {
	projects := d.allProjects()
	if len(projects) == 0 {
		return nil, nil
	}

	before, err := d.loadStacks(files[0].Data, d.renderModel())
	if err != nil {
		return nil, err
	}
	after, err := d.loadResult(files)
	if err != nil {
		return nil, err
	}

	users := map[stack.State]int{}
	for _, s := range after {
		users[s.address]++
	}

	for _, p := range projects {
		a := Account{Project: cmp.Or(p.Name, strings.TrimSuffix(p.Dir+":"+p.Workspace, ":default")), Before: Terms{"unknown", p.rule.String()}}
		if len(d.projectFiles) > 1 {
			a.Project += " (" + p.source.file + ")"
		}
		was, known := before[p.key]
		if known && p.stateDoubt == "" {
			a.Before.State = was.state
		}

		a.Stack = findStackKey(p, was, after, len(d.projects[p.Dir]) <= 1)
		is := after[a.Stack]
		switch {
		case a.Stack == "":
			a.Concerns = []string{"no stack"}
		case p.stateDoubt != "":
			a.Concerns = []string{checkState + p.stateDoubt}
		case !known:
			a.Concerns = []string{checkState + "the project's settings give no address"}
		case is.state != was.state || !slices.Equal(is.backend, was.backend):
			a.Concerns = []string{"state differs"}
		case is.address.ID == "":
			if reason := d.explainOpenAddress(p); reason != "" {
				a.Concerns = []string{checkState + reason}
			}
		}
		if is.address.ID != "" && users[is.address] > 1 {
			a.Concerns = append(a.Concerns, "shared state")
		}
		if a.Stack != "" {
			a.After = Terms{is.state, is.rule.String()}
			if !is.rule.covers(p.rule) || p.rule.unknown && is.rule.approvals == 0 {
				a.Concerns = append(a.Concerns, "check the rule")
			}
		}
		accounts = append(accounts, a)
	}
	return accounts, nil
}

// findStackKey returns the key of the stack that a project has become, or "". An existing settings file may give the
// stack another name than the proposed one. alone is true if the project is the only one in its directory.
func findStackKey(p *project, was loadedStack, stacks map[string]loadedStack, alone bool) string {
	if _, ok := stacks[p.key]; ok {
		return p.key
	}

	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(stacks)), func(key string) bool { return !strings.HasPrefix(key+":", p.Dir+":") })
	for _, key := range keys {
		if len(keys) == 1 && alone || stacks[key].state == was.state {
			return key
		}
	}
	return ""
}

// renderModel returns, by directory, settings with only the inputs that locate each project's state.
func (d *draft) renderModel() map[string][]byte {
	texts := map[string][]byte{}
	for dir, projects := range d.projects {
		var f directoryFile
		f.Tool, _ = projects[0].pinnedTool()
		for _, p := range projects {
			l := f.instanceLayer(strings.TrimPrefix(p.key[len(dir):], ":"))
			l.BackendConfig, l.VarFiles, l.Env = p.settings.BackendConfig, p.settings.VarFiles, p.settings.Env
			if l.Env["TF_WORKSPACE"] == nil {
				l.Workspace = literal(p.selectedWorkspace())
			}
		}
		texts[dir] = []byte(encodeYAML(f))
	}
	return texts
}

// loadResult returns the stacks as they will be after assize init, from the existing settings files and the new ones.
// If assize.yaml exists, new files count only when init prints a patch.
func (d *draft) loadResult(files []File) (map[string]loadedStack, error) {
	if d.options.AsPatch {
		return d.loadPatched(files)
	}
	if files[0].Exists {
		root, err := d.readRoot()
		if err != nil {
			return nil, err
		}
		return d.loadStacks(root, nil)
	}

	created := map[string][]byte{}
	for _, f := range files {
		if !f.Exists && path.Base(f.Path) == repo.DirectoryConfigName {
			created[path.Dir(f.Path)] = f.Data
		}
	}
	return d.loadStacks(files[0].Data, created)
}

func (d *draft) loadPatched(files []File) (_ map[string]loadedStack, err error) {
	root := files[0].patched
	if files[0].Patch == "" {
		if root, err = d.readRoot(); err != nil {
			return nil, err
		}
	}
	return d.loadStacks(root, patchDirectories(files))
}

// loadStacks scans the repository with the given settings, and returns the stacks by key.
func (d *draft) loadStacks(rootText []byte, directories map[string][]byte) (map[string]loadedStack, error) {
	root, err := settings.ParseRoot(repo.ConfigName, rootText)
	if err != nil {
		return nil, err
	}
	cfg := repo.Config{Root: d.root.Name(), Settings: root, Proposed: directories}
	found, err := cfg.Stacks("")
	if err != nil {
		return nil, err
	}

	stacks := map[string]loadedStack{}
	for _, s := range found.Stacks {
		own, err := cfg.Directory(s.Key.Path)
		if err != nil {
			return nil, err
		}
		e, err := settings.Resolve(root, s.Key.Path, own, s.Key.Instance, "")
		if err != nil {
			return nil, err
		}

		loaded := loadedStack{address: s.State, state: s.State.Type + " " + s.State.ID, rule: rule{
			approvals:    e.Requirements.Approvals.Value,
			allChecks:    e.Requirements.AllChecks.Value,
			planApproval: e.Requirements.PlanApproval.Value,
			upToDate:     root.Apply.InsistsOnUpdate(),
			afterMerge:   root.Apply.Mode.Value == "on_merge",
			teams:        e.AllowedTeams,
		}}
		loaded.dir, loaded.configured = s.Key.Path, choosesState(e, own)
		loaded.backendConfig, loaded.varFiles = e.BackendConfig, e.VarFiles
		// The effective settings also list the var file that from_var_files adds.
		if whole, _, err := cfg.Effective(s.Key); err == nil {
			loaded.varFiles = whole.VarFiles
		}
		if s.State.ID == "" {
			workspace := cmp.Or(e.Env["TF_WORKSPACE"].Plan, &e.Workspace)
			loaded.state, loaded.backend = "set at run time, workspace "+cmp.Or(*workspace, "default"), e.BackendConfig
		}
		stacks[s.Key.String()] = loaded
	}
	return stacks, nil
}
