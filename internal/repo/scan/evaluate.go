package scan

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// An evaluation is one pass over a stack and its modules (docs/concepts/scan.md#expressions).
// In the zero value only constants are known.
type evaluation struct {
	budget    partial.Budget
	dir       string // where the tool runs
	workspace string // "" is unknown
	files     *fileAccess
	getenv    func(name string) string // the tool's environment; may be nil
	sensitive bool                     // evaluate sensitive variables too

	// variable returns the value of a root variable with the given declaration.
	variable func(name string, declaration map[string]hcl.Expression) cty.Value
	// module returns the directory of the module that a call refers to, or nil. key is the path of the call from the
	// root module, such as a.b.
	module func(caller scope, key string, call *moduleCall) *directory
}

// evaluateStack starts an evaluation of the stack in d.
func (s *scanner) evaluateStack(d *directory, tool, workspace string, given *assignment) scope {
	run := &evaluation{dir: d.path, workspace: workspace, variable: given.rootValue, getenv: given.getenv}
	run.files = &fileAccess{tree: s.tree, root: virtualRoot, home: "/" + machinePath + "home", run: run}
	run.module = func(caller scope, _ string, call *moduleCall) *directory {
		dir := call.target
		if resolved := s.resolveVariableSource(caller, call); resolved != nil {
			dir = resolved.dir
		}
		if dir == "" {
			return nil
		}
		return s.readAs(dir, tool)
	}
	return newScope(&frame{run: run, d: d})
}

// A frame is one instance of a module, or the root module.
type frame struct {
	run    *evaluation
	d      *directory
	key    string
	call   *moduleCall // nil in the root module
	caller *scope      // the calling module's scope; nil if this module's inputs are unknown
	values map[[3]string]cty.Value
}

// A scope evaluates the expressions of one module instance.
type scope struct {
	partial.Scope
	*frame
}

func newScope(f *frame) scope {
	sc := scope{partial.Scope{Budget: &f.run.budget, Names: f}, f}
	if f.run.files != nil {
		sc.Files = moduleFiles{f.run.files, f.d.path}
	}
	return sc
}

// constantScope returns a scope that knows only what holds for every caller of d.
func (d *directory) constantScope() scope { return newScope(&frame{run: &evaluation{}, d: d}) }

func (s scope) evalText(expr hcl.Expression) (string, bool) { return partial.Text(s.Eval(expr)) }

// Resolve implements [partial.Resolver]. It evaluates each reference once; one
// that depends on itself is unknown.
func (f *frame) Resolve(names []string) (cty.Value, int) {
	n := 2
	switch names[0] {
	case "module":
		n = 3
	case "data":
		return f.writtenPath(names), len(names)
	case "archive_file", "local_file", "local_sensitive_file":
		return f.writtenPath(append([]string{"resource"}, names...)), len(names)
	}
	if len(names) < n {
		return cty.DynamicVal, 1
	}
	var ref [3]string
	copy(ref[:], names[:n])
	if f.values == nil {
		f.values = map[[3]string]cty.Value{}
	}
	if _, done := f.values[ref]; !done {
		f.values[ref] = cty.DynamicVal
		f.values[ref] = f.resolveReference(ref[0], ref[1], ref[2])
	}
	return f.values[ref], n
}

func (f *frame) resolveReference(kind, name, output string) cty.Value {
	switch {
	case kind == "local":
		if expr := f.d.fullyParsed().locals[name]; expr != nil {
			return newScope(f).Eval(expr)
		}
	case f.run.dir == "":
	case kind == "var":
		return f.evalVariable(name)
	case kind == "module":
		return f.evalOutput(name, output)
	case (kind == "terraform" || kind == "tofu") && name == "workspace" && f.run.workspace != "":
		return cty.StringVal(f.run.workspace)
	case kind == "path" && name == "module":
		return cty.StringVal(relativeSource(f.run.dir, f.d.path))
	case kind == "path" && name == "root":
		return cty.StringVal(".")
	case kind == "path" && name == "cwd":
		return cty.StringVal(f.run.files.Abs("."))
	}
	return cty.DynamicVal
}

// writtenPath evaluates a reference such as data.archive_file.code.output_path.
func (f *frame) writtenPath(names []string) cty.Value {
	if len(names) == 4 && pathArguments[names[0]+"."+names[1]][names[3]] == outputSite && !f.run.budget.Exhausted() {
		if expr := f.d.fullyParsed().written[strings.Join(names, ".")]; expr != nil {
			return newScope(f).Eval(expr)
		}
	}
	return cty.DynamicVal
}

// evalOutput evaluates an output of a module that has a single instance.
func (f *frame) evalOutput(module, name string) cty.Value {
	call := f.d.callNamed(module)
	if call.repeated || f.run.budget.Exhausted() {
		return cty.DynamicVal
	}
	if child, ok := newScope(f).enterModule(call); ok {
		if expr := child.d.fullyParsed().outputs[name]; expr != nil {
			return child.Eval(expr)
		}
	}
	return cty.DynamicVal
}

// callNamed returns an empty call if d has none of that name.
func (d *directory) callNamed(name string) *moduleCall {
	if i := slices.IndexFunc(d.calls, func(c *moduleCall) bool { return c.name == name }); i >= 0 {
		return d.calls[i]
	}
	return &moduleCall{name: name}
}

// enterModule returns the scope of a called module, unless it is unavailable or calls itself.
func (s scope) enterModule(call *moduleCall) (scope, bool) {
	s.Spend(20)
	key := strings.TrimPrefix(s.key+"."+call.name, ".")
	d := s.run.module(s, key, call)
	if d == nil {
		return scope{}, false
	}
	for outer := &s; outer != nil; outer = outer.caller {
		if outer.d.path == d.path {
			return scope{}, false
		}
	}
	return newScope(&frame{run: s.run, d: d, key: key, call: call, caller: &s}), true
}

// A repetition is the count or for_each of a block.
type repetition struct {
	count, forEach hcl.Expression
	iterator       string // the name of a dynamic block's iterator variable
}

// instanceScopes yields a scope for each instance of a block.
func (s scope) instanceScopes(r repetition) iter.Seq2[scope, partial.Element] {
	return func(yield func(scope, partial.Element) bool) {
		var elements []partial.Element
		switch {
		case r.forEach != nil:
			elements = partial.Elements(s.Eval(r.forEach))
		case r.count != nil:
			elements = partial.Indexes(s.Eval(r.count))
		default:
			yield(s, partial.Element{})
		}
		for e := range s.Each(elements) {
			name, attrs := "count", map[string]cty.Value{"index": e.Key}
			if r.forEach != nil {
				// A resource's for_each cannot be a list, so assume that a conditional converts the list to a set,
				// whose keys are its values.
				if r.iterator == "" && e.Key.Type() == cty.Number {
					e.Key = e.Value
				}
				name, attrs = cmp.Or(r.iterator, "each"), map[string]cty.Value{"key": e.Key, "value": e.Value}
			}
			if !yield(scope{s.With(name, cty.ObjectVal(attrs)), s.frame}, e) {
				return
			}
		}
	}
}

// walkModules visits the root module and every instance of the modules that are wanted
// or lead to a wanted one. When the budget is exhausted, each remaining module is
// visited once with unknown inputs.
func (s scope) walkModules(wanted func(*directory) bool, visit func(scope)) {
	w := walker{wanted, visit, map[string]bool{}, map[string]bool{}}
	w.walkScope(s)
}

type walker struct {
	wanted func(*directory) bool
	visit  func(scope)
	// By module directory: leads caches whether the module leads to a wanted one, and final marks a module that had its
	// last visit after the evaluation budget ran out.
	leads, final map[string]bool
}

func (w walker) walkScope(s scope) {
	w.visit(s)
	for _, call := range s.d.calls {
		if !w.leadsToWanted(s, call) {
			continue
		}
		var r repetition
		if call.repeated {
			args := s.d.fullyParsed().callNamed(call.name).args
			r = repetition{count: args["count"], forEach: args["for_each"]}
		}
		for instance := range s.instanceScopes(r) {
			child, ok := instance.enterModule(call)
			if !ok || w.final[child.d.path] {
				break
			}
			if s.Exhausted() {
				child.caller, w.final[child.d.path] = nil, true
			}
			w.walkScope(child)
		}
	}
}

func (w walker) leadsToWanted(s scope, call *moduleCall) bool {
	child, ok := s.enterModule(call)
	if !ok {
		return false
	}
	leads, done := w.leads[child.d.path]
	if !done {
		// A module with a variable in a call's source always counts, because another instance of the module may resolve
		// that source differently.
		leads = w.wanted(child.d) || hasVariableSource(child.d) ||
			slices.ContainsFunc(child.d.calls, func(c *moduleCall) bool { return w.leadsToWanted(child, c) })
		w.leads[child.d.path] = leads
	}
	return leads
}
