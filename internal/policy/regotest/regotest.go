// Package regotest extends the Rego engine with unit tests and line coverage.
package regotest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/cover"
	"github.com/open-policy-agent/opa/v1/rego"
	"github.com/open-policy-agent/opa/v1/storage/inmem"
	"github.com/open-policy-agent/opa/v1/tester"
	"github.com/open-policy-agent/opa/v1/topdown"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine"
)

// testTimeout limits a single test. The process that runs all tests has its own overall limit.
const testTimeout = time.Minute

// An Engine evaluates Rego policies and runs their tests.
type Engine struct{ regoengine.Engine }

// New returns the engine.
func New() Engine { return Engine{regoengine.New()} }

// Test implements [policy.Tester]: it runs the same tests as `opa test`, with the built-ins allowed
// in evaluation (docs/reference/testing.md#rego-tests).
func (Engine) Test(src policy.Source) ([]api.RegoTest, error) {
	loaded, err := regoengine.Tests(src)
	if err != nil || loaded == nil {
		return nil, err
	}
	results, err := tester.NewRunner().
		SetCompiler(loaded.Compiler).
		SetStore(inmem.NewFromObject(loaded.Data)).
		SetModules(loaded.Modules).
		SetTimeout(testTimeout).
		SetParallel(1).
		AddCustomBuiltins(testerBuiltins(loaded.Builtins)).
		RaiseBuiltinErrors(src.Rego.BuiltinErrors != policy.BuiltinErrorsWarn).
		RunTests(context.Background(), nil)
	if err != nil {
		return nil, regoengine.Explain(err, src.Files...)
	}
	var found []*tester.Result
	for r := range results {
		found = append(found, r)
	}
	slices.SortFunc(found, func(a, b *tester.Result) int {
		return cmp.Or(a.Location.Compare(b.Location), strings.Compare(a.Name, b.Name))
	})
	var out []api.RegoTest
	for _, r := range found {
		out = append(out, convertResult(r))
	}
	return out, nil
}

// testerBuiltins adapts built-ins to the test runner. A failure ends the test.
func testerBuiltins(builtins map[string]*topdown.Builtin) (out []*tester.Builtin) {
	for name, b := range builtins {
		call := func(ctx rego.BuiltinContext, operands []*ast.Term) (result *ast.Term, err error) {
			if err := b.Func(ctx, operands, func(t *ast.Term) error { result = t; return nil }); err != nil {
				return nil, rego.NewHaltError(err)
			}
			return result, nil
		}
		out = append(out, &tester.Builtin{Decl: b.Decl, Func: rego.FunctionDyn(&rego.Function{Name: name, Decl: b.Decl.Decl}, call)})
	}
	return out
}

func convertResult(r *tester.Result) api.RegoTest {
	t := api.RegoTest{Name: r.Package + "." + r.Name, Position: fmt.Sprintf("%s:%d", r.Location.File, r.Location.Row), Outcome: api.Passed}
	switch {
	case r.Error != nil:
		t.Outcome, t.Error = api.Errored, regoengine.Explain(r.Error).Error()
	case r.Fail:
		t.Outcome, t.Error = api.Failed, strings.Join(failingCases(r.SubResults), ", ")
	case r.Skip:
		t.Outcome = api.Skipped
	}
	return t
}

// failingCases names the cases of one test that failed.
func failingCases(cases tester.SubResultMap) (names []string) {
	for name, sub := range cases.Iter {
		if sub.Fail {
			names = append(names, strings.Join(name, "/"))
		}
	}
	return names
}

// Cover implements [policy.Coverer] with OPA's coverage. Tests are excluded, since they do not
// evaluate plans.
func (Engine) Cover(src policy.Source, p *plan.Plan) ([]api.FileLines, error) {
	tracer := cover.New()
	modules, err := regoengine.Trace(src, p, tracer)
	if err != nil {
		return nil, err
	}
	report := tracer.Report(modules)
	var out []api.FileLines
	for _, f := range src.Files {
		if r := report.Files[f.Name]; r != nil && !policy.IsRegoTest(f.Name) {
			out = append(out, api.FileLines{File: f.Name, Covered: startRows(r.Covered), Missed: startRows(r.NotCovered)})
		}
	}
	return out, nil
}

// startRows returns the distinct start lines of ranges. A rule's range contains those of its body.
func startRows(ranges []cover.Range) []int {
	out := []int{}
	for _, r := range ranges {
		out = append(out, r.Start.Row)
	}
	slices.Sort(out)
	return slices.Compact(out)
}
