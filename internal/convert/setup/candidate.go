package setup

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A candidate is a var file or backend file that the tool loads only when told to.
type candidate struct {
	path    string
	names   []string // the attributes that it sets
	words   []string // the distinguishing parts of its path below its scope
	backend bool     // named like a backend file, and locates a state
	vars    bool     // has the extension of a var file
	perEnv  bool     // in a directory such as env/ or workspaces/
}

var (
	// genericWord matches path components that describe a file's type rather than its environment.
	genericWord = lazy.Regexp(`^(?i:(env|environment|workspace|stage|conf|config|configuration|var|variable|value|input|setting|backend|` +
		`global|tfvar|tfbackend)s?|common|defaults|terraform|tofu|tf|state|json|hcl|cfg|)$`)
	backendWord = lazy.Regexp(`^(s3|gcs|azurerm|consul|pg|http|remote)$|^backends?[-_](configs?$|vars$)?|[-_]backend$`)
	envDir      = lazy.Regexp(`(^|/)(env|environment|workspace|stage)s?/`)
	envName     = lazy.Regexp(`(?i)(^|[-_.])(dev|develop|development|test|testing|qa|uat|int|integration|stg|stage|staging|` +
		`preprod|preproduction|nonprod|prd|prod|production|sandbox|demo)\d*($|[-_.])`)
	sampleName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)(^|[-_./])(example|sample|template|fixture)s?[-_./]|(^|/)tests/`)
	})
)

// stateSettings returns the settings without which a backend cannot locate a state.
func stateSettings(backend string) []string {
	return map[string][]string{
		"s3": {"bucket", "key"}, "gcs": {"bucket"}, "azurerm": {"storage_account_name", "container_name", "key"},
		"http": {"address"}, "consul": {"path"}, "kubernetes": {"secret_suffix"}, "remote": {"organization"},
		"oss": {"bucket"}, "cos": {"bucket"},
	}[backend]
}

func locatesState(name string) bool {
	return slices.Contains([]string{
		"bucket", "key", "prefix", "path", "address", "conn_str", "schema_name", "storage_account_name", "container_name",
		"secret_suffix", "organization", "workspaces.name", "workspaces.prefix", "workspace_key_prefix",
	}, name)
}

func isVarFile(name string) bool { return path.Ext(strings.TrimSuffix(name, ".json")) == ".tfvars" }

// autoLoaded reports whether the tool reads the var file without being told to.
func (t *tree) autoLoaded(name string) bool {
	return t.sources[path.Dir(name)] != nil && tfconfig.IsAutoVarFile(path.Base(name))
}

// findCandidates groups the var files and backend files by scope. A file's scope is the nearest directory above it that
// has configuration in or below it. Only stacks in that scope can use the file.
func (d *draft) findCandidates() {
	scopes := map[string]bool{".": true}
	for dir := range d.sources {
		if _, isStack := slices.BinarySearch(d.stackDirs, dir); !isStack && genericWord().MatchString(path.Base(dir)) {
			continue // a directory such as variables/ holds only declarations that stacks link to, so it is not a scope
		}
		for _, above := range ancestorDirs(dir) {
			scopes[above] = true
		}
	}
	d.candidates = map[string][]candidate{}
	for _, name := range d.files {
		scope := path.Dir(name)
		for !scopes[scope] {
			scope = path.Dir(scope)
		}
		if c, ok := d.classifyFile(name, relativePath(scope, name)); ok {
			d.candidates[scope] = append(d.candidates[scope], c)
		}
	}
	for _, candidates := range d.candidates { // the last file wins: prod.tfvars, then prod.secrets.tfvars
		slices.SortStableFunc(candidates, func(a, b candidate) int { return len(a.words) - len(b.words) })
	}
}

func (d *draft) classifyFile(name, below string) (c candidate, ok bool) {
	c = candidate{path: name, vars: isVarFile(name), perEnv: envDir().MatchString(below)}
	ext := path.Ext(name)
	explicit := ext == ".tfbackend" || ext == ".backend"
	named := strings.Contains(below, "backend") && (c.vars || slices.Contains([]string{".hcl", ".conf", ".config", ".cfg"}, ext))
	if !c.vars && !explicit && !named || d.autoLoaded(name) || sampleName().MatchString(below) {
		return c, false
	}
	if data, err := d.readFile(name); err == nil {
		c.names, ok = scan.AssignedNames(name, data)
	}
	if !ok && (c.vars || explicit) {
		d.review.add("cannot be read or parsed, so it is not assigned to a stack", name)
	}
	c.backend = explicit || named && slices.ContainsFunc(c.names, locatesState)
	for word := range strings.FieldsFuncSeq(below, func(r rune) bool { return r == '/' || r == '.' }) {
		if c.backend {
			word = backendWord().ReplaceAllString(word, "")
		}
		if word = strings.TrimPrefix(word, "terraform-"); !genericWord().MatchString(word) && !slices.Contains(c.words, word) {
			c.words = append(c.words, word)
		}
	}
	return c, ok && (c.vars || c.backend)
}

// A match is a candidate that one stack directory may use.
type match struct {
	candidate
	label    string // the words of the file's path that do not name the stack: "", an instance name or a topic
	specific bool   // the file is in the stack's directory or is named after the stack, or there is no other stack
}

// findMatches returns the var files and backend files that a stack directory may use, from general to specific. below
// holds, for each directory that scopes such files, the path segments of the stacks in it.
func (d *draft) findMatches(dir string, below map[string]map[string]bool) []match {
	var general, specific []match
	own := strings.Split(dir, "/")
	env := slices.IndexFunc(own, isEnvName)
	for _, scope := range slices.Backward(ancestorDirs(dir)) {
		if _, isStack := slices.BinarySearch(d.stackDirs, scope); isStack && scope != dir {
			continue
		}
		for _, c := range d.candidates[scope] {
			rest := slices.DeleteFunc(slices.Clone(c.words), func(w string) bool { return slices.Contains(own, w) })
			m := match{candidate: c, label: strings.Join(rest, "."), specific: scope == dir || len(d.stackDirs) == 1 || slices.Contains(c.words, path.Base(dir))}
			switch {
			case scope != dir && slices.ContainsFunc(rest, func(w string) bool { return below[scope][w] }):
				// Skip a file that is named after another stack.
			case env >= 0 && envName().MatchString(m.label) && !strings.Contains(m.label, own[env]):
				// Skip a file that is for another environment than the directory's.
			case m.specific:
				specific = append(specific, m)
			default:
				general = append(general, m)
			}
		}
	}
	return append(general, specific...)
}

func isEnvName(word string) bool { return envName().FindString(word) == word }

// noteUnusedFiles lists the candidates that no stack was given.
func (d *draft) noteUnusedFiles() {
	used := map[string]bool{}
	for dir, f := range d.directories {
		layers := []*layer{&f.Shared}
		for _, l := range f.Instances {
			layers = append(layers, l)
		}
		for _, l := range layers {
			for _, name := range l.BackendConfig {
				used[string(name)] = true
			}
			for _, name := range l.VarFiles {
				used[path.Join(dir, string(name))] = true
			}
			for _, name := range l.Watch { // a watched file counts as used too, for example a var file in TF_CLI_ARGS_plan
				used[strings.TrimPrefix(string(name), "/")] = true
			}
		}
	}
	for _, s := range d.configured {
		for _, name := range s.backendConfig {
			used[path.Clean(name)] = true
		}
		for _, name := range s.varFiles {
			used[path.Join(s.dir, name)] = true
		}
	}
	for scope, candidates := range d.candidates {
		for _, c := range candidates {
			if !used[c.path] && d.copied[scope] == nil && !d.isUnitInput(c.path) {
				d.review.add("not assigned to any stack; add it to var_files or backend_config if it is in use", c.path)
			}
		}
	}
}
