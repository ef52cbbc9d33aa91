package terragrunt

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// describeUnit evaluates the unit's configuration and fills in e.unit.
func (e *evaluation) describeUnit(generated *mount) {
	u := e.unit
	u.Config, u.Inputs, u.Blocks = e.configIn(u.Dir), map[string][]Ref{}, map[string][]Ref{}
	u.Evaluated.Inputs, u.Evaluated.RemoteState, u.Evaluated.Env = unknown, null, map[string]cty.Value{}
	u.Evaluated.StateAt = startOf(e.realPath(u.Config))
	if generated != nil && !e.canRead(generated) {
		e.describeUnread(generated)
		return
	}
	c := e.openConfig(u.Config, null)
	e.top = c
	if c.auto == nil {
		e.refuseAutoinclude(AutoincludeName)
	}
	for _, layer := range c.mergedLayers() {
		layer.noteUnsupported(unitSchema)
	}
	for _, in := range c.includes {
		u.Includes = append(u.Includes, in.file.name)
	}
	u.Evaluated.NeedsValues = c.file.needsValues && c.values.IsNull()
	u.Evaluated.Inputs = c.mergedInputs()
	for _, item := range partial.Elements(u.Evaluated.Inputs) {
		if name, known := partial.Text(item.Key); known {
			u.Inputs[name] = nil
		}
	}
	if state, at := c.mergedMember("remote_state"); !state.IsNull() {
		u.Evaluated.RemoteState, u.Evaluated.StateAt = state, at
	}
	binary, _ := c.mergedMember("terraform_binary")
	u.Binary, _ = partial.Text(binary)
	u.BinaryUnknown = u.Binary == "" && !partial.Exact(binary)
	if engine, at := c.mergedMember("engine"); !engine.IsNull() {
		u.Engine = formatPosition(at)
	}
	c.describeSource()
	c.describeExclusion()
	c.describeOwnMocks()
	c.describeDependencies()
	c.describeGenerate()
	c.describeArguments()
	c.describeHooks()
	c.describeAtlantisDependencies()
	if e.budget.Exhausted() {
		at := formatPosition(startOf(c.file.name))
		u.Globs, u.Incomplete = append(u.Globs, Everything), cmp.Or(u.Incomplete, at)
		e.noteUnread(Unread{Position: at})
		e.addUnknown(Unknown{Position: at, Subject: "a configuration beyond the evaluation limit", Glob: Everything})
	}
	if len(u.Dependencies) > 0 || u.Incomplete != "" || e.mayVary {
		c.traceUnit()
	}
}

func (c *config) describeSource() {
	const subject = "terraform.source"
	value, at := c.mergedMember("terraform", "source")
	source, options := &c.unit.Source, partial.Strings(value)
	if !value.IsNull() {
		source.Position, source.Text = formatPosition(at), "*"
	}
	if len(options) == 1 {
		source.Text = showHoles(options[0])
	}
	for _, text := range options {
		if isRemote(text) {
			source.Addresses, source.Remote = append(source.Addresses, showHoles(text)), len(options) == 1
			continue
		}
		copied, below := splitSource(text)
		module, inside := c.resolvePath(c.dir(), copied+"/"+below)
		switch {
		case inside && len(options) == 1:
			source.Module = c.realPath(module)
			if dir, ok := c.resolvePath(c.dir(), copied); ok {
				source.Copied = c.realPath(dir)
			}
		case inside:
			source.Candidates = append(source.Candidates, c.realPath(module))
		case hasHole(text):
			if glob := c.globPattern(c.dir(), copied+"/"+below); glob != "" {
				source.Patterns = append(source.Patterns, glob)
				c.addUnknown(Unknown{Position: formatPosition(at), Subject: subject, Glob: glob})
			}
		case len(options) == 1:
			c.addProblem(at, "terraform.source is outside the repository", "keep local modules below the directory of assize.yaml, or name a Git or registry source")
		default:
			c.addUnknown(Unknown{Position: formatPosition(at), Subject: subject, Outside: true})
		}
	}
	if len(source.Candidates) > 0 && len(source.Patterns) == 0 {
		c.addUnknown(Unknown{Position: formatPosition(at), Subject: subject})
	}
}

func showHoles(text string) string {
	return strings.NewReplacer(partial.Hole, "*", VirtualCheckout, "*", MachinePath, "*").Replace(text)
}

// isRemote reports whether Terragrunt downloads a source. Unlike in Terraform, an address
// of no known form is a path.
func isRemote(source string) bool {
	if strings.HasPrefix(source, ".") || strings.HasPrefix(source, "/") || strings.HasPrefix(source, "file://") {
		return false
	}
	host, _, _ := strings.Cut(source, "/")
	return strings.ContainsAny(host, ":@") || strings.Contains(source, "?ref=") ||
		slices.Contains([]string{"github.com", "gitlab.com", "bitbucket.org"}, host) ||
		strings.HasSuffix(host, ".amazonaws.com") || strings.HasSuffix(host, ".googleapis.com")
}

// splitSource splits a local source at "//". An empty source stands for the unit's own directory.
func splitSource(source string) (copied, below string) {
	source, _, _ = strings.Cut(strings.TrimPrefix(source, "file://"), "?")
	copied, below, _ = strings.Cut(source, "//")
	return cmp.Or(copied, "."), below
}

// A namedBlock is a labelled block that is in effect after merging.
type namedBlock struct {
	value cty.Value
	at    hcl.Range
}

// namedBlocks returns the blocks of one type, starting with the layer of the lowest precedence. A block replaces a
// block with the same label in a layer of lower precedence.
func (c *config) namedBlocks(section string, kind ...string) (all []namedBlock) {
	replaced := map[string]bool{}
	for _, layer := range c.mergedLayers() {
		group := layer.evalSection(section)
		for _, name := range kind {
			group = attributeOf(group, name)
		}
		var own []namedBlock
		for _, item := range partial.Elements(group) {
			label, known := partial.Text(item.Key)
			if !replaced[label] {
				own = append(own, namedBlock{item.Value, layer.file.rangeOf(section, append(slices.Clip(kind), label)...)})
			}
			replaced[label] = replaced[label] || known && !item.Maybe && !layer.maybe
		}
		slices.SortStableFunc(own, func(a, b namedBlock) int { return a.at.Start.Byte - b.at.Start.Byte })
		all = append(own, all...)
	}
	return all
}

func (c *config) describeGenerate() {
	for _, block := range c.namedBlocks("generate") {
		if truthOf(attributeOf(block.value, "disable"), No) == Yes {
			continue
		}
		name := partial.Strings(attributeOf(block.value, "path"))[0]
		for _, contents := range partial.Strings(attributeOf(block.value, "contents")) {
			c.unit.Evaluated.Generate = append(c.unit.Evaluated.Generate, GeneratedFile{Path: name, Contents: contents, At: block.at})
		}
	}
}

// workingDirs returns the directories whose files are in the directory where the tool runs.
func (c *config) workingDirs() []string {
	return slices.Compact([]string{c.dir(), cmp.Or(c.unit.Source.Module, c.dir())})
}

// workingCopy returns a stand-in for the directory in Terragrunt's cache where the tool runs. It has the same depth as
// the real directory.
func (c *config) workingCopy() string {
	source, _, _ := strings.Cut(c.unit.Source.Text, "?")
	below := ""
	if i := strings.LastIndex(source, "//"); i > 0 && source[i-1] != ':' && source[i-1] != '/' { // ignore the "//" of a URL scheme
		below = source[i+2:]
	}
	return path.Join(c.dir(), CacheDir, "hash", "hash", below)
}

// startingDirs returns the directories of the repository against which the tool may resolve the relative path in text.
func (c *config) startingDirs(text string) []string {
	if name, inside := c.resolvePath(c.workingCopy(), text); inside && strings.HasPrefix(text, "../") && !strings.Contains(name, CacheDir) {
		return append(c.dirsThatContain(text), c.workingCopy())
	}
	if dirs := c.dirsThatContain(text); len(dirs) > 0 {
		return dirs
	}
	return c.workingDirs()
}

// dirsThatContain returns the working directories from which a path stays in the repository.
func (c *config) dirsThatContain(text string) []string {
	return slices.DeleteFunc(c.workingDirs(), func(dir string) bool {
		_, inside := c.resolvePath(dir, text)
		return !inside
	})
}

func (c *config) describeArguments() {
	v := &c.unit.Evaluated
	v.Overridden, v.Arguments = map[string][]string{}, map[string][]string{}
	addFile := func(list *[]string, text string, at hcl.Range) {
		for _, dir := range slices.Backward(c.startingDirs(text)) {
			if name, ok := c.recordRead(dir, text, at, "the path of a file in extra_arguments"); ok && text != "" {
				*list = slices.Compact(append(*list, c.realPath(name)))
			}
		}
	}
	for _, block := range c.namedBlocks("terraform", "extra_arguments") {
		var deciding []string
		words := slices.Concat(environmentArguments(attributeOf(block.value, "env_vars")), listStrings(attributeOf(block.value, "arguments")))
		for i, word := range words {
			option, value, joined := strings.Cut(strings.TrimLeft(word, "-"), "=")
			if !joined && i+1 < len(words) {
				value = words[i+1]
			}
			if strings.HasPrefix(word, "-") && slices.Contains(decidingOptions, option) {
				deciding = append(deciding, "-"+option+"="+value)
			}
			switch {
			case option == "var-file":
				addFile(&v.VarFiles, value, block.at)
			case option == "var":
				name, text, _ := strings.Cut(value, "=")
				v.Overridden[name] = append(v.Overridden[name], text)
			case option == "backend-config" && strings.Contains(value, "="):
				v.BackendArgs = append(v.BackendArgs, value)
			case option == "backend-config":
				addFile(&v.BackendArgs, value, block.at)
			}
		}
		for _, text := range slices.Concat(listStrings(attributeOf(block.value, "required_var_files")), listStrings(attributeOf(block.value, "optional_var_files"))) {
			addFile(&v.VarFiles, text, block.at)
			if name, inside := c.resolvePath(c.dir(), text); !inside || c.statPath(c.realPath(name)) != missing {
				deciding = append(deciding, "-var-file="+text)
			}
		}
		for _, item := range partial.Elements(attributeOf(block.value, "env_vars")) {
			name, _ := partial.Text(item.Key)
			if variable, ok := strings.CutPrefix(name, "TF_VAR_"); ok {
				v.Overridden[variable] = append(v.Overridden[variable], partial.Strings(item.Value)...)
				deciding = append(deciding, name+"="+strings.Join(partial.Strings(item.Value), " "))
			} else {
				v.Env[name] = item.Value
			}
		}
		commands := listStrings(attributeOf(block.value, "commands"))
		if slices.ContainsFunc(commands, hasHole) {
			commands = []string{"plan", "apply", "destroy"}
		}
		for _, command := range commands {
			v.Arguments[command] = append(v.Arguments[command], deciding...)
		}
	}
}

var decidingOptions = []string{"var", "var-file", "replace", "target", "target-file", "exclude", "exclude-file"}

// describeAtlantisDependencies notes the paths that terragrunt-atlantis-config would watch. They
// start from the unit's directory, also in an include.
func (c *config) describeAtlantisDependencies() {
	const name = "extra_atlantis_dependencies"
	configs := []*config{c}
	for _, in := range c.includes {
		configs = append(configs, in.config)
	}
	for _, layer := range configs {
		expr := layer.file.locals[name]
		if expr == nil {
			continue
		}
		for _, text := range listStrings(layer.evalLocal(name)) {
			if strings.ContainsAny(strings.TrimPrefix(text, c.root), "*?") {
				c.recordGlob(c.dir(), text, expr.Range())
			} else {
				c.recordRead(c.dir(), text, expr.Range(), "a path in "+name)
			}
		}
	}
}

var (
	shellWord   = lazy.Regexp(`(?:[^\s"']|"[^"]*"|'[^']*')+`)
	shellQuotes = strings.NewReplacer(`"`, "", "'", "")
)

// environmentArguments returns the words of TF_CLI_ARGS and its variants in env_vars.
func environmentArguments(env cty.Value) (words []string) {
	for _, item := range partial.Elements(env) {
		if name, _ := partial.Text(item.Key); strings.HasPrefix(name, "TF_CLI_ARGS") {
			for _, word := range shellWord().FindAllString(strings.Join(partial.Strings(item.Value), " "), -1) {
				words = append(words, shellQuotes.Replace(word))
			}
		}
	}
	return words
}

func (c *config) describeHooks() {
	for _, kind := range []string{"before_hook", "after_hook", "error_hook"} {
		for _, block := range c.namedBlocks("terraform", kind) {
			if truthOf(attributeOf(block.value, "if"), Yes) == No {
				continue
			}
			c.unit.Evaluated.HasHooks = true
			if kind != "error_hook" {
				c.unit.Evaluated.Hooked = append(c.unit.Evaluated.Hooked, listStrings(attributeOf(block.value, "commands"))...)
			}
			dirs := c.workingDirs()
			// A path with three or more ".." in a hook's command may lead out of Terragrunt's cache, so also resolve
			// paths from the working directory in the cache.
			if strings.Contains(strings.Join(listStrings(attributeOf(block.value, "execute")), " "), "../../../") {
				dirs = append(dirs, c.workingCopy())
			}
			if text, known := partial.Text(attributeOf(block.value, "working_dir")); known {
				if dir, inside := c.resolvePath(c.dir(), text); inside {
					dirs = []string{dir}
				}
			}
			for _, dir := range dirs {
				c.recordCommand(attributeOf(block.value, "execute"), Command{IsHook: true, Dir: dir, At: block.at})
			}
		}
	}
}
