package httpapi

import (
	"context"
	"io"
	"net/http"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func (s *server) fetchModule(ctx context.Context, r runnerCall) (any, error) {
	fetch := forgehttp.Fetch{Protocol: r.Header.Get("Git-Protocol"), Encoding: r.Header.Get("Content-Encoding")}
	if r.Method == http.MethodPost {
		var err error
		if fetch.Body, err = io.ReadAll(io.LimitReader(r.Body, attempt.ModuleRequestMax+1)); err != nil {
			return nil, problem.New(api.Invalid, "the request body is truncated")
		}
		if len(fetch.Body) > attempt.ModuleRequestMax {
			return nil, problem.New(api.TooLarge, "Git's request exceeds %d MiB", attempt.ModuleRequestMax>>20).WithHint("add depth=1 to the module's source")
		}
	}
	return s.control.FetchModule(ctx, r.attempt, r.PathValue("repository"), fetch)
}
