// Package pool runs a policy engine in pooled, sandboxed child processes,
// because Rego and CUE cannot limit their own memory or time. Any failure in a
// child is an error, and only a validated response is passed on.
package pool

import (
	"context"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/confine"
)

// Work names the child process's task, which [Serve] implements.
const Work = "judge"

// Limits bound one child. Zero means the default.
type Limits = confine.Limits

// evaluationMessages holds the wording of policy evaluation errors.
var evaluationMessages = confine.Messages{
	Do: "evaluate", Doing: "evaluation", Subject: "the policy", Response: "the verdict",
	LessWork:     "look for large generated lists, nested loops and combinations of many disjunctions, or check a smaller plan",
	TooLargeHint: "report each violation once, and leave large values out of the findings",
}

// An Engine runs inner in child processes.
type Engine struct {
	inner policy.Engine
	task  confine.Task
	pool  *Pool
	ctx   context.Context
	links *linkCache
}

// Confine returns an engine whose children belong to the pool. The binary's main
// must register [Serve] for inner as [Work].
func (p *Pool) Confine(inner policy.Engine, limits Limits) *Engine {
	return &Engine{
		inner: inner, task: confine.Task{Work: Work, Limits: limits, Words: evaluationMessages},
		pool: p, ctx: context.Background(), links: &linkCache{results: map[string]policy.Linkage{}},
	}
}

// WithContext implements [policy.Cancellable]: the child is killed when ctx ends.
func (e *Engine) WithContext(ctx context.Context) policy.Engine {
	bound := *e
	bound.ctx = ctx
	return &bound
}

// Language returns the inner engine's language.
func (e *Engine) Language() api.Language { return e.inner.Language() }

// Evaluator returns the inner engine's evaluator.
func (e *Engine) Evaluator() string { return e.inner.Evaluator() }

// Check also runs in a child, because compilation is unbounded too.
func (e *Engine) Check(src policy.Source) error {
	return e.pool.withSession(e, src, (*session).checkPolicy)
}

// Evaluate implements [policy.Engine].
func (e *Engine) Evaluate(src policy.Source, p *plan.Plan) (v api.Verdict, err error) {
	err = e.pool.withSession(e, src, func(s *session) error {
		v, err = s.evaluatePlan(p)
		return err
	})
	return v, err
}

// maxLinks bounds the entries of a linkCache.
const maxLinks = 1024

// A linkCache holds the results of Link, which every stack asks for.
type linkCache struct {
	sync.Mutex
	results map[string]policy.Linkage
}

// Link implements [policy.Linker].
func (e *Engine) Link(parts []policy.Source) (policy.Linkage, error) {
	var key string
	for _, part := range parts {
		key += cacheKey(e, part) + "\n"
	}
	e.links.Lock()
	defer e.links.Unlock()
	if linkage, ok := e.links.results[key]; ok {
		return linkage, nil
	}
	a, err := e.runChild(request{Op: opLink, Source: policy.Source{Language: e.Language()}, Parts: parts}, nil)
	if err != nil {
		return policy.Linkage{}, err
	}
	if slices.ContainsFunc(a.Linkage.Together, func(i int) bool { return i < 0 || i >= len(parts) }) {
		return policy.Linkage{}, e.task.Improper()
	}
	if len(e.links.results) >= maxLinks {
		clear(e.links.results)
	}
	e.links.results[key] = a.Linkage
	return a.Linkage, nil
}

// Test implements [policy.Tester]. Tests are confined because they can loop, like policies.
func (e *Engine) Test(src policy.Source) ([]api.RegoTest, error) {
	if _, ok := e.inner.(policy.Tester); !ok {
		return nil, nil
	}
	a, err := e.runChild(request{Op: opTest, Source: src}, nil)
	return a.Tests, err
}

// Cover implements [policy.Coverer].
func (e *Engine) Cover(src policy.Source, p *plan.Plan) ([]api.FileLines, error) {
	if _, ok := e.inner.(policy.Coverer); !ok {
		return nil, nil
	}
	a, err := e.runChild(request{Op: opCover, Source: src, Flags: p.Flags}, p.Raw)
	return a.Lines, err
}

// Contract implements [policy.ContractEngine]. If the inner engine does not, it behaves like Check.
func (e *Engine) Contract(src policy.Source) (contract *api.Contract, err error) {
	err = e.pool.withSession(e, src, func(s *session) error {
		err := s.checkPolicy()
		contract = s.Contract()
		return err
	})
	return contract, err
}

// Query implements [policy.Querier] if the inner engine does. Queries are confined because they can
// loop, like policies.
func (e *Engine) Query(expression string, document []byte) ([]byte, error) {
	query := *e
	query.task.Words = confine.Messages{Do: "answer", Doing: "answering", Subject: "the query", Response: "the answer",
		LessWork: lessOfQuery, TooLargeHint: lessOfQuery}
	a, err := query.runChild(request{Op: opQuery, Source: policy.Source{Language: e.Language()}, Expression: expression}, document)
	return a.Value, err
}

const lessOfQuery = "simplify the query: look for nested loops and combinations of many disjunctions"

// Pack implements [policy.Packer] for an inner engine that does. It runs in this process, because
// Check has just read the same input within the limits.
func (e *Engine) Pack(src policy.Source) (*policy.OPA, error) {
	if p, ok := e.inner.(policy.Packer); ok {
		return p.Pack(src)
	}
	return nil, nil
}

// runChild runs one child for one request.
func (e *Engine) runChild(req request, raw []byte) (a response, err error) {
	err = e.pool.withSlot(e.ctx, func() error {
		child, err := e.task.Start()
		if err != nil {
			return err
		}
		defer child.Close()
		a, err = e.exchangeRequest(child, req, raw, req.Op, 0)
		return err
	})
	return a, err
}
