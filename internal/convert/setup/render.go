package setup

import (
	"bytes"
	"maps"
	"math"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A literal is a value of a key that takes templates, written so that it
// renders to itself.
type literal string

func (l literal) MarshalYAML() (any, error) {
	return strings.ReplaceAll(string(l), "{{", `{{ "{{" }}`), nil
}

// A layer is the settings of one stack: a directory's, or an instance's.
type layer struct {
	Aliases        []literal           `yaml:"aliases,omitempty"`
	Workspace      literal             `yaml:"workspace,omitempty"`
	BackendConfig  []literal           `yaml:"backend_config,omitempty"`
	VarFiles       []literal           `yaml:"var_files,omitempty"`
	Env            map[string]variable `yaml:"env,omitempty"`
	ToolOptions    map[string]any      `yaml:"tool_options,omitempty"`
	DependsOn      []literal           `yaml:"depends_on,omitempty"`
	After          []literal           `yaml:"after,omitempty"`
	IgnoreInferred []literal           `yaml:"ignore_inferred,omitempty"`
	Watch          []literal           `yaml:"watch,omitempty"`
	Plan           map[string]any      `yaml:"plan,omitempty"`
	Apply          map[string]any      `yaml:"apply,omitempty"`
}

// A variable holds the values of an environment variable by mode, such as plan or apply.
type variable map[settings.Mode]literal

func (v variable) MarshalYAML() (any, error) {
	if len(v) == 2 && v[settings.Plan] == v[settings.Apply] {
		return v[settings.Plan], nil
	}
	return map[settings.Mode]literal(v), nil
}

func (l *layer) setEnv(name, value string, modes ...settings.Mode) {
	if l.Env == nil {
		l.Env = map[string]variable{}
	}
	if l.Env[name] == nil {
		l.Env[name] = variable{}
	}
	for _, mode := range modes {
		l.Env[name][mode] = literal(value)
	}
}

// selectWorkspace sets the stack's workspace. For a cloud block it sets TF_WORKSPACE, because that block needs the
// workspace before init.
func (l *layer) selectWorkspace(backend, name string) {
	if backend == "cloud" {
		l.setEnv("TF_WORKSPACE", name, settings.Plan, settings.Apply)
	} else {
		l.Workspace = literal(name)
	}
}

// A directoryFile is an .assize.yaml.
type directoryFile struct {
	Tool        string            `yaml:"tool,omitempty"`
	ToolVersion string            `yaml:"tool_version,omitempty"`
	Shared      layer             `yaml:",inline"`
	Instances   map[string]*layer `yaml:"instances,omitempty"`

	source string   // what the settings were derived from
	review []string // assumptions and gaps
}

// instanceLayer returns the settings of an instance, adding it if needed; "" is the directory.
func (f *directoryFile) instanceLayer(instance string) *layer {
	if instance == "" {
		return &f.Shared
	}
	if f.Instances == nil {
		f.Instances = map[string]*layer{}
	}
	if f.Instances[instance] == nil {
		f.Instances[instance] = new(layer)
	}
	return f.Instances[instance]
}

func (f *directoryFile) isEmpty() bool {
	return f.Tool == "" && len(f.Instances) == 0 && reflect.ValueOf(f.Shared).IsZero()
}

type policyEntry struct {
	Path          string   `yaml:"path"`
	Enforcement   string   `yaml:"enforcement,omitempty"`
	Data          []string `yaml:"data,omitempty"`
	Namespaces    []string `yaml:"namespaces,omitempty"`
	AllNamespaces bool     `yaml:"all_namespaces,omitempty"`
	Stacks        []string `yaml:"stacks,omitempty"`
	ExcludeStacks []string `yaml:"exclude_stacks,omitempty"`
}

// renderFiles returns assize.yaml and every .assize.yaml, each checked by the reader
// that will load it.
func (d *draft) renderFiles() ([]File, error) {
	texts := maps.Clone(d.copied)
	for dir, f := range d.directories {
		if texts[dir] != nil || d.isExcluded(dir) {
			continue
		}
		head := wrapComment("Written by `assize init` from " + f.source + ". Paths in backend_config start at the repository root, those in var_files here.")
		for _, message := range f.review {
			d.review.add(message, dir)
			head += wrapComment("Review: " + message + ".")
		}
		if !f.isEmpty() {
			texts[dir] = []byte(head + encodeYAML(f))
		}
	}
	d.noteUnusedFiles()
	files := []File{{Path: repo.ConfigName}}
	for _, dir := range slices.Sorted(maps.Keys(texts)) {
		name := path.Join(dir, repo.DirectoryConfigName)
		if _, err := settings.ParseDirectory(name, texts[dir]); err != nil {
			return nil, invalidResult(err)
		}
		if present, _ := d.readFile(name); d.exists(name) && !d.exists(repo.ConfigName) && !bytes.Equal(present, texts[dir]) {
			d.review.add("already exists and is kept; `assize init --diff` shows the settings that it lacks", name)
		}
		files = append(files, File{Path: name, Data: texts[dir]})
	}
	files[0].Data = []byte(d.renderRoot())
	if _, err := settings.ParseRoot(repo.ConfigName, files[0].Data); err != nil {
		return nil, invalidResult(err)
	}
	return files, nil
}

func invalidResult(err error) error {
	return problem.New(api.Invalid, "the converted settings are invalid, so nothing was written:\n%w", err).
		WithHint("correct the value in the file that it comes from, or write %s by hand", repo.ConfigName)
}

func (d *draft) renderRoot() string {
	text := wrapComment("Written by `assize init`. The instances, backend files and var files of a stack are in the .assize.yaml " +
		"of its directory. `assize config STACK` shows the effective settings, and `assize config schema` lists every key.")
	for _, name := range d.converted {
		text += repo.ConvertedMarker(strings.Trim(strconv.Quote(name), `"`)) + "\n"
	}
	present := map[string]bool{}
	for pair := range slices.Chunk(d.rootKeys.Content, 2) {
		present[pair[0].Value] = true
	}
	if !present["version"] {
		text += "\nversion: 1\n"
	}
	if len(present) > 0 {
		text += "\n" + encodeYAML(d.rootKeys)
	}
	section := func(key, about string, value any, example string) {
		if present[key] {
			return
		}
		text += "\n" + wrapComment(about)
		if reflect.ValueOf(value).IsZero() {
			text += "# " + strings.ReplaceAll(example, "\n", "\n# ") + "\n"
		} else {
			text += encodeYAML(map[string]any{key: value})
		}
	}
	section("tool", "tofu or terraform. Without this key, each stack's version file, lock file and state decide.", d.detectTool(), "tool: terraform")
	if d.sharedVersion != "" {
		section("tool_version", "The version of all projects.", d.sharedVersion, "")
	}
	if d.terragrunt.Enabled {
		section("terragrunt", "Terragrunt units are stacks. Plain terragrunt keeps working beside Assize.", d.terragrunt, "")
	}
	section("stacks", "Every directory with a backend block, a cloud block or a lock file is a stack. These lists add and remove directories.",
		struct {
			Include []string `yaml:"include,omitempty"`
			Exclude []string `yaml:"exclude,omitempty"`
		}{d.include, d.exclude}, "stacks:\n  exclude: [\"examples/**\"]")
	if !present["environments"] {
		text += d.renderEnvironments()
	}
	section("policies", "Every plan is checked against these policies. With `enforcement: advisory`, an entry reports without blocking.",
		d.policies, "policies:\n  - path: "+StarterDir+"  # written by `assize init --starter-pack`")
	if len(d.checks) > 0 {
		section("checks", "Scanners and cost estimates, from the converted workflows.", d.checks, "")
	}
	return text + noteList("Not converted:", d.unconverted) + noteList("Left out:", d.leftOut) + noteList("To review:", d.review)
}

// maxNoteBytes keeps assize.yaml well below its size limit.
const maxNoteBytes = 256 << 10

func noteList(title string, n notes) string {
	if len(n) == 0 {
		return ""
	}
	text := "\n" + wrapComment(title)
	for _, line := range n.formatLines(math.MaxInt) {
		if len(text)+len(line) > maxNoteBytes {
			return text + wrapComment("- The rest is too long for this file; see `assize init --dry-run`.")
		}
		text += strings.ReplaceAll(wrapComment("- "+line), "\n# ", "\n#   ")
	}
	return text
}

// wrapComment wraps text into YAML comment lines. Splitting at unprintable
// characters keeps a file name from ending the comment.
func wrapComment(text string) string {
	var b strings.Builder
	line := "#"
	for word := range strings.FieldsFuncSeq(strings.ToValidUTF8(text, "?"), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }) {
		if len(line) > 3 && len(line)+len(word) > 100 {
			b.WriteString(line + "\n")
			line = "#"
		}
		line += " " + word
	}
	return b.String() + line + "\n"
}

func encodeYAML(value any) string {
	var b strings.Builder
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := e.Encode(value); err != nil {
		panic(err) // only this package's types and parsed nodes are encoded
	}
	return b.String()
}
