package policy

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Preparer is an [Engine] that can compile a policy once for many plans.
type Preparer interface {
	// Prepare compiles a policy, or returns an error if it is unusable.
	Prepare(Source) (Prepared, error)
}

// A Prepared evaluates one policy against plans sequentially. A result must not depend on earlier
// plans.
type Prepared interface {
	// Evaluate is [Engine.Evaluate] for the policy.
	Evaluate(*plan.Plan) (api.Verdict, error)
	// Close releases the evaluation's resources.
	Close()
}

// A PreparedFunc is a Prepared that has nothing to close.
type PreparedFunc func(*plan.Plan) (api.Verdict, error)

// Evaluate calls f.
func (f PreparedFunc) Evaluate(p *plan.Plan) (api.Verdict, error) { return f(p) }

// Close does nothing.
func (PreparedFunc) Close() {}

// A Session evaluates one policy as [Evaluate] does, but compiles it only once. It is not safe for
// concurrent use.
type Session struct {
	engine     Engine
	src        Source
	digest     string // src's digest, cached because a large policy may evaluate many plans
	exceptions []ExceptionMatcher
	prepared   Prepared
	err        error // why the policy is unusable
}

// Open starts a session. If the policy is unusable, every verdict is errored. The caller closes it.
func Open(engines []Engine, src Source, exceptions ...ExceptionMatcher) *Session {
	s := &Session{engine: findEngine(engines, src.Language), src: src, digest: src.Digest(), exceptions: exceptions}
	if s.engine == nil {
		s.err = noEngine(src.Language)
		return s
	}
	s.prepared, s.err = preparePolicy(s.engine, src)
	return s
}

func preparePolicy(e Engine, src Source) (p Prepared, err error) {
	defer func() {
		if recover() != nil {
			err = panicError(src.Language)
		}
	}()
	if e, ok := e.(Preparer); ok {
		return e.Prepare(src)
	}
	return PreparedFunc(func(p *plan.Plan) (api.Verdict, error) { return e.Evaluate(src, p) }), nil
}

// Evaluate always returns a verdict, the same as [Evaluate] would.
func (s *Session) Evaluate(p *plan.Plan) api.Verdict {
	return newVerdict(s.engine, s.src, s.digest, p, s.exceptions, func() (api.Verdict, error) {
		if s.err != nil {
			return api.Verdict{}, s.err
		}
		return s.prepared.Evaluate(s.src.Run.describeStack(p))
	})
}

// Close ends the session.
func (s *Session) Close() {
	if s.prepared != nil {
		s.prepared.Close()
	}
}

func noEngine(lang api.Language) error {
	return problem.New(api.Internal, "this build has no %s engine", lang)
}

func panicError(lang api.Language) error {
	return problem.New(api.Internal, "the %s engine panicked", lang)
}
