package scan

import (
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
)

// locateUnitState sets the state of a unit. A local state in Terragrunt's cache is an
// error: it differs for each checkout, and is lost with the cache.
func (s *scanner) locateUnitState(u *unit, st *stack.Stack, b *stackBuild, roots []*directory, overlays []func(location)) {
	p, at, known := s.unitBackend(u, roots)
	if !known {
		b.vague = true
		return
	}
	for _, entry := range u.Evaluated.BackendArgs {
		if name, value, ok := strings.Cut(entry, "="); ok {
			p.setValue(name, cty.StringVal(value))
		} else if c := s.readConfig(entry); c.err == nil {
			p.overlayBody(c.fields, new(directory).constantScope())
		}
	}
	for _, overlay := range overlays {
		overlay(p)
	}
	if name, ok := strings.CutPrefix(p.values["path"], s.loader.Root()+"/"); ok {
		p.values["path"] = virtualRoot + "/" + name
	}
	var workspaces []string
	targets := s.unitTargets(u)
	for _, t := range targets {
		workspaces = append(workspaces, t.Workspace)
	}
	if t := targets[0]; len(targets) == 1 {
		s.locateTarget(st, p, t, t.Workspace)
	} else {
		st.StatePatterns = p.withEnvironment(t.getenv).statePatterns(workspaces, t.runDir)
	}
	if p.kind != "local" {
		return
	}
	states := append([]stack.State{st.State}, st.StatePatterns...)
	elsewhere := func(state stack.State) bool {
		return state.ID != "" && !strings.Contains("/"+state.ID, "/"+terragrunt.CacheDir+"/")
	}
	b.vague = b.vague || st.State == (stack.State{})
	if !slices.ContainsFunc(states, elsewhere) {
		st.State, st.Declared, st.StatePatterns = stack.State{}, stack.State{}, nil
		hint := `add a remote_state block with a remote backend, or with an absolute path such as "${get_terragrunt_dir()}/terraform.tfstate", and move any existing state there`
		if len(workspaces) > 0 && !slices.Contains(workspaces, "default") {
			hint = `a workspace ignores the local backend's path: use a remote backend, or an absolute workspace_dir such as "${get_terragrunt_dir()}/terraform.tfstate.d", and move any existing state there`
		}
		b.problems = append(b.problems, terragrunt.Problem(at, quotePath(u.Dir)+" keeps its state in "+terragrunt.CacheDir+", where it is lost with the cache", hint))
	}
}

// unitTargets returns a target for each workspace that a unit may have. A workspace's name may be partly unknown.
func (s *scanner) unitTargets(u *unit) (all []target) {
	facts := s.targetFacts(u.settings)
	facts.Selection = nil // the data directory is in Terragrunt's cache
	t := target{settings: u.settings, runDir: u.workingCopy()}
	t.hooked = slices.ContainsFunc(u.Evaluated.Commands, func(c terragrunt.Command) bool {
		return selectsWorkspace().MatchString(strings.Join(c.Words, " "))
	})
	t.getenv = func(name string) string {
		// TF_CLI_ARGS variables are skipped, because their options are already in BackendArgs.
		if v, set := u.Evaluated.Env[name]; set && !strings.HasPrefix(name, argsVariable) {
			return strings.Join(partial.Strings(v), partial.Hole)
		}
		return facts.Getenv(name)
	}

	names := []string{""}
	if v, set := u.Evaluated.Env[stack.WorkspaceVariable]; set {
		names = partial.Strings(v)
	}
	for _, facts.UnitWorkspace = range names {
		t.Target = stack.ResolveTarget(facts)
		all = append(all, t)
	}
	return all
}

// workingCopy returns a directory as deep as the one in which Terragrunt runs the tool.
func (u *unit) workingCopy() string {
	below := ""
	switch {
	case u.Source.Copied != "":
		below = relativeSource(u.Source.Copied, u.Source.Module)
	case len(u.Source.Addresses) > 0:
		address, _, _ := strings.Cut(u.Source.Addresses[0], "?")
		_, below = cutSubdirectory(address)
	}
	return path.Join(u.Dir, terragrunt.CacheDir, "hash", "hash", below)
}

// unitBackend combines the backend block, which may be generated, with remote_state.
func (s *scanner) unitBackend(u *unit, roots []*directory) (p location, at hcl.Range, known bool) {
	lacksBackend := func(d *directory) bool { return d.backend == nil }
	declared := slices.DeleteFunc(slices.Clone(u.generated), lacksBackend)
	if len(declared) == 0 {
		declared = slices.DeleteFunc(slices.Clone(roots), lacksBackend)
	}
	p, at = newLocation("local"), u.Evaluated.StateAt
	if len(declared) == 1 {
		d := declared[0]
		p, at = newLocation(d.backend.kind), d.backend.at
		p.overlayBody(d.backend.fields, d.constantScope())
	}
	state := u.Evaluated.RemoteState
	if state.IsNull() {
		return p, at, len(declared) == 1 || len(declared) == 0 && u.showsAllCode(roots)
	}
	kind, known := partial.Text(partial.Attr(state, "backend"))
	if newLocation(kind).kind != p.kind {
		p = newLocation(kind)
	}
	if config := partial.Attr(state, "config"); !config.IsNull() {
		p.overlayObject(config)
	}
	return p, u.Evaluated.StateAt, known
}

// showsAllCode reports whether the scan has seen all code that could declare a backend.
func (u *unit) showsAllCode(roots []*directory) bool {
	hidesBlock := func(f terragrunt.GeneratedFile) bool {
		return strings.Contains("\n"+strings.ReplaceAll(f.Contents, " ", ""), "\n"+partial.Hole) || strings.Contains(f.Path, partial.Hole) || strings.Contains(f.Contents, "backend")
	}
	unread := func(d *directory) bool {
		return len(d.problems) > 0 || len(d.files) == 0 && !slices.Contains(u.generated, d)
	}
	return u.Source.Module != "" && u.Incomplete == "" && len(u.problems) == 0 && !u.Evaluated.HasHooks &&
		!slices.ContainsFunc(u.Evaluated.Generate, hidesBlock) && !slices.ContainsFunc(roots, unread)
}
