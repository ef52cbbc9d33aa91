package pool

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Prepare implements [policy.Preparer] with a child that is not shared. Compile
// errors are reported with the first plan.
func (e *Engine) Prepare(src policy.Source) (policy.Prepared, error) {
	return &session{engine: e, src: src}, nil
}

// A session is a child that compiles one policy once and evaluates plan after plan.
type session struct {
	key    string // the session's key in the pool
	engine *Engine
	src    policy.Source
	child  *confine.Process // nil before the first request
	number int              // the sequence number of the last request to the child
	used   bool             // the child has evaluated a plan

	checked  bool
	contract *api.Contract
}

// Evaluate implements [policy.Prepared].
func (s *session) Evaluate(p *plan.Plan) (v api.Verdict, err error) {
	err = s.engine.pool.withSlot(s.engine.ctx, func() error {
		v, err = s.evaluatePlan(p)
		return err
	})
	return v, err
}

func (s *session) evaluatePlan(p *plan.Plan) (api.Verdict, error) {
	if len(p.Raw) > maxKeptPlan {
		defer s.Close()
	}
	compiler, ok := s.engine.inner.(policy.Compiler)
	if !ok {
		a, err := s.sendWithRetry(step{Op: opEvaluate, Flags: p.Flags}, p.Raw)
		return a.verdict(err)
	}
	if err := s.checkPolicy(); err != nil {
		return api.Verdict{}, err
	}
	return compiler.EvaluateWith(s, s.src, p)
}

// checkPolicy compiles the policy.
func (s *session) checkPolicy() error {
	if s.checked {
		return nil
	}
	a, err := s.sendWithRetry(step{Op: opCheck}, nil)
	s.checked, s.contract = err == nil, a.Contract
	return err
}

// Contract implements [policy.Program] once the policy is checked.
func (s *session) Contract() *api.Contract {
	if s.contract == nil {
		return nil
	}
	return new(*s.contract)
}

// Eval implements [policy.Program].
func (s *session) Eval(doc policy.Document) (api.Verdict, error) {
	a, err := s.sendWithRetry(step{Op: opEvaluate, Document: doc}, doc.JSON)
	return a.verdict(err)
}

func (s *session) childEnded() bool { return s.child == nil || s.child.Ended() }

// Close ends the child.
func (s *session) Close() {
	if s.child != nil {
		s.child.Close()
	}
}

// sendWithRetry sends one request. CPU and memory limits cover a child's whole life, so if a
// used child dies, a new one gets the request: a verdict must not depend on earlier
// plans (docs/concepts/policy.md#sandbox-and-limits).
func (s *session) sendWithRetry(next step, raw []byte) (response, error) {
	retry := !s.childEnded() && s.used
	a, err := s.sendStep(next, raw)
	if err != nil && s.childEnded() && retry && s.engine.ctx.Err() == nil {
		a, err = s.sendStep(next, raw)
	}
	s.used = s.used || next.Op == opEvaluate
	return a, err
}

// startChild gives the session a new child.
func (s *session) startChild() (err error) {
	if s.engine.task.Limits == (Limits{}) {
		// The child that was started in advance may have timed out while the plan was read from a pipe. If it does not
		// accept the policy, start a new child.
		if s.child = <-early; s.child != nil && s.sendPolicy() == nil {
			return nil
		}
	}
	if s.child, err = s.engine.task.Start(); err != nil {
		return err
	}
	return s.sendPolicy()
}

func (s *session) sendPolicy() error {
	s.number, s.used = 0, false
	src := s.src
	src.Run, src.Mocks = policy.Run{}, nil // the child is reused for later runs, so omit this run's data
	_, err := s.engine.exchangeRequest(s.child, request{Op: opSession, Source: src}, nil, opSession, 0)
	if err != nil {
		s.Close()
	}
	return err
}

func (s *session) sendStep(next step, raw []byte) (response, error) {
	if s.childEnded() {
		if err := s.startChild(); err != nil {
			return response{}, err
		}
	}
	s.number++
	next.Number = s.number
	return s.engine.exchangeRequest(s.child, next, raw, next.Op, s.number)
}

// exchangeRequest sends a request to a child and validates the response. It ends the child if the
// context ends or the child can no longer be trusted.
func (e *Engine) exchangeRequest(child *confine.Process, head any, raw []byte, op string, number int) (response, error) {
	stop := context.AfterFunc(e.ctx, child.Kill)
	body, err := child.Call(head, raw)
	if !stop() {
		child.Close()
		return response{}, interruptedError()
	}
	if err != nil {
		return response{}, err
	}
	a, err := decodeResponse(e.task, op, number, body)
	if err != nil && problem.Code(err) == api.Internal {
		child.Close()
	}
	return a, err
}
