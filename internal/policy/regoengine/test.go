package regoengine

import (
	"errors"
	"path"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/bundle"
	"github.com/open-policy-agent/opa/v1/topdown"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
)

// A TestSuite is a policy with its tests, ready to be compiled and run.
type TestSuite struct {
	Modules  map[string]*ast.Module
	Compiler *ast.Compiler // removes print calls, which is harmless because no verdict depends on a test
	Data     map[string]any
	Builtins map[string]*topdown.Builtin // conftest's parsers
}

// Tests reads a policy with its tests; nil when there are none.
func Tests(src policy.Source) (*TestSuite, error) {
	caps, err := conventionCapabilities()
	if err != nil {
		return nil, err
	}
	t, tests := &TestSuite{Modules: map[string]*ast.Module{}, Builtins: configParsers(src.Mocks)}, 0
	for _, f := range src.Files {
		if path.Ext(strings.ToLower(f.Name)) != bundle.RegoExt {
			continue
		}
		if t.Modules[f.Name], err = parseFile(f, caps); err != nil {
			return nil, err
		}
		if policy.IsRegoTest(f.Name) {
			tests++
		}
	}
	if tests == 0 {
		return nil, nil
	}
	caps.Builtins = append(caps.Builtins, ast.InternalTestCase) // a built-in that OPA's test runner itself uses
	t.Compiler = ast.NewCompiler().WithCapabilities(caps)
	t.Data, err = mergeData(src.Rego.Data)
	return t, err
}

// Explain describes a policy's compile or evaluation error without quoting a value.
func Explain(err error, files ...policy.File) error {
	var stopped *topdown.Error
	if errors.As(err, &stopped) {
		// Tests see no plan, so a parser's own error is safe to show.
		if name, _, _ := strings.Cut(stopped.Message, ":"); configParsers(nil)[name] != nil {
			return evaluationError("%s (%s)", stopped.Message[strings.LastIndex(stopped.Message, name+":"):], formatPosition(stopped.Location))
		}
		return explainFailure(err)
	}
	return explainErrors(err, files...)
}

// Trace evaluates a plan under a tracer and returns the modules as written, before compilation adds
// to them.
func Trace(src policy.Source, p *plan.Plan, tracer topdown.QueryTracer) (map[string]*ast.Module, error) {
	c, err := compilePolicy(src)
	if err != nil {
		return nil, err
	}
	doc, err := documentFor(c.Contract(), src.Run, p)
	if err != nil {
		return nil, err
	}
	doc.Causes = listCauses(src, p)
	b, err := c.bindingFor(doc)
	if err != nil {
		return nil, err
	}
	input, err := b.convertInput(doc, b.seen)
	if err != nil {
		return nil, err
	}
	if _, _, err := c.run(evaluation{input: input, store: c.store, now: doc.Now, tracer: tracer, unindexed: true}); err != nil {
		return nil, err
	}
	caps, err := conventionCapabilities()
	if err != nil {
		return nil, err
	}
	return parsePolicy(src.Files, caps)
}
