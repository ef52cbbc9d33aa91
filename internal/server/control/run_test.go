//go:build integration

package control_test

import (
	"context"
	"crypto/rand"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A runWorld has a remote stack, and plays executor and runner itself.
type runWorld struct {
	world
	t *testing.T
}

func newRunWorld(t *testing.T) runWorld {
	t.Parallel()
	w := runWorld{newWorld(t), t}
	w.must(w.ChangeRunSettings(t.Context(), w.owner, w.stack, nil, func(s *run.Settings) { s.ExecutionMode, s.AssessmentsEnabled = run.ModeRemote, true }))
	w.uploadVersion(t, "\x1f\x8b\x08first")
	return w
}

// must fails the test if the last result is an error.
func (w runWorld) must(results ...any) {
	w.t.Helper()
	if err := results[len(results)-1]; err != nil {
		w.t.Fatal(err)
	}
}

func (w runWorld) expectCode(code api.Code) func(...any) {
	return func(results ...any) {
		w.t.Helper()
		if err, _ := results[len(results)-1].(error); err == nil || problem.Code(err) != code {
			w.t.Fatalf("got %v, want %s", err, code)
		}
	}
}

func (w runWorld) startRun(q run.Request) string {
	w.t.Helper()
	r, err := w.CreateRun(w.t.Context(), w.owner, w.stack, control.NewRun{Request: q})
	w.must(err)
	return r.ID
}

func (w runWorld) expectStage(id string, stage run.Stage) *postgres.Run {
	w.t.Helper()
	r, err := w.Run(w.t.Context(), w.owner, id)
	w.must(err)
	if r.Stage != stage {
		w.t.Fatalf("run is %s (%s), want %s", r.Stage, r.Error, stage)
	}
	return r
}

type session struct {
	postgres.Attempt
	bootstrap, token, tool identity.Token
	manifest               attempt.Manifest
}

func (s session) request() attempt.Session {
	return attempt.Session{Protocol: attempt.Protocol, Revision: attempt.Revision, Digest: s.token.Digest(), ToolDigest: s.tool.Digest(), Extracts: true}
}

// claimAttempt opens the next attempt, which must be of phase; "" expects none.
func (w runWorld) claimAttempt(phase run.Phase) session {
	w.t.Helper()
	s := session{bootstrap: mint.RunToken(), token: mint.RunToken(), tool: mint.RunToken()}
	var err error
	s.Attempt, err = w.store.ClaimAttempt(w.t.Context(), "host", 2, time.Hour, s.bootstrap)
	w.must(err)
	if s.Phase != phase {
		w.t.Fatalf("claimed %q, want %q", s.Phase, phase)
	}
	if phase != "" {
		w.must(w.store.ChangeAttempt(w.t.Context(), s.Attempt, func(r *postgres.Run, _ run.Actor) error {
			r.Tool = api.Tool{Name: "tofu", Version: "1", Digest: "d"}
			return nil
		}))
		s.manifest, err = w.OpenSession(w.t.Context(), s.bootstrap, s.request())
		w.must(err)
	}
	return s
}

func (w runWorld) succeedAttempt(s session, files ...run.File) {
	w.t.Helper()
	for _, f := range files {
		w.must(w.StoreAttemptFile(w.t.Context(), s.Attempt, f, strings.NewReader(`{"format_version":"1.2","planned_values":{}}`)))
	}
	w.must(w.EndAttempt(w.t.Context(), s.Attempt, attempt.Result{Outcome: run.OutcomeSucceeded, Changes: true}))
	w.must(w.store.ReleaseAttempt(w.t.Context(), s.Attempt))
}

func (w runWorld) runPlanPhases() {
	w.t.Helper()
	w.succeedAttempt(w.claimAttempt(run.PhasePlan), run.FileDependencies, run.FilePlan)
	w.succeedAttempt(w.claimAttempt(run.PhasePolicy), run.FilePlanJSON)
}

func (w runWorld) startApply() session {
	w.t.Helper()
	w.startRun(run.Request{AutoApply: new(true)})
	w.runPlanPhases()
	s := w.claimAttempt(run.PhaseApply)
	w.must(w.GrantApply(w.t.Context(), s.Attempt))
	return s
}

func (w runWorld) writeState(s session, serial int) error {
	who, err := w.Authenticate(w.t.Context(), s.tool.Reveal())
	if err == nil {
		_, err = w.pushState(w.t.Context(), who, stateRequest(int64(serial), stateFile(serial, "x")), stateFile(serial, "x"))
	}
	return err
}

func TestRunQueue(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	w.lockStack(t, w.other)
	first, second, third := w.startRun(run.Request{}), w.startRun(run.Request{}), w.startRun(run.Request{})
	speculative := w.startRun(run.Request{PlanOnly: true})
	w.runPlanPhases()
	w.expectStage(speculative, run.StageFinished)
	w.must(w.DiscardRun(ctx, w.owner, first, "")) // must not release another holder's lock
	w.expectStage(second, run.StageQueued)
	w.unlockStack(t, w.other)
	w.must(w.store.AdvanceRuns(ctx))
	w.runPlanPhases()
	w.expectStage(second, run.StageNeedsApproval)
	w.expectStage(third, run.StageQueued)
	w.must(w.ForceExecuteRun(ctx, w.owner, third))
	w.expectStage(second, run.StageDiscarded)
	w.expectStage(third, run.StagePlanQueued)
}

func TestRunnerAuthority(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	w.must(w.CreateVariable(ctx, w.owner, w.stack, postgres.Variable{Category: "env", Key: "KEY", Sensitive: true}, "secret"))
	id := w.startRun(run.Request{AutoApply: new(true)})
	w.must(w.CreateVariable(ctx, w.owner, w.stack, postgres.Variable{Category: "env", Key: "LATER"}, "x"))
	s := w.claimAttempt(run.PhasePlan)
	if v := s.manifest.Inputs.Variables; len(v) != 1 || v[0].Value != "secret" {
		t.Errorf("variables: %+v", v)
	}
	over := w.expectCode(api.Unauthenticated)
	over(w.OpenSession(ctx, s.bootstrap, session{token: mint.RunToken(), tool: mint.RunToken()}.request()))
	w.must(w.OpenSession(ctx, s.bootstrap, s.request()))
	w.must(w.AuthenticateRunner(ctx, s.token))
	over(w.OpenSession(ctx, s.bootstrap, s.request()))
	over(w.AuthenticateRunner(ctx, s.tool))
	w.expectCode(api.Forbidden)(w.writeState(s, 1))
	w.expectCode(api.Forbidden)(w.GrantApply(ctx, s.Attempt))
	w.expectCode(api.Forbidden)(w.StoreAttemptFile(ctx, s.Attempt, run.FilePlanJSON, strings.NewReader("{}")))
	w.must(w.StoreAttemptFile(ctx, s.Attempt, run.FilePlan, strings.NewReader("a")))
	w.expectCode(api.Conflict)(w.StoreAttemptFile(ctx, s.Attempt, run.FilePlan, strings.NewReader("b")))
	w.succeedAttempt(s, run.FileDependencies)

	render := w.claimAttempt(run.PhasePolicy)
	over(w.writeState(render, 1))
	if render.manifest.Inputs.Variables != nil {
		t.Error("the policy phase has variables")
	}
	w.succeedAttempt(render, run.FilePlanJSON)
	apply := w.claimAttempt(run.PhaseApply)
	w.expectCode(api.Forbidden)(w.writeState(apply, 1))
	grant, err := w.GrantApply(ctx, apply.Attempt)
	w.must(errors.Join(err, run.Refuse(gate.Decide(grant.Facts).Refusals())))
	over(w.writeState(s, 1))
	w.must(w.writeState(apply, 1))
	w.succeedAttempt(apply)
	w.expectStage(id, run.StageApplied)
	over(w.writeState(apply, 2))
}

// Earlier releases stored false as the default, which is no choice.
func TestStoredRuleExcludesAuthors(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	w.executeSQL(t, `INSERT INTO approval_rules VALUES ($1, '{"required": 1, "no_self_approval": false}')`, w.stack)
	id := w.startRun(run.Request{})
	w.runPlanPhases()
	w.expectCode(api.Refused)(w.ApproveRun(ctx, w.owner, id, "", ""))
	w.must(w.ChangeRunSettings(ctx, w.owner, w.stack, new(gate.NewApprovalRequirement(1, nil, true)), func(*run.Settings) {}))
	w.must(w.ApproveRun(ctx, w.owner, id, "", ""))
	w.expectStage(id, run.StageApplyQueued)
}

func TestModeOfNewStack(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	var noExecutor error
	w.ConfigureRuns(control.RunOptions{CheckExecutor: func(context.Context) error { return noExecutor }})
	expectMode := func(name, asked, want string) {
		t.Helper()
		s, err := w.CreateStack(ctx, w.owner, "acme", "", name, asked)
		w.must(err)
		if x, _, err := w.RunSettings(ctx, w.owner, s.ID); err != nil || x.ExecutionMode != want {
			t.Errorf("%s: mode %q, %v; want %s", name, x.ExecutionMode, err, want)
		}
	}
	expectMode("uncovered", "", run.ModeLocal)
	w.update(t, func(u *postgres.Update) error {
		set := postgres.NewResource(postgres.PolicySet, w.org)
		set.Name, set.Settings = "base", []byte(`{"global":true,"vcs-repo":{"identifier":"acme/policies"}}`)
		_, err := u.CreateResource(ctx, w.owner, set)
		return err
	})
	expectMode("covered", "", run.ModeRemote)

	noExecutor = errors.New("no sandbox")
	if _, err := w.CreateStack(ctx, w.owner, "acme", "", "exempt", ""); err == nil || !strings.Contains(problem.Hint(err), "create exempt --execution-mode local") {
		t.Errorf("without an executor: %v", err)
	}
	expectMode("exempt", run.ModeLocal, run.ModeLocal)
}

func TestRunPermissions(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	planner, forbidden := w.newMember(t, "pat", identity.Planner), w.expectCode(api.Forbidden)
	w.must(w.ChangeRunSettings(ctx, w.owner, w.stack, nil, func(s *run.Settings) { s.AutoApply = true }))
	forbidden(w.CreateRun(ctx, w.newMember(t, "ray", identity.Reader), w.stack, control.NewRun{}))
	forbidden(w.CreateRun(ctx, planner, w.stack, control.NewRun{Request: run.Request{AutoApply: new(true)}}))
	forbidden(w.ChangeRunSettings(ctx, w.other, w.stack, &gate.ApprovalRequirement{Required: 1}, func(*run.Settings) {}))
	r, err := w.CreateRun(ctx, planner, w.stack, control.NewRun{})
	w.must(err)
	w.runPlanPhases()
	w.expectStage(r.ID, run.StageNeedsApproval)
	forbidden(w.ConfirmRun(ctx, planner, r.ID, ""))
	forbidden(w.CancelRun(ctx, planner, w.startRun(run.Request{}), ""))

	w.must(w.ChangeRunSettings(ctx, w.owner, w.stack, &gate.ApprovalRequirement{Required: 1, NoSelfApproval: true}, func(*run.Settings) {}))
	w.expectCode(api.Refused)(w.ApproveRun(ctx, w.owner, r.ID, "", "")) // uploaded the configuration
	w.expectCode(api.Stale)(w.ApproveRun(ctx, w.other, r.ID, "sha256:other", ""))
	w.must(w.ApproveRun(ctx, w.other, r.ID, "", ""))
	s := w.claimAttempt(run.PhaseApply)
	w.executeSQL(t, "DELETE FROM grants WHERE user_id = $1", w.other.ID)
	w.expectCode(api.Refused)(w.GrantApply(ctx, s.Attempt))
	w.expectStage(r.ID, run.StageNeedsApproval)
}

func TestRunCapacityAndPause(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	id := w.startRun(run.Request{AutoApply: new(true)})
	w.runPlanPhases()
	s := w.claimAttempt(run.PhaseApply)
	w.update(t, func(u *postgres.Update) error {
		return u.SetLaunchControls(ctx, w.owner, postgres.LaunchControls{PauseRuns: true, PauseApplies: true, Reason: "freeze"})
	})
	w.expectCode(api.Refused)(w.CreateRun(ctx, w.owner, w.stack, control.NewRun{}))
	w.expectCode(api.Refused)(w.GrantApply(ctx, s.Attempt))
	w.expectStage(id, run.StageApplyQueued)
	w.claimAttempt("")
	w.update(t, func(u *postgres.Update) error { return u.SetLaunchControls(ctx, w.owner, postgres.LaunchControls{}) })
	w.startRun(run.Request{PlanOnly: true})
	w.claimAttempt(run.PhaseApply)
	w.claimAttempt("") // the first sandbox is not yet known to be gone
	w.must(w.store.ReleaseAttempt(ctx, s.Attempt))
	w.claimAttempt(run.PhasePlan)
}

func TestRunnerCutOff(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	saved := w.startRun(run.Request{SavePlan: true})
	lost := w.claimAttempt(run.PhasePlan)
	w.must(w.store.AbandonSilentAttempts(ctx, 0))
	w.expectCode(api.Unauthenticated)(w.StoreAttemptFile(ctx, lost.Attempt, run.FilePlan, strings.NewReader("late")))
	w.runPlanPhases()

	s := w.startApply()
	w.must(w.store.AbandonSilentAttempts(ctx, 0))
	w.expectStage(s.Run, run.StageUncertain)
	w.must(w.writeState(s, 1))
	w.succeedAttempt(s)
	w.expectStage(s.Run, run.StageApplied)
	w.must(w.store.AdvanceRuns(ctx))
	w.expectStage(saved, run.StageDiscarded)
}

func TestRunRecovery(t *testing.T) {
	for serial, importable := range map[int]bool{1: false, 3: true} {
		t.Run(strconv.Itoa(serial), func(t *testing.T) {
			w, ctx := newRunWorld(t), t.Context()
			s := w.startApply()
			next := w.startRun(run.Request{})
			w.must(w.writeState(s, 2))
			w.must(w.StoreAttemptFile(ctx, s.Attempt, run.FileEmergency, strings.NewReader(stateFile(serial, "unsaved"))))
			w.succeedAttempt(s)
			x := control.Recovery{Reason: "checked", ImportEmergency: true}
			w.expectCode(api.Stale)(w.RecoverRun(ctx, w.other, s.Run, x))
			x.State = w.expectStage(s.Run, run.StageUncertain).After.ID
			w.expectStage(next, run.StageQueued)
			if !importable {
				w.expectCode(api.Refused)(w.RecoverRun(ctx, w.other, s.Run, x))
				x.ImportEmergency = false
			}
			w.must(w.RecoverRun(ctx, w.other, s.Run, x))
			w.expectStage(next, run.StagePlanQueued)
			if _, text := w.currentState(t); strings.Contains(text, "unsaved") != importable {
				t.Errorf("state: %s", text)
			}
		})
	}
}

func TestLogOfADeletedRun(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	id := w.startRun(run.Request{})
	s := w.claimAttempt(run.PhasePlan)
	w.must(w.conn.Exec(ctx, "DELETE FROM runs WHERE id = $1", id))
	if err := w.AppendLog(ctx, s.Attempt, 0, strings.NewReader("late")); err == nil || problem.Code(err) == api.Internal {
		t.Errorf("got %v, want the attempt to be over", err)
	}
}

func TestRunLogsAndRetention(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	id := w.startRun(run.Request{})
	s, want := w.claimAttempt(run.PhasePlan), ""
	for i := range int64(7) {
		chunk := strings.Repeat(rand.Text(), 9000)
		want += chunk
		w.must(w.AppendLog(ctx, s.Attempt, i, strings.NewReader(chunk)))
		w.must(w.AppendLog(ctx, s.Attempt, i, strings.NewReader(chunk)))
		w.expectCode(api.Conflict)(w.AppendLog(ctx, s.Attempt, i, strings.NewReader("other")))
		w.expectCode(api.Conflict)(w.AppendLog(ctx, s.Attempt, i+2, strings.NewReader("gap")))
	}
	w.must(w.CancelRun(ctx, w.owner, id, ""))
	w.must(w.EndAttempt(ctx, s.Attempt, attempt.Result{Outcome: run.OutcomeCanceled}))
	read := func() (text string) {
		for {
			log, err := w.ReadLog(ctx, w.owner, id, control.LogQuery{Phase: run.PhasePlan, Offset: int64(len(text)), Limit: 100_003})
			w.must(err)
			if len(log.Text) == 0 {
				return text
			}
			text += string(log.Text)
		}
	}
	for range 3 {
		if got := read(); got != want+"\nThe run was canceled.\n" {
			t.Fatalf("read %d bytes after writing %d", len(got), len(want))
		}
		w.must(w.ArchiveLogs(ctx, postgres.ArchiveLogs{Run: id}))
		w.must(w.store.ExpireRuns(ctx, time.Hour))
	}
	w.must(w.store.ExpireRuns(ctx, 0))
	var kept int
	w.must(w.conn.QueryRow(ctx, "SELECT count(*) FROM artifact_references WHERE kind IN ('log', 'run_input')").Scan(&kept))
	if got := read(); kept != 0 || !strings.Contains(got, "retention") {
		t.Errorf("%d references and %.80q remain", kept, got)
	}
}

func TestDriftRunsUseTheAppliedConfiguration(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	s := w.startApply()
	w.succeedAttempt(s)
	w.uploadVersion(t, "\x1f\x8b\x08unreviewed")
	w.must(w.StartDriftRuns(ctx, time.Hour))
	w.claimAttempt("")
	w.executeSQL(t, "UPDATE runs SET ended_at = ended_at - interval '2 hours'")
	w.must(errors.Join(w.StartDriftRuns(ctx, time.Hour), w.StartDriftRuns(ctx, time.Hour)))
	m := w.claimAttempt(run.PhasePlan).manifest
	w.claimAttempt("")
	if !m.Request.PlanOnly || !m.Request.RefreshOnly || m.Files[run.FileConfiguration] != s.manifest.Files[run.FileConfiguration] {
		t.Errorf("%+v", m)
	}
}
