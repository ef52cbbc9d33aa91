//go:build integration

package postgres_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (w world) runCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	stack := w.stack.ID
	return map[string]func(*postgres.Update) error{
		"Run": func(u *postgres.Update) error { _, err := u.Run(ctx, who, w.run, identity.RunRead); return err },
		"Runs": func(u *postgres.Update) error {
			_, _, err := u.Runs(ctx, who, postgres.RunQuery{Stack: stack})
			return err
		},
		"RunLog":    func(u *postgres.Update) error { _, err := u.RunLog(ctx, who, w.run, run.PhasePlan, 0, 1); return err },
		"RunInputs": func(u *postgres.Update) error { _, err := u.RunInputs(ctx, who, stack, postgres.RunCode{}); return err },
		"CreateRun": func(u *postgres.Update) error {
			_, err := u.CreateRun(ctx, who, stack, w.run, "", run.Request{})
			return err
		},
		"ChangeRun": func(u *postgres.Update) error {
			_, err := u.ChangeRun(ctx, who, w.run, "run:cancel", identity.RunApply, func(r *postgres.Run, by run.Actor) error { return r.Cancel(by, "") })
			return err
		},
		"RecoverRun": func(u *postgres.Update) error {
			_, err := u.RecoverRun(ctx, who, w.run, postgres.Recovery{})
			return err
		},
		"ExecutionMode":        func(u *postgres.Update) error { _, err := u.ExecutionMode(ctx, who, stack); return err },
		"StackAgentPool":       func(u *postgres.Update) error { _, err := u.StackAgentPool(ctx, who, stack); return err },
		"RunAttempts":          func(u *postgres.Update) error { _, err := u.RunAttempts(ctx, who, w.run); return err },
		"DefaultExecutionMode": func(u *postgres.Update) error { return u.DefaultExecutionMode(ctx, who, w.stack, run.ModeLocal) },
		"ApprovalRule":         func(u *postgres.Update) error { _, err := u.ApprovalRule(ctx, who, stack); return err },
		"SetApprovalRule":      func(u *postgres.Update) error { return u.SetApprovalRule(ctx, who, stack, gate.ApprovalRequirement{}) },
	}
}

// newRun queues a plan-only run of the world's stack, and leaves the stack in local mode.
func newRun(t *testing.T, store *postgres.Store, w world) string {
	t.Helper()
	ctx, id, digest := t.Context(), "run_"+strings.Repeat("a", 32), "sha256:"+strings.Repeat("a", 64)
	mustUpdate(t, store, func(u *postgres.Update) error {
		c, _, err := u.CreateConfiguration(ctx, w.owner, w.stack.ID, postgres.Configuration{Source: "tfe-api", Speculative: true})
		if err != nil {
			return err
		}
		_, errUpload := u.KeepConfiguration(ctx, w.owner, c.ID, postgres.Archive{Digest: digest, Size: 1})
		errMode := u.DefaultExecutionMode(ctx, w.owner, w.stack, run.ModeRemote)
		_, errRun := u.CreateRun(ctx, w.owner, w.stack.ID, id, digest, run.Request{Configuration: c.ID})
		_, err = u.ChangeStack(ctx, w.owner, w.stack)
		return errors.Join(errUpload, errMode, errRun, err)
	})
	return id
}
