package settings

import (
	"fmt"
	"net/url"
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/strict"
)

// A Layer holds a stack's settings from one level: the root, the directory, or an entry of
// instances. Templates are not yet rendered.
type Layer struct {
	Environment    Text // not set by assize.yaml, which has the environments table instead
	Workspace      Text // set only by a directory or an instance
	BackendConfig  []Text
	VarFiles       []Text
	Watch          []Text
	ToolOptions    []Text // command-line options, such as -lock=false
	Env            map[string]Variable
	PlanOutput     Text
	AllowedTeams   []Text
	Requirements   Requirements
	Aliases        []Text           // set only by a directory or an instance
	DependsOn      []Text           // set only by a directory or an instance
	IgnoreInferred []Text           // set only by a directory or an instance
	SharesWith     []Text           // set only by a directory or an instance
	After          []Text           // set only by a directory or an instance
	Inputs         map[string]Input // set only by a directory or an instance
	AbandonStates  []Text           // set only by a directory or an instance
	Moved          []Move           // set only by a directory or an instance
}

// DirectoryFile is the name of the file with a directory's settings.
const DirectoryFile = ".assize.yaml"

// A Directory is a directory's parsed .assize.yaml.
type Directory struct {
	Layer
	Tool        Text
	ToolVersion Text
	Instances   []Override // in the order of the file; nil where it names none
}

// An Override is one entry under instances, with its settings.
type Override struct {
	Layer
	Name Text
}

// layerKeys returns the keys shared by a directory and an override.
func layerKeys(more ...string) []string {
	return append([]string{
		"environment", "workspace", "backend_config", "var_files", "env", "plan_output", "plan", "apply", "depends_on", "ignore_inferred", "watch", "tool_options",
		"aliases", "shares_with", "after", "inputs", "moved", "abandon_states",
	}, more...)
}

var (
	tools       = []string{"tofu", "terraform"}
	planOutputs = []string{"full", "summary"}
)

// ParseDirectory parses an .assize.yaml; file is its name in errors. Empty data sets nothing. All
// problems are returned as one error.
func ParseDirectory(file string, data []byte) (*Directory, error) {
	// Return early, because most stacks have no settings file, and even empty data would make the parser visit every
	// setting.
	if len(data) == 0 {
		return &Directory{Layer: Layer{Env: map[string]Variable{}}}, nil
	}
	var c strict.Diagnostics
	dir := &Directory{}
	if node, ok := c.ReadSparse(file, data); ok {
		r := newReader(&c, file, "", node)
		if r.IsObject() {
			r.Fields(layerKeys("tool", "tool_version", "instances"))
			dir = r.readDirectory()
		}
	}
	c.Sort(0)
	if err := c.Err(hint); err != nil {
		return nil, err
	}
	return dir, nil
}

// DirectorySchema returns the JSON Schema of an .assize.yaml.
func DirectorySchema() []byte {
	r := newReader(&strict.Diagnostics{}, "", "", strict.Node{}).withShape("")
	r.readDirectory()
	return r.shape.Document(DirectoryFile, "Settings of the stack in this directory (docs/reference/configuration.md).")
}

func (r *reader) readDirectory() *Directory {
	return &Directory{
		Layer:       r.readLayer(),
		Tool:        r.readWord("tool", "", tools...),
		ToolVersion: r.readOptional("tool_version"),
		Instances:   r.readInstances(),
	}
}

// readShared reads the keys that every level accepts.
func (r *reader) readShared(layer *Layer) {
	layer.BackendConfig = r.readTexts("backend_config", wrongBackendConfig)
	layer.VarFiles = r.readTexts("var_files", nil)
	layer.Watch = r.readTexts("watch", wrongWatch)
	layer.Env = r.readEnv()
	layer.ToolOptions = r.toolOptions()
}

func (r *reader) readLayer() Layer {
	layer := Layer{
		Environment:    r.readTemplate("environment", nil),
		Workspace:      r.readTemplate("workspace", wrongWorkspace),
		PlanOutput:     r.readWord("plan_output", "", planOutputs...),
		Aliases:        r.readTexts("aliases", wrongAlias),
		DependsOn:      r.readTexts("depends_on", wrongKey),
		IgnoreInferred: r.readTexts("ignore_inferred", wrongKey),
		SharesWith:     r.readTexts("shares_with", wrongKey),
		After:          r.readTexts("after", wrongSelection),
		Inputs:         r.readInputs(),
		Moved:          r.readMoves(),
		AbandonStates:  r.readTexts("abandon_states", wrongStateID),
	}
	apply := r.childReader("apply", layerApplyKeys()...)
	layer.AllowedTeams, layer.Requirements = apply.readTexts("allowed_teams", nil), r.readRequirements(apply)
	r.shape.DropDefaults("plan", "apply")
	r.readShared(&layer)
	return layer
}

// readInstances reads a list of names, or a map from names to overrides.
func (r *reader) readInstances() []Override {
	if r.shape != nil {
		e := r.withShape("")
		e.readLayer()
		r.shape.Set("instances", e.shape.Names(instanceName().String(), instanceMax))
	}
	v, ok := r.Got["instances"]
	var out []Override
	switch {
	case !ok:
	case v.Kind == strict.List:
		out = r.instanceList(v)
	case v.Kind == strict.Object:
		for _, m := range r.readMembers("instances") {
			out = append(out, r.readOverride(m))
		}
	default:
		r.Fault(v, "instances is %s, want a list of names or an object of overrides by name", v.Kind)
		return nil
	}
	// An explicitly empty list is an error, because it must not fall back to the instances that from_var_files derives.
	if ok && len(out) == 0 {
		r.Fault(v, "instances is empty; add an instance or remove the key")
	}
	return out
}

func (r *reader) instanceList(v strict.Node) []Override {
	var out []Override
	seen := map[string]bool{}
	for i, item := range v.Items {
		switch wrong := WrongInstance(item.Text); {
		case item.Kind != strict.Text:
			r.Fault(item, "instances: entry %d is %s, want a string%s", i+1, item.Kind, inQuotes(item))
		case wrong != "":
			r.Fault(item, "instances: entry %d: %s", i+1, strict.Cut(wrong))
		case seen[item.Text]:
			r.Fault(item, "instances: duplicate name %q", item.Text)
		}
		seen[item.Text] = true
		out = append(out, Override{Name: r.textOf(item)})
	}
	return out
}

// readOverride reads an entry in map form. A bare name overrides nothing.
func (r *reader) readOverride(m strict.Member) Override {
	if wrong := WrongInstance(m.Key.Text); wrong != "" {
		r.Fault(m.Key, "instances: %s", strict.Cut(wrong))
	}
	o := Override{Name: r.textOf(m.Key)}
	e := newReader(r.Diagnostics, r.File, "instances."+strict.Cut(m.Key.Text), m.Value)
	if m.Value.Kind != strict.Null && e.IsObject() {
		e.Fields(layerKeys())
		o.Layer = e.readLayer()
	}
	return o
}

// wrongWorkspace explains why a workspace name is invalid: it has reserved characters, the tool
// rejects it, or it looks like a flag.
func wrongWorkspace(name string) string {
	switch {
	case strings.ContainsAny(name, "/: \t"):
		return fmt.Sprintf("invalid workspace %q: must not contain a slash, colon or space", strict.Cut(name))
	case strings.HasPrefix(name, "-"), url.PathEscape(name) != name:
		return fmt.Sprintf("invalid workspace %q: must be URL-safe and not start with a dash", strict.Cut(name))
	}
	return ""
}

const aliasMax = 255 // the maximum length of a stack's alias, in bytes

// wrongAlias explains why a name is invalid as a stack's alias, which pull request comments pass to -p.
func wrongAlias(name string) string {
	if len(name) > aliasMax {
		return fmt.Sprintf("invalid alias %q: must be at most %d bytes", strict.Cut(name), aliasMax)
	}
	return ""
}

// wrongKey explains why an entry is not a valid stack key.
func wrongStateID(id string) string {
	if len(id) > 2000 {
		return "an address has at most 2,000 bytes"
	}
	return ""
}

func wrongKey(text string) string {
	key, err := stack.ParseKey(text)
	if err != nil {
		return strict.Cut(err.Error())
	}
	if key.Instance != "" {
		return strict.Cut(WrongInstance(key.Instance))
	}
	return ""
}

// wrongBackendConfig explains why an entry is neither name=value nor a file of the repository. It
// never quotes a value, which may be a secret.
func wrongBackendConfig(entry string) string {
	if name, _, ok := strings.Cut(entry, "="); ok {
		if strings.TrimSpace(name) == "" {
			return "missing attribute name before ="
		}
		return ""
	}
	if escapesRoot(entry) {
		return fmt.Sprintf("%q is outside the repository; files are relative to its root", strict.Cut(entry))
	}
	return ""
}

// wrongVarFile explains why an entry is not a file in the repository, for a stack in dir.
func wrongVarFile(dir, entry string) string {
	if path.IsAbs(entry) || escapesRoot(path.Join(dir, entry)) {
		return fmt.Sprintf("%q is outside the repository; files are relative to the stack's directory", strict.Cut(entry))
	}
	return ""
}
