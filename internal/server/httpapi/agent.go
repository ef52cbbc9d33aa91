package httpapi

import (
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// agentRoutes registers the protocol of assize agent.
func (s *server) agentRoutes(mux *http.ServeMux, failed func(*http.Request, error)) {
	mux.Handle(agentRoute(s, failed, control.Queue.Poll))
	mux.Handle(agentRoute(s, failed, control.Queue.Requirements))
	mux.Handle(agentRoute(s, failed, control.Queue.OpenProvider))
	mux.Handle(agentRoute(s, failed, withoutResult(control.Queue.Report)))
	mux.Handle(agentRoute(s, failed, withoutResult(control.Queue.Leave)))
	mux.Handle(agentRoute(s, failed, withoutResult(control.Queue.PinTool)))
}

func withoutResult[In any](do func(control.Queue, context.Context, In) error) func(control.Queue, context.Context, In) (nothing, error) {
	return func(q control.Queue, ctx context.Context, in In) (nothing, error) { return nothing{}, do(q, ctx, in) }
}

// agentRoute ignores unknown fields, so that an agent of another version gets a response.
func agentRoute[In httpbind.Request, Out any](s *server, failed func(*http.Request, error), do func(control.Queue, context.Context, In) (Out, error)) (string, http.HandlerFunc) {
	var request In
	return request.Route(), protocolHandler(failed, func(r *http.Request) (any, error) {
		q, err := s.control.AgentQueue(r.Context(), bearerToken(r))
		if err != nil {
			return nil, err
		}
		var in In
		if text, err := io.ReadAll(io.LimitReader(r.Body, 1<<20)); err != nil || json.Unmarshal(text, &in) != nil {
			return nil, problem.New(api.Invalid, "invalid request body: must be a JSON object of at most 1 MiB")
		}
		return do(q, r.Context(), in)
	})
}
