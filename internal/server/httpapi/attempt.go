package httpapi

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strconv"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A runnerCall is a request of the runner protocol.
type runnerCall struct {
	*http.Request
	token   identity.Token
	attempt postgres.Attempt // zero when opening the session
}

func (s *server) runnerRoutes() map[string]func(context.Context, runnerCall) (any, error) {
	c := s.control
	return map[string]func(context.Context, runnerCall) (any, error){
		attempt.SessionRoute: withBody(func(ctx context.Context, r runnerCall, in attempt.Session) (any, error) {
			return c.OpenSession(ctx, r.token, in)
		}),
		attempt.HeartbeatRoute: withBody(func(ctx context.Context, r runnerCall, in attempt.Heartbeat) (any, error) {
			return c.Heartbeat(ctx, r.token, r.attempt, in)
		}),
		attempt.ResultRoute: withBody(func(ctx context.Context, r runnerCall, in attempt.Result) (any, error) {
			return nothing{}, c.EndAttempt(ctx, r.attempt, in)
		}),
		attempt.PinRoute: withBody(func(ctx context.Context, r runnerCall, in attempt.PinTool) (any, error) {
			return nothing{}, c.PinTool(ctx, r.attempt, in)
		}),
		attempt.GrantRoute: func(ctx context.Context, r runnerCall) (any, error) {
			return c.GrantApply(ctx, r.attempt)
		},
		attempt.DownloadRoute: func(ctx context.Context, r runnerCall) (any, error) {
			return c.OpenAttemptFile(ctx, r.attempt, run.File(r.PathValue("name")))
		},
		attempt.UploadRoute: func(ctx context.Context, r runnerCall) (any, error) {
			return nothing{}, c.StoreAttemptFile(ctx, r.attempt, run.File(r.PathValue("name")), r.Body)
		},
		attempt.ProviderUseRoute: func(ctx context.Context, r runnerCall) (any, error) {
			return nothing{}, c.UseProvider(ctx, r.attempt, r.PathValue("digest"))
		},
		attempt.ProviderUploadRoute: func(ctx context.Context, r runnerCall) (any, error) {
			return nothing{}, c.StoreProvider(ctx, r.attempt, r.PathValue("digest"), r.Body)
		},
		attempt.ProviderHandOverRoute: withBody(func(ctx context.Context, r runnerCall, in attempt.ProviderPlace) (any, error) {
			return nothing{}, c.HandOverProvider(ctx, r.attempt, r.PathValue("digest"), in)
		}),
		attempt.ProviderDownloadRoute: func(ctx context.Context, r runnerCall) (any, error) {
			return c.OpenProvider(ctx, r.attempt, r.PathValue("digest"))
		},
		attempt.SchemaUploadRoute: func(ctx context.Context, r runnerCall) (any, error) {
			return nothing{}, c.StoreSchema(ctx, r.attempt, r.PathValue("digest"), r.Body)
		},
		attempt.SchemaDownloadRoute: func(ctx context.Context, r runnerCall) (any, error) {
			return c.OpenSchema(ctx, r.attempt, r.PathValue("digest"))
		},
		attempt.ModuleRefsRoute: s.fetchModule,
		attempt.ModulePackRoute: s.fetchModule,
		attempt.LogRoute: func(ctx context.Context, r runnerCall) (any, error) {
			sequence, err := strconv.ParseInt(r.PathValue("sequence"), 10, 64)
			if err != nil {
				return nil, notFoundError()
			}
			return nothing{}, c.AppendLog(ctx, r.attempt, sequence, r.Body)
		},
	}
}

func withBody[In any](do func(context.Context, runnerCall, In) (any, error)) func(context.Context, runnerCall) (any, error) {
	return func(ctx context.Context, r runnerCall) (any, error) {
		var in In
		if text, err := io.ReadAll(io.LimitReader(r.Body, 64<<10)); err != nil || json.Unmarshal(text, &in) != nil {
			return nil, problem.New(api.Invalid, "invalid request body: must be a JSON object of at most 64 KiB")
		}
		return do(ctx, r, in)
	}
}

// runnerHandler authenticates a runner.
func (s *server) runnerHandler(do func(context.Context, runnerCall) (any, error), failed func(*http.Request, error)) http.HandlerFunc {
	return protocolHandler(failed, func(r *http.Request) (any, error) {
		token, err := identity.ParseToken(bearerToken(r))
		call := runnerCall{Request: r, token: token}
		if err == nil && r.Pattern != attempt.SessionRoute {
			call.attempt, err = s.control.AuthenticateRunner(r.Context(), token)
		}
		if err != nil {
			return nil, err
		}
		return do(r.Context(), call)
	})
}

// protocolHandler responds to a runner or an agent. do returns nothing, a reader or a document.
func protocolHandler(failed func(*http.Request, error), do func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		out, err := do(r)
		if err != nil {
			failed(r, err)
			writeError(w, err)
			return
		}
		switch out := out.(type) {
		case nothing:
			w.WriteHeader(http.StatusNoContent)
		case io.ReadCloser:
			defer out.Close()
			_, err = io.Copy(w, out)
		default:
			// writeDocument is not used, because it turns nil slices into [], which would break a warrant's checksum.
			w.Header().Set("Content-Type", "application/json")
			err = json.NewEncoder(w).Encode(out)
		}
		if err != nil {
			failed(r, err)
			panic(http.ErrAbortHandler)
		}
	}
}

func (s *server) listAttempts(ctx context.Context, who identity.Principal, in v1.ListAttempts) (v1.Attempts, error) {
	all, err := s.control.RunAttempts(ctx, who, in.Run)
	return v1.Attempts{Items: all}, err
}
