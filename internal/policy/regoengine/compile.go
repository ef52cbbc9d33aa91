package regoengine

import (
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/bundle"
	"github.com/open-policy-agent/opa/v1/storage"

	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/textfile"
)

// A compiledPolicy is a policy ready for evaluation. It is independent of any plan, so Evaluate runs exactly
// the policy that Check accepted.
type compiledPolicy struct {
	contract *input.Contract // nil for conftest's convention
	compiler *ast.Compiler
	options  policy.RegoOptions
	rules    []rule // the conftest-style rules, sorted by namespace and then by name
	notes    []string

	query         ast.Body // evaluates all rules, or the decision, into the variable "answers"
	compiledQuery ast.Body
	queryCompiler ast.QueryCompiler

	data, facts map[string]any
	store       storage.Store
	legacyStore storage.Store // the data as YAML 1.1 reads it; nil if that equals store
	ambiguous   []string      // the words, such as yes, that YAML 1.1 reads as booleans

	bindings map[string]*binding // by the document's top-level keys
}

// compilePolicy rejects every policy that can be shown, without a plan, to be unusable
// (docs/concepts/policy.md#outcomes). Compiler errors come before Assize's checks: a policy that
// does not compile has no types to inspect, and its author needs the first cause.
func compilePolicy(src policy.Source) (*compiledPolicy, error) {
	caps, err := conventionCapabilities()
	if err != nil {
		return nil, err
	}
	modules, err := parsePolicy(src.Files, caps)
	if err != nil {
		return nil, err
	}
	c := &compiledPolicy{options: src.Rego, bindings: map[string]*binding{}}
	if c.contract, err = selectContract(modules, src.Rego); err != nil {
		return nil, err
	}
	if c.contract != nil {
		if caps, err = decisionCapabilities(); err != nil {
			return nil, err
		}
		// Parse again, because a policy with a decision contract may use less of Rego's syntax.
		if modules, err = parsePolicy(src.Files, caps); err != nil {
			return nil, err
		}
	}
	if err := c.loadDocuments(); err != nil {
		return nil, err
	}
	if err := toPack(src, modules, c.data).verifyManifest(src.Bundle); err != nil {
		return nil, err
	}
	remarks, err := c.linkModules(modules, caps, src.Files)
	if err != nil {
		return nil, err
	}
	if c.contract != nil {
		err = c.buildDecisionQuery()
	} else {
		err = c.findConftestRules(modules, src.Rego)
	}
	if err != nil {
		return nil, err
	}
	if err := c.checkUnusedSets(); err != nil {
		return nil, err
	}
	if err := literalPatterns(c.compiler); err != nil {
		return nil, err
	}
	if err := fileAccess(c.compiler); err != nil {
		return nil, err
	}
	c.notes = append(c.notes, strictNotes(remarks)...)
	c.traceDefinitions()
	addTypeIndex(c.compiler)
	return c, nil
}

// findConftestRules finds the rules that follow conftest's convention and builds their query.
func (c *compiledPolicy) findConftestRules(modules map[string]*ast.Module, opts policy.RegoOptions) (err error) {
	modules, used := withoutHelpers(modules, c.compiler)
	if c.rules, err = chooseRules(modules, opts); err != nil {
		return err
	}
	c.notes = leftOut(modules, c.rules)
	for i, r := range c.rules {
		c.rules[i].mayBeHelper = used[r.ref.String()]
		if err := r.canFire(c.compiler.TypeEnv); err != nil {
			return err
		}
	}
	return c.buildQuery()
}

// parsePolicy is parseModules for a whole policy, which must have more than tests.
func parsePolicy(files []policy.File, caps *ast.Capabilities) (map[string]*ast.Module, error) {
	modules, err := parseModules(files, caps)
	if err != nil {
		return nil, err
	}
	if len(modules) == 0 {
		return nil, evaluationError("the policy contains no Rego file").WithHint("pass a .rego file or a directory that contains one")
	}
	for name := range modules {
		if !policy.IsRegoTest(name) {
			return modules, nil
		}
	}
	// Reject a policy that has only tests. conftest would pass it with "0 tests".
	return nil, evaluationError("the policy contains only tests").WithHint("files that end in _test.rego test a policy; name the policy too")
}

// parseModules reads the modules among files by their extension, as conftest does, but
// case-insensitively, because a skipped file would silently pass.
func parseModules(files []policy.File, caps *ast.Capabilities) (map[string]*ast.Module, error) {
	modules := map[string]*ast.Module{}
	for _, f := range files {
		if path.Ext(strings.ToLower(f.Name)) != bundle.RegoExt {
			continue
		}
		m, err := parseFile(f, caps)
		if err != nil {
			return nil, err
		}
		if policy.IsRegoTest(f.Name) {
			m.Rules = withoutTests(m.Rules)
			m.Imports = neededImports(m)
		}
		modules[f.Name] = m
	}
	return modules, nil
}

// withoutTests leaves out the tests of a test file. conftest loads the file like any other, and its
// other content is part of the policy; but no verdict depends on a test, and tests print and stub
// built-ins that no policy may call.
func withoutTests(rules []*ast.Rule) []*ast.Rule {
	var kept []*ast.Rule
	for _, r := range rules {
		name := strings.TrimPrefix(headName(r), "todo_")
		if !strings.HasPrefix(name, "test_") {
			kept = append(kept, r)
		}
	}
	return kept
}

// neededImports removes the imports that only a test file's tests use, which strict mode would report as
// unused.
func neededImports(m *ast.Module) []*ast.Import {
	used := map[ast.Var]bool{}
	for _, r := range m.Rules {
		ast.WalkVars(r, func(v ast.Var) bool {
			used[v] = true
			return false
		})
	}
	return slices.DeleteFunc(slices.Clone(m.Imports), func(i *ast.Import) bool {
		path, _ := i.Path.Value.(ast.Ref)
		return path.HasPrefix(ast.DefaultRootRef) && !used[i.Name()]
	})
}

// parseFile parses a file as v0 only if it is not valid v1: most public policies for plans are in
// v0, and one directory may hold both, which conftest's --rego-version cannot express. A file that
// is valid in both means the same in both. Annotations are read, as in conftest, so that a broken
// one is an error.
func parseFile(f policy.File, caps *ast.Capabilities) (*ast.Module, error) {
	var err error
	if f.Data, err = textfile.ToUTF8(f.Data); err != nil {
		return nil, evaluationError("%s: %v", f.Name, err)
	}
	opts := ast.ParserOptions{RegoVersion: ast.RegoV1, ProcessAnnotation: true, Capabilities: caps}
	m, errV1 := ast.ParseModuleWithOpts(f.Name, string(f.Data), opts)
	if errV1 == nil {
		return m, nil
	}
	opts.RegoVersion = ast.RegoV0
	m, errV0 := ast.ParseModuleWithOpts(f.Name, string(f.Data), opts)
	if errV0 == nil {
		return m, nil
	}
	// A file that lacks the keywords of Rego v1 was written as v0, so report the v0 parser's error.
	if strings.Contains(errV1.Error(), "keyword is required") {
		return nil, explainErrors(errV0, f)
	}
	return nil, explainErrors(errV1, f)
}

// linkModules compiles the modules and returns the remarks of strict mode. Like conftest,
// it accepts a policy that has some, which takes a second pass. The compiler erases
// print calls, except in a decision, whose capabilities refuse them.
func (c *compiledPolicy) linkModules(modules map[string]*ast.Module, caps *ast.Capabilities, files []policy.File) (remarks ast.Errors, err error) {
	for _, strict := range []bool{true, false} {
		c.compiler = ast.NewCompiler().WithCapabilities(caps).WithEnablePrintStatements(c.contract != nil).WithStrict(strict)
		c.compiler.Compile(modules)
		if !c.compiler.Failed() {
			return remarks, nil
		}
		remarks = c.compiler.Errors
	}
	return nil, explainErrors(remarks, files...)
}

// maxShown limits the diagnostics in one error. The first usually causes the rest.
const maxShown = 5

// explainErrors combines OPA's diagnostics into one error. Quoting them is safe, because at this stage
// they concern only the policy's source, never a plan.
func explainErrors(err error, files ...policy.File) error {
	var all ast.Errors
	var one *ast.Error
	switch {
	case errors.As(err, &all) && len(all) > 0:
	case errors.As(err, &one):
		all = ast.Errors{one}
	default:
		return evaluationError("the policy does not compile: %w", err)
	}
	var texts []string
	hint := "correct the policy"
	for _, e := range all[:min(maxShown, len(all))] {
		if name, at := forbiddenBuiltin(e, files); name != "" {
			texts = append(texts, name+" is not allowed ("+at+")")
			hint = "policies call pure functions only: no network, file, randomness or environment, and in a decision no clock or printing"
			continue
		}
		texts = append(texts, e.Message+" ("+formatPosition(e.Location)+")")
	}
	return evaluationError("%s", strings.Join(texts, "; ")).WithHint("%s", hint)
}

var (
	undefinedFunction = lazy.Regexp(`^(?:undefined function|deprecated built-in function calls in expression:) (\S+)$`)
	mention           = lazy.Regexp(`\b(?:with|as)\s+([a-z_][\w.]*)`)
)

// forbiddenBuiltin returns the built-in that e concerns, if any, and its position
// (docs/reference/rego.md#built-ins). The compiler reports a built-in that the manifest lacks as an
// undefined function, which would suggest a typo. OPA's columns point at the expression, ours at
// the name.
func forbiddenBuiltin(e *ast.Error, files []policy.File) (name, at string) {
	if e.Location == nil {
		return "", ""
	}
	loc := *e.Location
	line, start := sourceLine(&loc, files)
	if m := undefinedFunction().FindStringSubmatch(e.Message); m != nil {
		name = m[1]
		if name == "internal.print" {
			name = "print" // the compiled form of print
		}
		if i := strings.Index(line[start:], name); i >= 0 {
			loc.Col = start + i + 1
		}
	} else if e.Code == ast.UnsafeVarErr || strings.HasPrefix(e.Message, "with keyword") {
		// OPA's error does not name a forbidden built-in in a `with` clause, so search the line for it. For "with f as
		// http.send" OPA reports an unsafe variable http, and for "with http.send as f", a missing document.
		for _, m := range mention().FindAllStringSubmatchIndex(line, -1) {
			if mentioned := line[m[2]:m[3]]; !inManifest(mentioned) && isBuiltin(mentioned) {
				name, loc.Col = mentioned, m[2]+1
			}
		}
	}
	if !isBuiltin(name) {
		return "", ""
	}
	return name, formatPosition(&loc)
}

// sourceLine returns the source line of loc and the offset of loc within it.
func sourceLine(loc *ast.Location, files []policy.File) (line string, start int) {
	for _, f := range files {
		if f.Name != loc.File {
			continue
		}
		lines := strings.Split(string(f.Data), "\n")
		if loc.Row < 1 || loc.Row > len(lines) {
			return "", 0
		}
		line = lines[loc.Row-1]
		return line, min(max(loc.Col-1, 0), len(line))
	}
	return "", 0
}
