package executor

import (
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/attempt"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/sandbox"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/toolchain"
)

// launch creates the sandbox of a claimed attempt.
func (e *Executor) launch(ctx context.Context, a postgres.Attempt, token identity.Token) error {
	spec, err := e.prepare(ctx, a, token)
	if err == nil {
		if err = e.Sandboxes.Create(ctx, spec); err == nil {
			return e.watch(ctx, a)
		}
		err = problem.New(api.Unavailable, "cannot create a sandbox: %w", err)
	}
	outcome := run.OutcomeFailed
	if control.Retryable(err) {
		outcome = run.OutcomeUncertain
	}
	e.Log.Warn("cannot launch attempt", "run", a.Run, "attempt", a.ID, "error", err)
	return e.Store.EndAttempt(ctx, a, outcome, control.Describe(err))
}

func (e *Executor) prepare(ctx context.Context, a postgres.Attempt, token identity.Token) (spec sandbox.Spec, err error) {
	b := e.Bootstrap
	b.Token = token.Reveal()
	if !strings.HasPrefix(b.Server, "https://") {
		return spec, problem.New(api.Invalid, "remote runs need HTTPS").WithHint("set the server's --public-url to its proxy's https:// address")
	}
	r, err := e.Control.Run(ctx, postgres.Server(), a.Run)
	if err != nil {
		return spec, err
	}
	if b.Tool, err = e.installTool(ctx, a, r); err != nil {
		return spec, err
	}
	mounts, err := e.mountProviders(ctx, a, &b)
	if err != nil {
		return spec, err
	}
	spec = sandbox.Spec{Name: a.ID, Args: []string{attempt.Argument}, ReadOnly: append(mounts, b.Tool), Timeout: max(0, time.Until(a.Deadline)) + time.Minute}
	if a.Phase != run.PhasePolicy {
		spec.Network = sandbox.Public
	}
	spec.Stdin, err = json.Marshal(b)
	return spec, err
}

// installTool returns the path of a run's tool. The first attempt pins it.
func (e *Executor) installTool(ctx context.Context, a postgres.Attempt, r *postgres.Run) (path string, err error) {
	pin := toolchain.Pin{Name: r.Tool.Name, Version: r.Tool.Version, Digest: r.Tool.Digest, Archive: r.ToolArchive}
	if pin.Digest == "" {
		if pin, err = e.Tools.Resolve(ctx, pin.Name, pin.Version); err != nil {
			return "", toolError(err)
		}
		if pin.Archive != "" {
			if err := e.Store.PinRelease(ctx, pin.Name+" "+pin.Version+" "+runtime.GOOS+"_"+runtime.GOARCH, pin.Archive); err != nil {
				return "", err
			}
		}
		_, err := e.Store.ChangeAttempt(ctx, a, func(r *postgres.Run, _ run.Actor) error {
			r.Tool, r.ToolArchive = api.Tool{Name: pin.Name, Version: pin.Version, Digest: pin.Digest}, pin.Archive
			return nil
		})
		if err != nil {
			return "", err
		}
	}
	if path, err = e.Tools.Install(ctx, pin); err != nil {
		return "", toolError(err)
	}
	return path, nil
}

func toolError(err error) error {
	if errors.Is(err, toolchain.ErrUnavailable) {
		return problem.New(api.Unavailable, "%w", err)
	}
	return problem.New(api.Invalid, "%w", err)
}
