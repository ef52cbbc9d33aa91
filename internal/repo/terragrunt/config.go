package terragrunt

import (
	"maps"
	"path"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/support/problem"
)

var (
	unknown = cty.DynamicVal
	null    = cty.NullVal(cty.DynamicPseudoType)
)

// An evaluation reads one unit or stack file, and records its reads in unit.
type evaluation struct {
	*Loader
	unit     *Unit
	top      *config // the unit's own config; nil if it cannot be read
	env      map[string]string
	view     *expansion // the generated directories that the evaluation can see; may be nil
	budget   partial.Budget
	problems []*problem.Error
	outputs  map[string]cty.Value // see [PreviewInputs]
	uses     fileUses

	configs    map[string]*config // results of read_terragrunt_config, by path
	notFound   string             // the last name that find_in_parent_folders did not find
	tracing    bool               // expressions are evaluated again for their references, and record nothing
	mayVary    bool               // one of the evaluation's files may call one of the volatileFunctions
	traceDepth int
	guessing   bool // a guessed config is being evaluated
}

// A config is one file as an evaluation sees it.
type config struct {
	*evaluation
	file *file
	path string // where Terragrunt finds it, which may be a generated copy of file
	// owner is the config that includes this one, or itself. Most functions and relative
	// paths start from the owner's directory.
	owner    *config
	includes []*include
	included bool      // its include blocks have been evaluated
	values   cty.Value // the content of the values file; null if there is none
	guessed  bool      // it is read only as one of the files that an unknown path may name

	blocks     map[string][]block   // by kind; see [config.listBlocks]
	components map[string]cty.Value // in a stack file, the values of the variables "unit" and "stack"
	auto       *config              // the autoinclude block that overrides this config, or nil
	origin     *mount               // in an autoinclude block, the unit block that contains it

	locals, sections map[string]cty.Value
	whole            cty.Value
	reads            map[hcl.Pos][]*config // the configs that each read_terragrunt_config call has read, by the call's position
	flows            map[string]*flow      // the cached flows of sections and locals; the key "" is the whole config
}

// An include is one file that an include block may name.
type include struct {
	*config
	label    string
	strategy string // shallow, deep or no_merge
	maybe    bool   // the block may name another file instead
}

func (e *evaluation) newConfig(name string, values cty.Value) *config {
	c := &config{evaluation: e, file: e.parseFile(e.realPath(name)).withVariables(), path: name, values: values,
		locals: map[string]cty.Value{}, sections: map[string]cty.Value{}}
	c.owner = c
	e.unit.Files = append(e.unit.Files, c.file.name)
	e.uses.configs = append(e.uses.configs, c.file.name)
	e.mayVary = e.mayVary || c.file.mayVary
	c.loadValues()
	c.applyValuesBlock()
	return c
}

// openConfig reads a config with its includes and evaluates all of it.
func (e *evaluation) openConfig(name string, values cty.Value) *config {
	c := e.newConfig(name, values)
	e.problems = append(e.problems, c.file.problems...)
	for label, block := range objectMembers(c.file.sections["include"]) {
		c.addInclude(label, block)
	}
	c.included = true
	if name == e.unit.Config {
		c.addAutoinclude()
	}
	for _, in := range c.includes {
		in.evaluateAll()
	}
	c.evaluateAll()
	return c
}

func (c *config) dir() string {
	if c.origin != nil { // functions in an autoinclude block start from the stack file's directory
		return path.Dir(c.path)
	}
	return path.Dir(c.owner.path)
}

// loadValues replaces the inherited values by those of the file's own directory.
func (c *config) loadValues() {
	dir := path.Dir(c.path)
	if m := c.view.mountAt(dir); m != nil && !m.values.IsNull() {
		c.values = m.values
		return
	}
	name := c.realPath(path.Join(dir, ValuesName))
	if c.statPath(name) == missing {
		c.unit.Absent = append(c.unit.Absent, name)
		return
	}
	f := c.parseFile(name)
	c.unit.Files, c.problems = append(c.unit.Files, name), append(c.problems, f.problems...)
	attrs := map[string]cty.Value{}
	for key, expr := range f.sections {
		attrs[key] = partial.Scope{Budget: &c.budget}.Eval(expr)
	}
	c.values = cty.ObjectVal(attrs)
}

func (c *config) addInclude(label string, block hclsyntax.Expression) {
	at := c.file.rangeOf("include", label, "path")
	c.notFound = ""
	attrs := c.newScope().Eval(block)
	strategy, known := partial.Text(partial.Attr(attrs, "merge_strategy"))
	if !known && !partial.Attr(attrs, "merge_strategy").IsNull() {
		strategy = "deep" // assume a deep merge, which keeps the most of the included file
	}
	options := partial.Strings(partial.Attr(attrs, "path"))
	for _, text := range options {
		name, ok := c.recordRead(c.dir(), text, at, "the path of an include")
		certain := len(options) == 1 && !hasHole(text)
		switch {
		case ok && c.statPath(c.realPath(name)) != missing && text != "":
			in := &include{config: c.newConfig(name, c.values), label: label, strategy: strategy, maybe: !certain}
			in.owner, c.includes = c, append(c.includes, in)
			c.problems = append(c.problems, in.file.problems...)
			if in.file.sections["include"] != nil {
				c.addProblem(in.file.rangeOf("include"), "an included file cannot have an include block", "Terragrunt allows one level; include both files in "+quotePath(c.file.name))
			}
		case !certain:
			c.includeCandidates(text, at, label, strategy)
		case text == "":
			c.addProblem(at, "the include block has no path", "set path")
		case c.notFound != "":
			c.addProblem(at, "cannot include "+quotePath(c.notFound)+": no folder above "+quotePath(c.dir())+" has it", "add the file at or below the directory of assize.yaml, or correct the name")
		case !ok:
			c.addProblem(at, "the included file is outside the root", "move assize.yaml up, or the file into its directory")
		default:
			c.addProblem(at, "the included file "+quotePath(name)+" does not exist", "add the file, or correct the path")
		}
	}
}

func (e *evaluation) addProblem(at hcl.Range, summary, hint string) {
	if !e.guessing { // an error in a guessed file is left to Terragrunt, which may never read that file
		e.problems = append(e.problems, Problem(at, summary, hint))
	}
}

func (e *evaluation) markIncomplete(at hcl.Range) {
	if e.unit.Incomplete == "" && !e.tracing {
		e.unit.Incomplete = formatPosition(at)
	}
}

func (c *config) newScope() partial.Scope {
	return partial.Scope{Budget: &c.budget, Names: c, Files: configFiles{c}, Functions: c}
}

// evaluateAll reaches every expression, so that every read is recorded.
func (c *config) evaluateAll() {
	for _, name := range slices.Sorted(maps.Keys(c.file.locals)) {
		c.evalLocal(name)
	}
	for _, name := range slices.Sorted(maps.Keys(c.file.sections)) {
		if name != "include" {
			c.evalSection(name)
		}
	}
}

func (c *config) evalLocal(name string) cty.Value { return c.evalOnce(c.locals, c.file.locals, name) }

// evalSection returns the value of a top-level block or attribute, or null if the file lacks it.
func (c *config) evalSection(name string) cty.Value {
	_, isObject := c.file.sections[name].(*hclsyntax.ObjectConsExpr)
	if isObject && (name == "dependency" || name == "unit" || name == "stack") {
		return c.evalBlocks(name)
	}
	return c.evalOnce(c.sections, c.file.sections, name)
}

// evalOnce evaluates the named expression, and caches its value in done. An expression that depends on itself is
// unknown.
func (c *config) evalOnce(done map[string]cty.Value, exprs map[string]hclsyntax.Expression, name string) cty.Value {
	if exprs[name] == nil {
		return null
	}
	if _, ok := done[name]; !ok {
		done[name] = unknown
		done[name] = c.newScope().Eval(exprs[name])
	}
	return done[name]
}

func (c *config) allLocals() cty.Value {
	attrs := make(map[string]cty.Value, len(c.file.locals))
	for name := range c.file.locals {
		attrs[name] = c.evalLocal(name)
	}
	return cty.ObjectVal(attrs)
}

// Resolve implements [partial.Resolver].
func (c *config) Resolve(names []string) (cty.Value, int) {
	if names[0] == "commands" {
		return commandsValue(), 1
	}
	if c.origin != nil && names[0] != "dependency" {
		return c.origin.resolve(names[0]), 1
	}
	switch names[0] {
	case "local":
		if len(names) > 1 && c.file.locals[names[1]] != nil {
			return c.evalLocal(names[1]), 2
		}
		if len(names) > 1 {
			return cty.EmptyObjectVal, 1
		}
		return c.allLocals(), 1
	case "values":
		return c.values, 1
	case "path":
		return c.pathValue(), 1
	case "dependency":
		return c.dependencyValue(), 1
	case "unit", "stack":
		return c.componentPaths(names[0]), 1
	case "include":
		return c.exposedIncludes(), 1
	case "feature":
		if len(names) > 2 && names[2] == "value" {
			return c.owner.featureValue(names[1]), 3
		}
	}
	return unknown, 1
}

func (c *config) exposedIncludes() cty.Value {
	attrs := map[string]cty.Value{}
	for label := range objectMembers(c.file.sections["include"]) {
		var options []cty.Value
		for _, in := range c.includes {
			if in.label == label {
				options = append(options, in.configValue())
			}
			if in.label == label && in.maybe && c.unit.Incomplete != "" {
				options = append(options, unknown)
			}
		}
		attrs[label] = partial.OneOf(options...)
	}
	if bare, ok := attrs[""]; ok && len(attrs) == 1 {
		return bare
	}
	return cty.ObjectVal(attrs)
}

// configValue returns the config as read_terragrunt_config and an exposed include give it.
func (c *config) configValue() cty.Value {
	if c.whole != cty.NilVal {
		return c.whole
	}
	c.whole = unknown
	attrs := map[string]cty.Value{"locals": c.allLocals(), "inputs": c.mergedInputs(), "dependency": c.dependencyValue()}
	for _, layer := range c.mergedLayers() {
		for name := range layer.file.sections {
			if _, done := attrs[name]; !done && name != "include" {
				attrs[name], _ = c.mergedMember(name)
			}
		}
	}
	c.whole = c.budget.Bounded(cty.ObjectVal(attrs))
	return c.whole
}

// mergedLayers returns the config and the includes that are merged into it, highest precedence first.
func (c *config) mergedLayers() []*include {
	all := []*include{{config: c}}
	if c.auto != nil {
		all = []*include{{config: c.auto}, {config: c}}
	}
	for _, in := range slices.Backward(c.includes) {
		if in.strategy != "no_merge" {
			all = append(all, in)
		}
	}
	return all
}

// mergedMember returns a member of a section from the file of the highest precedence that sets it, or null.
func (c *config) mergedMember(section string, names ...string) (cty.Value, hcl.Range) {
	return strongestMember(c.mergedLayers(), section, names...)
}

func strongestMember(layers []*include, section string, names ...string) (cty.Value, hcl.Range) {
	var options []cty.Value
	var at hcl.Range
	for _, layer := range layers {
		v := layer.evalSection(section)
		for _, name := range names {
			v = attributeOf(v, name)
		}
		if v.IsNull() {
			continue
		}
		if options == nil {
			at = layer.file.rangeOf(section, names...)
		}
		choices := partial.Choices(v)
		options = append(options, slices.DeleteFunc(slices.Clone(choices), cty.Value.IsNull)...)
		if !layer.maybe && !slices.ContainsFunc(choices, cty.Value.IsNull) {
			return partial.OneOf(options...), at
		}
	}
	return partial.OneOf(append(options, null)...), at
}

// attributeOf returns an attribute of v. It returns null if v lacks the attribute or is itself null.
func attributeOf(v cty.Value, name string) cty.Value {
	switch {
	case v.IsNull():
		return null
	case v.IsKnown() && v.Type().IsObjectType() && !v.Type().HasAttribute(name):
		return null
	}
	return partial.Attr(v, name)
}

// mergedInputs merges the inputs of all layers. A collection that a deep merge combines is unknown.
func (c *config) mergedInputs() cty.Value {
	if c.budget.Previews {
		return c.mergePendingInputs()
	}
	var objects []cty.Value
	combined, weaker := map[string]cty.Value{}, map[string]bool{}
	for _, layer := range slices.Backward(c.mergedLayers()) {
		v := layer.evalSection("inputs")
		if layer.maybe {
			v = partial.OneOf(v, null)
		}
		objects = append(objects, v)
		for _, item := range partial.Elements(v) {
			name, _ := partial.Text(item.Key)
			if weaker[name] && !item.Value.Type().IsPrimitiveType() {
				combined[name] = unknown
			}
			weaker[name] = weaker[name] || layer.strategy == "deep"
		}
	}
	return partial.Merge(append(objects, cty.ObjectVal(combined))...)
}
