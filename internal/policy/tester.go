package policy

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Tester is an [Engine] whose language has tests of its own.
type Tester interface {
	// Test runs the tests that are part of a policy. An error means that none
	// could be run.
	Test(Source) ([]api.RegoTest, error)
}

// A Coverer is an [Engine] that can report which lines of a policy were evaluated.
type Coverer interface {
	// Cover evaluates the plan and returns the lines, by file.
	Cover(Source, *plan.Plan) ([]api.FileLines, error)
}

// A ContractEngine is an [Engine] that supports decision contracts.
type ContractEngine interface {
	// Contract returns a policy's contract, or nil if it has none, or an error if the policy is
	// unusable.
	Contract(Source) (*api.Contract, error)
}

// A Querier is an [Engine] whose language supports queries.
type Querier interface {
	// Query evaluates an expression over a document, both given as text, and returns JSON.
	Query(expression string, document []byte) ([]byte, error)
}

// Query evaluates an expression of a language over a document in JSON.
func Query(engines []Engine, lang api.Language, expression string, document []byte) (out []byte, err error) {
	defer func() {
		if recover() != nil {
			err = panicError(lang)
		}
	}()
	if e, ok := findEngine(engines, lang).(Querier); ok {
		return e.Query(expression, document)
	}
	return nil, problem.New(api.Internal, "this build has no queries in %s", lang)
}

// Contract is like [Check], but also returns the policy's contract
// (docs/reference/decision.md#requirements), or nil.
func Contract(engines []Engine, src Source) (c *api.Contract, err error) {
	defer func() {
		if recover() != nil {
			err = panicError(src.Language)
		}
	}()
	if e, ok := findEngine(engines, src.Language).(ContractEngine); ok {
		return e.Contract(src)
	}
	return nil, Check(engines, src)
}

// Test runs a policy's own tests, if its language has any.
func Test(engines []Engine, src Source) (tests []api.RegoTest, err error) {
	defer func() {
		if recover() != nil {
			err = panicError(src.Language)
		}
	}()
	if e, ok := findEngine(engines, src.Language).(Tester); ok {
		return e.Test(src)
	}
	return nil, nil
}

// Cover returns the lines of a policy that were evaluated for a plan, if its language supports
// coverage.
func Cover(engines []Engine, src Source, p *plan.Plan) (lines []api.FileLines, err error) {
	defer func() {
		if recover() != nil {
			err = panicError(src.Language)
		}
	}()
	if e, ok := findEngine(engines, src.Language).(Coverer); ok {
		return e.Cover(src, p)
	}
	return nil, nil
}

// RegoTestSuffixes returns the endings of Rego files that hold tests.
func RegoTestSuffixes() []string { return []string{"_test.rego", ".test.rego", "_tests.rego"} }

// IsRegoTest reports whether a file holds Rego tests, by its name.
func IsRegoTest(name string) bool {
	return slices.ContainsFunc(RegoTestSuffixes(), func(suffix string) bool { return strings.HasSuffix(strings.ToLower(name), suffix) })
}
