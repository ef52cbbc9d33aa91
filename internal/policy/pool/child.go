package pool

import (
	"encoding/json"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Serve returns the child's handler, which serves one request or the plans of one session.
func Serve(engines []policy.Engine) confine.Work {
	return func() confine.Handler {
		var s *worker
		return func(head, raw []byte) (reply []byte, more bool) {
			if s != nil {
				return s.handleStep(head, raw)
			}
			var req request
			if err := confine.Decode(head, &req); err != nil {
				return nil, false
			}
			if req.Op == opSession {
				s = newWorker(engines, req.Source)
				return encodeResponse(response{}), true
			}
			return encodeResponse(evaluateRequest(engines, req, raw)), false
		}
	}
}

// encodeResponse encodes a response, or returns nil on failure.
func encodeResponse(a response) []byte {
	data, err := json.Marshal(a)
	if err != nil {
		return nil
	}
	return data
}

// evaluateRequest handles a request. A panic becomes an error response, so that an engine bug is reported
// as such, without the values involved.
func evaluateRequest(engines []policy.Engine, req request, raw []byte) (a response) {
	defer func() {
		if recover() != nil {
			a = errorResponse(panicError(req.Source))
		}
	}()
	_, err := engineFor(engines, req.Source)
	if err != nil {
		return errorResponse(err)
	}
	switch req.Op {
	case opLink:
		a.Linkage, err = policy.Link(engines, req.Parts)
	case opTest:
		a.Tests, err = policy.Test(engines, req.Source)
	case opCover:
		a.Lines, err = measureCoverage(engines, req, raw)
	case opQuery:
		a.Value, err = policy.Query(engines, req.Source.Language, req.Expression, raw)
	default:
		err = problem.New(api.Internal, "unknown request")
	}
	if err != nil {
		return errorResponse(err)
	}
	return a
}

func measureCoverage(engines []policy.Engine, req request, raw []byte) ([]api.FileLines, error) {
	p, err := plan.Decode(raw)
	if err != nil {
		return nil, err
	}
	p.Flags = req.Flags
	return policy.Cover(engines, req.Source, p)
}

func engineFor(engines []policy.Engine, src policy.Source) (policy.Engine, error) {
	for _, e := range engines {
		if e.Language() == src.Language {
			return e, nil
		}
	}
	return nil, problem.New(api.Internal, "this build has no %s engine", src.Language)
}

func panicError(src policy.Source) error {
	return problem.New(api.Internal, "the %s engine panicked", src.Language)
}

func errorResponse(err error) response {
	return response{Error: &failure{Code: problem.Code(err), Message: err.Error(), Hint: problem.Hint(err)}}
}
