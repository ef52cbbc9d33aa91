package pool

import (
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/confine"
)

// A worker is the child's side of a session.
type worker struct {
	engines []policy.Engine
	src     policy.Source
	load    func() (loadedPolicy, error) // compiles on the first call
}

// A loadedPolicy is a policy in the child process. It handles both requests of a session: checking the policy and
// evaluating a plan.
type loadedPolicy struct {
	check    func() (*api.Contract, error)
	evaluate func(step, []byte) (api.Verdict, error)
}

func newWorker(engines []policy.Engine, src policy.Source) *worker {
	w := &worker{engines: engines, src: src}
	w.load = sync.OnceValues(w.compilePolicy)
	return w
}

// handleStep handles one step. A panic ends the session, because it may have left the
// engine inconsistent.
func (w *worker) handleStep(head, raw []byte) (reply []byte, more bool) {
	var next step
	if err := confine.Decode(head, &next); err != nil {
		return nil, false
	}
	var a response
	defer func() {
		if recover() != nil {
			a, more = errorResponse(panicError(w.src)), false
		}
		a.Number = next.Number
		reply = encodeResponse(a)
	}()
	loaded, err := w.load()
	switch {
	case err != nil:
	case next.Op == opCheck:
		a.Contract, err = loaded.check()
	default:
		var v api.Verdict
		v, err = loaded.evaluate(next, raw)
		a.Verdict = &v
		a.Findings = v.Findings
		a.Definitions = v.Definitions
	}
	if err != nil {
		a = errorResponse(err)
	}
	return nil, true
}

func (w *worker) compilePolicy() (loadedPolicy, error) {
	engine, err := engineFor(w.engines, w.src)
	if err != nil {
		return loadedPolicy{}, err
	}
	switch e := engine.(type) {
	case policy.Compiler:
		program, err := e.Compile(w.src)
		return loadedPolicy{
			check: func() (*api.Contract, error) { return program.Contract(), nil },
			evaluate: func(next step, raw []byte) (api.Verdict, error) {
				next.Document.JSON = raw
				return program.Eval(next.Document)
			},
		}, err
	case policy.Preparer:
		prepared, err := e.Prepare(w.src)
		if err != nil {
			return loadedPolicy{}, err
		}
		return loadedPolicy{func() (*api.Contract, error) { return nil, nil }, withDecodedPlan(prepared.Evaluate)}, nil
	}
	return loadedPolicy{
		check:    func() (*api.Contract, error) { return nil, engine.Check(w.src) },
		evaluate: withDecodedPlan(func(p *plan.Plan) (api.Verdict, error) { return engine.Evaluate(w.src, p) }),
	}, nil
}

// withDecodedPlan adapts an engine that needs the decoded plan.
func withDecodedPlan(evaluate func(*plan.Plan) (api.Verdict, error)) func(step, []byte) (api.Verdict, error) {
	return func(next step, raw []byte) (api.Verdict, error) {
		p, err := plan.Decode(raw)
		if err != nil {
			return api.Verdict{}, err
		}
		p.Flags = next.Flags
		return evaluate(p)
	}
}
