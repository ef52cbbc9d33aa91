package settings

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// fromInstance is reported as the origin of a value that no file sets, because it defaults to the instance's name.
const fromInstance = "the instance's name"

// DefaultEnvironment is the environment of a stack with no instance and no configured environment.
const DefaultEnvironment = "default"

// Resolve merges and renders one stack's settings. In increasing precedence, they come from the root's file, its entry for the stack's environment, the
// directory's file and the instance's entry in that file (docs/reference/configuration.md#templates). dir has no
// :instance suffix. The instance "default" means no instance, and it does not matter where the instance came from.
// varFile is the file that from_var_files matched for the instance, or "". All problems are returned as one error, each
// at the position of its template, in the order of the keys.
func Resolve(root *Root, dir string, d *Directory, instance, varFile string) (Effective, error) {
	if instance == DefaultEnvironment {
		instance = ""
	}
	if wrong := WrongInstance(instance); instance != "" && wrong != "" {
		return Effective{}, problem.New(api.Invalid, "%s: %s", dir, strict.Cut(wrong))
	}
	var override Layer
	for _, o := range d.Instances {
		if o.Name.Value == instance {
			override = o.Layer
		}
	}
	var c strict.Diagnostics
	r := resolver{c: &c, key: stack.Key{Path: dir, Instance: instance}, layers: []Layer{root.Layer, {}, d.Layer, override}}
	r.e = Effective{Path: dir, Instance: instance, Origins: map[string][]string{}}
	r.resolveEnvironment(root)
	r.e.Tool = r.mostSpecific("tool", root.Tool, d.Tool)
	r.e.ToolVersion = r.mostSpecific("tool_version", root.ToolVersion, d.ToolVersion)
	r.e.ProviderHost = r.mostSpecific("provider_host", root.ProviderHost)
	r.e.PlanOutput = r.mostSpecific("plan_output", root.PlanOutput, r.layers[environmentLayer].PlanOutput, d.PlanOutput, override.PlanOutput)
	r.e.Workspace = r.selectedWorkspace(d, override, varFile)
	r.e.Requirements = inheritRequirements(r.layers)
	r.resolveLists(root, varFile)
	for _, layer := range r.layers {
		r.e.Aliases = append(r.e.Aliases, r.renderList("aliases", layer.Aliases, wrongAlias)...)
		r.e.SharesWith = append(r.e.SharesWith, r.renderList("shares_with", layer.SharesWith, wrongKey)...)
		r.e.AbandonStates = append(r.e.AbandonStates, r.renderList("abandon_states", layer.AbandonStates, wrongStateID)...)
	}
	r.resolveReferences()
	r.resolveMoves()
	r.resolveWatch()
	r.toolOptions()
	r.resolveEnv()
	r.resolveTerragrunt(root.Terragrunt)
	if err := c.Err(hint); err != nil {
		return Effective{}, err // never return partial settings
	}
	return r.e, nil
}

// The indexes of a resolver's layers, in increasing precedence.
const (
	rootLayer = iota
	environmentLayer
	directoryLayer
	instanceLayer
)

// A resolver resolves the settings of one stack.
type resolver struct {
	c      *strict.Diagnostics
	key    stack.Key
	layers []Layer
	e      Effective
}

func (r *resolver) reportFault(t Text, name, why string) {
	r.c.Add(t.At.File, t.At.Line, t.At.Column, "%s: for %s: %s", name, r.key, why)
}

// renderText renders a template. On failure it reports an error and returns "".
func (r *resolver) renderText(name string, t Text) string {
	text, err := t.template.Render(r.key)
	if err != nil {
		r.reportFault(t, name, hideSecretTemplate(name, t.Value, err.Error()))
	}
	return text
}

func (r *resolver) recordOrigin(name string, at Position) {
	if at != (Position{}) {
		r.e.Origins[name] = append(r.e.Origins[name], at.String())
	}
}

// mostSpecific returns the last text that is not empty: the most specific one.
func (r *resolver) mostSpecific(name string, texts ...Text) string {
	var last Text
	for _, t := range texts {
		if t.Value != "" {
			last = t
		}
	}
	r.recordOrigin(name, last.At)
	return last.Value
}

// renderWorkspace renders a workspace name. As in the tool, default means none.
func (r *resolver) renderWorkspace(t Text) string {
	name := r.renderText("workspace", t)
	if name == "default" {
		return ""
	}
	if wrong := wrongWorkspace(name); wrong != "" {
		r.reportFault(t, "workspace", wrong)
	}
	return name
}

// selectedWorkspace returns the workspace of the stack: the most specific one that is set.
func (r *resolver) selectedWorkspace(d *Directory, override Layer, varFile string) string {
	t := d.Workspace
	if override.Workspace.At != (Position{}) {
		t = override.Workspace
	}
	if len(d.Instances) == 0 && varFile == "" {
		// The instance's name may have been derived from the workspace setting. In that case it equals the setting's
		// template as rendered without an instance.
		alone := resolver{c: &strict.Diagnostics{}, key: stack.Key{Path: r.key.Path}}
		if name := alone.renderWorkspace(t); name != "" && name == r.key.Instance {
			r.recordOrigin("workspace", t.At)
			return name
		}
	}
	name := r.renderWorkspace(t)
	if name != "" {
		r.recordOrigin("workspace", t.At)
	}
	return name
}

// resolveLists concatenates list settings, except for teams, where the most specific one wins.
func (r *resolver) resolveLists(root *Root, varFile string) {
	var backend, depends, ignore []Text
	for i, layer := range r.layers {
		if i == instanceLayer && varFile != "" { // varFile is a file name, so it is not rendered as a template
			r.recordOrigin("var_files", root.Stacks.FromVarFiles.At)
			r.e.VarFiles = append(r.e.VarFiles, varFile)
		}
		wrong := func(entry string) string { return wrongVarFile(r.key.Path, entry) }
		r.e.VarFiles = append(r.e.VarFiles, r.renderList("var_files", layer.VarFiles, wrong)...)
		backend = append(backend, layer.BackendConfig...)
		depends = append(depends, layer.DependsOn...)
		ignore = append(ignore, layer.IgnoreInferred...)
	}
	r.e.BackendConfig = r.renderList("backend_config", backend, wrongBackendConfig)
	r.e.DependsOn = r.renderList("depends_on", depends, wrongKey)
	r.e.IgnoreInferred = r.renderList("ignore_inferred", ignore, wrongKey)
	for _, t := range mostSpecificTeams(r.layers) {
		r.recordOrigin("apply.allowed_teams", t.At)
		r.e.AllowedTeams = append(r.e.AllowedTeams, t.Value)
	}
}

func mostSpecificTeams(layers []Layer) (teams []Text) {
	for _, layer := range layers {
		if len(layer.AllowedTeams) > 0 {
			teams = layer.AllowedTeams
		}
	}
	return teams
}

func (r *resolver) renderList(name string, texts []Text, check func(string) string) []string {
	var out []string
	for _, t := range texts {
		before := r.c.Len()
		entry := r.renderText(name, t)
		if r.c.Len() > before {
			continue
		}
		wrong := check(entry)
		if entry == "" {
			wrong = "the template renders an empty string"
		}
		if wrong != "" {
			r.reportFault(t, name, wrong)
		}
		r.recordOrigin(name, t.At)
		out = append(out, entry)
	}
	return out
}

// resolveEnv merges the env settings of all levels by variable name. A more specific level replaces a variable's value
// as a whole.
func (r *resolver) resolveEnv() {
	merged := map[string]Variable{}
	for _, layer := range r.layers {
		maps.Copy(merged, layer.Env)
	}
	r.e.Env = map[string]PerMode{}
	for _, name := range slices.Sorted(maps.Keys(merged)) {
		v := merged[name]
		if v.Drift == nil {
			v.Drift = v.Plan
		}
		r.recordOrigin("env."+name, v.At)
		values := map[*Text]*string{nil: nil} // one text may serve several modes; report its errors once
		for _, t := range []*Text{v.Plan, v.Apply, v.Drift} {
			if _, done := values[t]; !done {
				value := r.renderText("env."+name, *t)
				values[t] = &value
			}
		}
		r.e.Env[name] = PerMode{Plan: values[v.Plan], Apply: values[v.Apply], Drift: values[v.Drift]}
	}
}

// Override applies the caller's environment variables over the files' settings
// (docs/reference/configuration.md#precedence).
func (e *Effective) Override(getenv func(string) string) error {
	for variable, field := range map[string]*string{"ASSIZE_TOOL": &e.Tool, "ASSIZE_TOOL_VERSION": &e.ToolVersion, "ASSIZE_PROVIDER_HOST": &e.ProviderHost} {
		if value := getenv(variable); value != "" {
			*field = value
			e.Origins[strings.ToLower(strings.TrimPrefix(variable, "ASSIZE_"))] = []string{variable}
		}
	}
	if e.Tool != "" && !slices.Contains(tools, e.Tool) {
		return problem.New(api.Invalid, "invalid ASSIZE_TOOL %q: must be tofu or terraform", e.Tool)
	}
	if e.ProviderHost != "" && !slices.Contains(providerHostModes, e.ProviderHost) {
		return problem.New(api.Invalid, "invalid ASSIZE_PROVIDER_HOST %q: must be auto, on or off", e.ProviderHost)
	}
	e.ExtraBackendConfig = append(e.ExtraBackendConfig, ExtraBackendConfig(getenv)...)
	return nil
}

// A Lookup gives [ResolveKey] access to a checkout.
type Lookup struct {
	Root      *Root
	Directory *Directory
	Matched   []string // the files that from_var_files matches, relative to the directory
}

// ResolveKey finds the instance that a stack key names, and returns its merged settings. The warnings are those that
// [Instances] returns.
func ResolveKey(l Lookup, key stack.Key) (e Effective, warnings []string, err error) {
	if key.Repo != "" {
		return e, nil, problem.New(api.Invalid, "stack %s belongs to another repository", key)
	}
	key.Path = path.Clean(key.Path)
	all, warnings, err := Instances(l.Root, key.Path, l.Directory, l.Matched)
	if err != nil {
		return e, nil, err
	}
	in, adHoc, err := Pick(all, l.Directory, key)
	if err != nil {
		return e, nil, err
	}
	e, err = Resolve(l.Root, key.Path, l.Directory, in.Name, in.VarFile)
	if err == nil && adHoc {
		e.Workspace = in.Name
		e.Origins["workspace"] = []string{keyOrigin + key.String()}
	}
	return e, warnings, err
}

const keyOrigin = "the key "

// WorkspaceFromKey reports whether only the stack's key names the workspace.
func (e Effective) WorkspaceFromKey() bool {
	origins := e.Origins["workspace"]
	return len(origins) == 1 && strings.HasPrefix(origins[0], keyOrigin)
}
