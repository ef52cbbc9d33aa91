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
	"github.com/assize-iac/assize/internal/worker/attempt"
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

func TestOnlyOutdatedRunnersAreRefused(t *testing.T) {
	for name, c := range map[string]struct {
		revision       int
		grantVariables bool
		want           run.Stage
	}{
		"a later release":    {attempt.Revision + 1, false, run.StageApplying},
		"the last release":   {0, true, run.StageApplying},
		"an earlier release": {0, false, run.StageFailed},
	} {
		t.Run(name, func(t *testing.T) {
			w, ctx := newRunWorld(t), t.Context()
			id := w.queueApplyOnlyRun()
			s := session{bootstrap: mint.RunToken(), token: mint.RunToken(), tool: mint.RunToken()}
			var err error
			s.Attempt, err = w.store.ClaimAttempt(ctx, "host", 2, time.Hour, s.bootstrap)
			w.must(err)

			request := s.request()
			request.Revision, request.GrantVariables = c.revision, c.grantVariables
			s.manifest, err = w.OpenSession(ctx, s.bootstrap, request)
			if err == nil {
				w.must(w.GrantApply(ctx, s.Attempt))
			}
			r := w.expectStage(id, c.want)
			if hasApplyOnlyValue(s.manifest) || (err != nil) != strings.Contains(r.Error, "the runner is too old") {
				t.Errorf("the session's error is %v, the run's %q, and the manifest %+v", err, r.Error, s.manifest)
			}
		})
	}
}
