package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/assize-iac/assize/internal/server/dispatch"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// ActionsHandler serves /actions/, the requests of GitHub Actions jobs.
func ActionsHandler(e *dispatch.Executor, failed func(*http.Request, error)) http.Handler {
	mux := http.NewServeMux()
	handle := func(route string, do func(http.ResponseWriter, *http.Request) error) {
		mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
			if err := do(w, r); err != nil {
				failed(r, err)
				writeError(w, err)
			}
		})
	}
	handle(jobRoute(e.Resolve))
	handle(jobRoute(e.Claim))
	handle(jobRoute(e.ShowRun))
	handle(jobRoute(func(ctx context.Context, token string, in attempt.Check) (struct{}, error) {
		return struct{}{}, e.Check(ctx, token, in)
	}))
	handle(attempt.BinaryRoute, func(w http.ResponseWriter, r *http.Request) error {
		file, err := e.OpenBinary(r.Context(), r.PathValue("dispatch"), r.URL.Query().Get("platform"))
		if err == nil {
			defer file.Close()
			http.ServeContent(w, r, "", time.Time{}, file)
		}
		return err
	})
	return mux
}

func jobRoute[In httpbind.Request, Out any](do func(context.Context, string, In) (Out, error)) (string, func(http.ResponseWriter, *http.Request) error) {
	var request In
	return request.Route(), func(w http.ResponseWriter, r *http.Request) error {
		var in In
		if err := httpbind.Decode(httpbind.Source{Path: r.PathValue, Query: r.URL.RawQuery, Header: r.Header, Body: r.Body}, &in); err != nil {
			return err
		}
		out, err := do(r.Context(), bearerToken(r), in)
		if err != nil {
			return err
		}
		return writeDocument(w, http.StatusOK, out)
	}
}
