package terragrunt

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// configsMax bounds the files that one unit reads with read_terragrunt_config.
const configsMax = 1000

// Function implements [partial.Functions]. The functions that it lacks, such as
// get_aws_account_id, return an unknown value.
func (c *config) Function(name string) partial.Function {
	switch name {
	case "find_in_parent_folders":
		return c.findInParentFolders
	case "read_terragrunt_config":
		return withPath(c.readConfig)
	case "read_tfvars_file":
		return withPath(c.readVarFile)
	case "file":
		return withPath(c.readText)
	case "fileexists":
		return withPath(c.fileExists)
	case "sops_decrypt_file":
		return withPath(func(_ partial.Scope, name string, _ []cty.Value, at hcl.Range) cty.Value {
			c.recordRead(c.dir(), name, at, "the path of a sops file")
			return unknown
		})
	case "mark_as_read":
		return withPath(func(_ partial.Scope, name string, _ []cty.Value, at hcl.Range) cty.Value {
			c.recordRead(c.dir(), name, at, "the path of mark_as_read")
			return cty.StringVal(name)
		})
	case "mark_glob_as_read":
		return withPath(c.markGlobAsRead)
	case "to_slash", "from_slash": // units do not run on Windows
		return func(s partial.Scope, args []cty.Value, _ hcl.Range) cty.Value {
			return append(slices.Clip(args), s.Failure())[0]
		}
	case "get_env":
		return withPath(func(s partial.Scope, variable string, rest []cty.Value, _ hcl.Range) cty.Value {
			return c.getEnv(variable, append(rest, s.Failure())[0])
		})
	case "run_cmd":
		return func(_ partial.Scope, args []cty.Value, at hcl.Range) cty.Value {
			c.recordCommand(cty.TupleVal(args), Command{Dir: c.dir(), At: at})
			return unknown
		}
	case "path_relative_to_include", "path_relative_from_include", "get_parent_terragrunt_dir":
		return func(_ partial.Scope, args []cty.Value, _ hcl.Range) cty.Value { return c.includePath(name, args) }
	}
	if commands, ok := commandLists[name]; ok {
		return func(partial.Scope, []cty.Value, hcl.Range) cty.Value { return stringList(commands) }
	}
	if text, ok := c.evalLocation(name); ok {
		return func(partial.Scope, []cty.Value, hcl.Range) cty.Value { return cty.StringVal(text) }
	}
	return nil
}

// commandLists has the results of the functions that list commands of the tool.
var commandLists = map[string][]string{
	"get_terraform_commands_that_need_vars":        {"apply", "console", "destroy", "import", "plan", "push", "refresh"},
	"get_terraform_commands_that_need_locking":     {"apply", "destroy", "import", "plan", "refresh", "taint", "untaint"},
	"get_terraform_commands_that_need_input":       {"apply", "import", "init", "plan", "refresh"},
	"get_terraform_commands_that_need_parallelism": {"apply", "plan", "destroy"},
}

// commandsValue returns the value of the variable commands.
func commandsValue() cty.Value {
	attrs := map[string]cty.Value{}
	for function, commands := range commandLists {
		attrs["accept_"+strings.TrimPrefix(function, "get_terraform_commands_that_need_")] = stringList(commands)
	}
	return cty.ObjectVal(attrs)
}

// pathValue returns the value of the variable path, which has only the attributes that Terragrunt defines for the file.
func (c *config) pathValue() cty.Value {
	dir := cty.StringVal(c.absPath(c.unit.Dir))
	attrs := map[string]cty.Value{"stack": dir}
	if path.Base(c.unit.Config) != StackName {
		attrs = map[string]cty.Value{"unit": dir, "download": cty.StringVal(c.absPath(path.Join(c.unit.Dir, CacheDir, partial.Hole)))}
	}
	if c.owner != c {
		attrs["include"] = cty.StringVal(c.absPath(c.path))
	}
	if c.owner.path != c.unit.Config {
		attrs["read"] = cty.StringVal(c.absPath(c.owner.path))
	}
	return cty.ObjectVal(attrs)
}

func stringList(texts []string) cty.Value {
	items := make([]cty.Value, len(texts))
	for i, text := range texts {
		items[i] = cty.StringVal(text)
	}
	return cty.ListVal(items)
}

// withPath adapts a function whose first argument is a string that may be partly unknown.
func withPath(f func(s partial.Scope, first string, rest []cty.Value, at hcl.Range) cty.Value) partial.Function {
	return func(s partial.Scope, args []cty.Value, at hcl.Range) cty.Value {
		if len(args) == 0 || partial.Strings(args[0])[0] == "" {
			return s.Failure()
		}
		return f(s, partial.Strings(args[0])[0], slices.Clip(args[1:]), at)
	}
}

// evalLocation evaluates the functions that return a fixed path.
func (c *config) evalLocation(function string) (string, bool) {
	switch function {
	case "get_terragrunt_dir":
		return c.absPath(c.dir()), true
	case "get_original_terragrunt_dir":
		return c.absPath(c.unit.Dir), true
	case "get_repo_root":
		return c.checkout, true
	case "get_path_from_repo_root":
		return relativePath(c.checkout, c.absPath(c.dir())), true
	case "get_path_to_repo_root":
		return relativePath(c.absPath(c.dir()), c.checkout), true
	case "get_working_dir":
		return c.absPath(path.Join(c.dir(), CacheDir, partial.Hole)), true
	case "get_terragrunt_source_cli_flag":
		return "", true
	}
	return "", false
}

func (l *Loader) absPath(name string) string { return path.Join(l.root, name) }

// relativePath returns the path from one absolute directory to another.
func relativePath(from, to string) string {
	rel, _ := filepath.Rel(from, to) // Rel cannot fail, because both paths are absolute
	return filepath.ToSlash(rel)
}

// includePath evaluates the functions that relate a unit to one of its includes.
func (c *config) includePath(function string, args []cty.Value) cty.Value {
	var dirs []string
	for _, in := range c.includes {
		if len(args) == 0 || args[0].RawEquals(cty.StringVal(in.label)) || in.label == "" {
			dirs = append(dirs, path.Dir(in.path))
		}
	}
	if c.owner != c || !c.included || c.file.sections["include"] == nil {
		dirs = []string{path.Dir(c.path)}
	}
	var options []cty.Value
	for _, dir := range dirs {
		text := c.absPath(dir)
		switch function {
		case "path_relative_to_include":
			text = relativePath(text, c.absPath(c.dir()))
		case "path_relative_from_include":
			text = relativePath(c.absPath(c.dir()), text)
		}
		options = append(options, cty.StringVal(text))
	}
	return partial.OneOf(options...)
}

func (e *evaluation) getEnv(name string, fallback cty.Value) cty.Value {
	if value, ok := e.env[name]; ok {
		return cty.StringVal(value)
	}
	if text, ok := partial.Text(fallback); ok { // Terragrunt converts the default value to a string
		fallback = cty.StringVal(text)
	}
	if e.options.Env == nil || hasHole(name) {
		return partial.OneOf(fallback, unknown)
	}
	if value, set := e.options.Env(name); set {
		return cty.StringVal(value)
	}
	return fallback
}

func (c *config) findInParentFolders(s partial.Scope, args []cty.Value, _ hcl.Range) cty.Value {
	names := []string{JSONConfigName, ConfigName}
	if len(args) > 0 && partial.Strings(args[0])[0] != "" {
		names = partial.Strings(args[0])
	}
	if hasHole(names[0]) {
		return cty.StringVal(c.root + "/" + partial.Hole + "/" + names[0])
	}
	for _, dir := range parentDirs(c.dir()) {
		for _, name := range names {
			candidate, inside := c.resolvePath(dir, "./"+name)
			if !inside {
				continue
			}
			kind := c.statPath(c.realPath(candidate))
			if m := c.view.mountAt(candidate); m != nil || c.view.hasValues(candidate) {
				kind = directory // the path is generated, so there is no file to watch
			}
			switch {
			case kind == missing:
				c.recordAbsent(candidate)
				continue
			case kind != directory && !c.tracing:
				c.unit.Files = append(c.unit.Files, c.realPath(candidate))
			}
			return cty.StringVal(c.absPath(candidate))
		}
	}
	switch {
	case len(args) > 1:
		return args[1]
	case s.Catching():
		return s.Failure()
	}
	// Terragrunt would fail here. Return a path that does not exist, because an unknown path would let more changes
	// affect the unit.
	c.notFound = names[len(names)-1]
	return cty.StringVal(c.absPath(c.notFound))
}

func (c *config) readConfig(s partial.Scope, text string, fallback []cty.Value, at hcl.Range) cty.Value {
	if name, inside := c.resolvePath(c.dir(), text); inside && (c.statPath(c.realPath(name)) == directory || c.view.mountAt(name) != nil) {
		text = c.absPath(c.configIn(name))
	}
	name, ok := c.recordRead(c.dir(), text, at, "the path of read_terragrunt_config")
	switch {
	case !ok:
		for _, candidate := range c.candidateConfigs(text, at) {
			if read, started := c.configs[candidate]; read != nil || !started {
				c.openRead(candidate, at, true)
			}
		}
		return partial.OneOf(append(fallback, unknown)...)
	case c.view.hasValues(name):
		return c.view.mountAt(path.Dir(name)).values
	case c.statPath(c.realPath(name)) == missing && len(fallback) > 0:
		return fallback[0]
	case c.statPath(c.realPath(name)) == missing && !s.Catching(): // the file is missing, but a command may create it
		c.candidateConfigs(text, at)
		return unknown
	case s.Catching() && (c.statPath(c.realPath(name)) == missing || len(c.parseFile(c.realPath(name)).problems) > 0):
		return s.Failure()
	}
	return c.openRead(name, at, false)
}

// openRead evaluates a file for read_terragrunt_config, once for each unit.
func (c *config) openRead(name string, at hcl.Range, guessed bool) cty.Value {
	outer := c.guessing
	guessed = guessed || outer
	read, started := c.configs[name]
	switch {
	case c.tracing && read == nil:
		return unknown
	case started && read == nil, name == c.unit.Config:
		c.addProblem(at, "read_terragrunt_config reads "+quotePath(name)+" while that file is being evaluated", "move the shared values to a file of their own")
		return unknown
	case !started && len(c.configs) >= configsMax:
		c.candidateConfigs(c.absPath(name), at)
		return unknown
	case !started:
		if c.configs == nil {
			c.configs = map[string]*config{}
		}
		c.configs[name] = nil
		c.guessing = guessed
		read = c.openConfig(name, c.values)
		c.guessing = outer
		c.configs[name], read.guessed = read, guessed
	}
	if !guessed && !c.tracing {
		read.guessed = false
	}
	if c.reads == nil {
		c.reads = map[hcl.Pos][]*config{}
	}
	if !slices.Contains(c.reads[at.Start], read) {
		c.reads[at.Start] = append(c.reads[at.Start], read)
	}
	return read.configValue()
}

// configIn returns the path of the configuration in dir. Terragrunt prefers JSON.
func (e *evaluation) configIn(dir string) string {
	if name := path.Join(dir, JSONConfigName); e.statPath(e.realPath(name)) != missing {
		return name
	}
	return path.Join(dir, ConfigName)
}

// readVarFile returns the variables of a file as a JSON string.
func (c *config) readVarFile(s partial.Scope, text string, _ []cty.Value, at hcl.Range) cty.Value {
	name, ok := c.recordRead(c.dir(), text, at, "the path of a var file")
	if !ok {
		return unknown
	}
	c.uses.decoded = append(c.uses.decoded, c.realPath(name))
	f := c.parseFile(c.realPath(name))
	if len(f.problems) > 0 {
		return s.Failure()
	}
	attrs := map[string]cty.Value{}
	for key, expr := range f.sections {
		attrs[key] = partial.Scope{Budget: &c.budget}.Eval(expr)
	}
	return s.Apply("jsonencode", cty.ObjectVal(attrs))
}

// readText is the file function. Unlike in a module, no hook can create the file first.
func (c *config) readText(s partial.Scope, text string, _ []cty.Value, at hcl.Range) cty.Value {
	name, ok := c.recordOpened(text, at)
	if ok && c.statPath(c.realPath(name)) == missing {
		return s.Failure()
	}
	if data, ok := (configFiles{c}).Read(text); ok && len(data) <= textMax && !strings.Contains(data, partial.Hole) {
		return cty.StringVal(data)
	}
	return unknown
}

// textMax bounds the content of a file that becomes a value.
const textMax = 1 << 20

func (c *config) fileExists(_ partial.Scope, text string, _ []cty.Value, at hcl.Range) cty.Value {
	name, ok := c.recordRead(path.Dir(c.path), text, at, "the path of a file")
	if !ok {
		return unknown
	}
	return cty.BoolVal(c.statPath(c.realPath(name)) != missing || c.view.hasValues(name))
}
