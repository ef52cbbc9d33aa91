//go:build integration

package control_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const applyOnlyValue = "canary-writing"

// queueApplyOnlyRun returns a run with an apply-only variable, whose apply is queued.
func (w runWorld) queueApplyOnlyRun() string {
	variable := v1.VariableValue{VariableName: v1.VariableName{Key: "KEY", Env: true, ApplyOnly: true}, Value: applyOnlyValue, Sensitive: true}
	w.must(w.ChangeVariables(w.t.Context(), w.owner, postgres.VariableOwner{Stack: w.stack}, "", v1.VariableChanges{Set: []v1.VariableValue{variable}}))

	id := w.startRun(run.Request{AutoApply: new(true)})
	w.runPlanPhases()
	return id
}

func (w runWorld) changeLaunchControls(controls postgres.LaunchControls) {
	w.update(w.t, func(u *postgres.Update) error { return u.SetLaunchControls(w.t.Context(), w.owner, controls) })
}

func hasApplyOnlyValue(response any) bool {
	return strings.Contains(fmt.Sprint(response), applyOnlyValue)
}

func TestApplyOnlyVariablesComeWithTheGrant(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	id := w.queueApplyOnlyRun()

	refused := w.claimAttempt(run.PhaseApply)
	w.expectStage(id, run.StageApplyQueued)
	w.changeLaunchControls(postgres.LaunchControls{PauseApplies: true, Reason: "freeze"})
	grant, err := w.GrantApply(ctx, refused.Attempt)
	w.expectCode(api.Refused)(err)
	if hasApplyOnlyValue(refused.manifest) || hasApplyOnlyValue(grant) {
		t.Error("a refused attempt got the variable")
	}

	w.changeLaunchControls(postgres.LaunchControls{})
	s := w.claimAttempt(run.PhaseApply)
	for range 2 { // the first response may be lost
		grant, err := w.GrantApply(ctx, s.Attempt)
		w.must(err)
		if !s.manifest.GrantHasVariables || !hasApplyOnlyValue(grant) {
			t.Errorf("announced: %t, granted: %+v", s.manifest.GrantHasVariables, grant.Variables)
		}
	}
	w.expectCode(api.Unauthenticated)(w.GrantApply(ctx, refused.Attempt))
}

func TestApplyOnlyVariablesOfAnOlderRunner(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	id := w.queueApplyOnlyRun()
	open := func(afterClaim postgres.LaunchControls) (s session, err error) {
		s = session{bootstrap: mint.RunToken(), token: mint.RunToken(), tool: mint.RunToken()}
		s.Attempt, err = w.store.ClaimAttempt(ctx, "host", 2, time.Hour, s.bootstrap)
		w.must(err)
		w.changeLaunchControls(afterClaim)

		request := s.request()
		request.GrantVariables = false
		s.manifest, err = w.OpenSession(ctx, s.bootstrap, request)
		return s, err
	}

	s, err := open(postgres.LaunchControls{PauseApplies: true, Reason: "freeze"})
	w.expectCode(api.Refused)(err)
	if hasApplyOnlyValue(s.manifest) {
		t.Error("a refused attempt got the variable")
	}

	w.changeLaunchControls(postgres.LaunchControls{})
	s, err = open(postgres.LaunchControls{})
	w.must(err)
	w.expectStage(id, run.StageApplying)
	if !hasApplyOnlyValue(s.manifest.Inputs.Variables) {
		t.Error("the granted attempt lacks the variable")
	}

	w.must(w.GrantApply(ctx, s.Attempt))
	w.succeedAttempt(s)
	w.expectStage(id, run.StageApplied)
}
