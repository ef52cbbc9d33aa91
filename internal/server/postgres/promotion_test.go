//go:build integration

package postgres_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// TestAppliedConfigurationIsCurrent follows a stack through saved plans, then repeats the
// migration, which must find the same version in the history of its runs.
func TestAppliedConfigurationIsCurrent(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w, ctx, n := newWorld(t, store), t.Context(), 0
	start := func(q run.Request) (r *postgres.Run) {
		n++
		mustUpdate(t, store, func(u *postgres.Update) (err error) {
			errMode := u.DefaultExecutionMode(ctx, w.owner, w.stack, run.ModeRemote)
			r, err = u.CreateRun(ctx, w.owner, w.stack.ID, fmt.Sprintf("run_%032x", n), aDigest, q)
			return errors.Join(errMode, err)
		})
		return r
	}
	upload := func(provisional bool) (c postgres.Configuration) {
		n++
		mustUpdate(t, store, func(u *postgres.Update) (err error) {
			if c, _, err = u.CreateConfiguration(ctx, w.owner, w.stack.ID, postgres.Configuration{Source: "terraform", Provisional: provisional}); err == nil {
				_, err = u.KeepConfiguration(ctx, w.owner, c.ID, postgres.Archive{Digest: fmt.Sprintf("sha256:%064x", n), Size: 1})
			}
			return err
		})
		return c
	}
	finish := func(id string, event, end run.Stage) {
		mustUpdate(t, store, func(u *postgres.Update) error {
			_, err := u.ChangeRun(ctx, w.owner, id, "run:cancel", identity.RunApply, func(r *postgres.Run, by run.Actor) error {
				r.Stage, r.Events = end, append(r.Events, run.Event{Action: string(event), At: by.At, By: by.Principal})
				return nil
			})
			return err
		})
	}
	apply := func(q run.Request, end run.Stage) { finish(start(q).ID, run.StageApplying, end) }
	discard := func(q run.Request) { finish(start(q).ID, run.StageDiscarded, run.StageDiscarded) }
	expect := func(when string, want postgres.Configuration) {
		t.Helper()
		mustUpdate(t, store, func(u *postgres.Update) error {
			current, err := u.CurrentConfiguration(ctx, w.owner, w.stack.ID)
			setting, errSetting := u.Setting(ctx, w.owner, w.stack.ID)
			if current != want.ID || setting.Configuration != want.ID {
				t.Errorf("%s: current is %s, and %s in the setting; want %s", when, current, setting.Configuration, want.ID)
			}
			return errors.Join(err, errSetting)
		})
		if got := start(run.Request{PlanOnly: true}).Request.Configuration; got != want.ID {
			t.Errorf("%s: a run uses %s, want %s", when, got, want.ID)
		}
	}
	trigger := run.Request{Source: run.FromTrigger, AutoApply: new(true)}

	first, saved, failed := upload(false), upload(true), upload(true)
	apply(run.Request{Configuration: saved.ID, SavePlan: true, RefreshOnly: true}, run.StageApplied)
	expect("after a refresh", first)
	apply(run.Request{Configuration: saved.ID, SavePlan: true}, run.StageApplied)
	expect("after a saved plan", saved)
	for _, q := range []run.Request{trigger, {Source: run.FromDrift, PlanOnly: true, RefreshOnly: true}} {
		if r := start(q); r.Request.Configuration != saved.ID || r.AutoApply == q.PlanOnly {
			t.Errorf("%s: configuration %s, auto-apply %t", q.Source, r.Request.Configuration, r.AutoApply)
		}
	}
	apply(run.Request{Configuration: first.ID}, run.StageApplied)
	expect("after an overtaken run", first)
	apply(run.Request{Configuration: failed.ID, SavePlan: true}, run.StageFailed)
	expect("after a failed apply", failed)
	if start(trigger).AutoApply {
		t.Error("a trigger applies an outdated configuration without confirmation")
	}

	migration, err := os.ReadFile("migrations/000027_configuration_promotion.up.sql")
	if err == nil {
		_, err = conn.Exec(ctx, strings.Join([]string{"ALTER TABLE configurations DROP COLUMN promoted_at", string(migration)}, ";\n"))
	}
	if err != nil {
		t.Fatal(err)
	}
	expect("after the migration", failed)
	migrated := upload(false)
	expect("after an upload", migrated)

	discard(run.Request{})
	discard(run.Request{Configuration: migrated.ID})
	expect("after discarded runs of an upload that had no run of its own", migrated)
	unwanted := upload(false)
	discard(run.Request{Configuration: unwanted.ID})
	expect("after the discarded run of an upload", migrated)
	retry := start(run.Request{Configuration: unwanted.ID, Source: run.FromUI})
	discard(run.Request{})
	expect("after a retry, and another run's discard", unwanted)
	apply(run.Request{}, run.StageFailed)
	finish(retry.ID, run.StageDiscarded, run.StageDiscarded)
	expect("after the discarded run of an upload that was partly applied", unwanted)
}
