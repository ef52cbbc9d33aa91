//go:build integration

package control_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// restoreBeside stores states that the database knows nothing of, and marks it as restored.
func (w runWorld) restoreBeside(keys artifact.Keys, owner string, states ...string) []v1.SurvivingState {
	w.t.Helper()
	store, err := artifact.OpenTree(w.dir, keys)
	w.must(err)
	defer store.Close()
	for _, text := range states {
		w.must(store.Add(w.t.Context(), "state", owner, strings.NewReader(text)))
	}
	w.must(postgres.PauseRestored(w.t.Context(), w.url, "snapshot"))
	found, err := w.FindSurvivingStates(w.t.Context())
	w.must(err)
	return found
}

func TestSurvivingState(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	outdated := w.startRun(run.Request{})
	w.runPlanPhases()
	found := w.restoreBeside(w.keys, w.stack, stateFile(1, "first"), "not a state", stateFile(2, "last"))
	if len(found) != 1 || found[0].Serial != 2 || found[0].Name != "acme/network" {
		t.Fatalf("found %+v", found)
	}

	// Neither the resume nor time ends the hold.
	w.changeLaunchControls(postgres.LaunchControls{})
	w.must(w.ConfirmRun(ctx, w.owner, outdated, ""))
	w.claimAttempt("")
	w.expectCode(api.Refused)(w.CreateRun(ctx, w.owner, w.stack, control.NewRun{}))
	old := time.Now().Add(-2 * control.SweepGrace)
	w.must(filepath.WalkDir(w.dir, func(path string, _ fs.DirEntry, _ error) error { return os.Chtimes(path, old, old) }))
	resumeAgo(t, w.url, 25*time.Hour)
	w.must(w.Sweep(ctx, control.SweepGrace))

	adopt := v1.AdoptSurvivingState{State: found[0].ID}
	for code, who := range map[api.Code]identity.Principal{api.NotFound: w.registerUser(t, "stranger"), api.Forbidden: w.newMember(t, "pat", identity.Applier)} {
		w.expectCode(code)(w.AdoptSurvivingState(ctx, who, adopt))
		w.expectCode(code)(w.OpenSurvivingState(ctx, who, adopt.State))
		w.expectCode(code)(w.Update(ctx, func(u *postgres.Update) error { return u.DiscardSurvivor(ctx, who, adopt.State) }))
		if seen, err := w.SurvivingStates(ctx, who); err != nil || (len(seen) > 0) != (code == api.Forbidden) {
			t.Errorf("%s sees %v, %v", who.Name, seen, err)
		}
	}

	w.must(w.AdoptSurvivingState(ctx, w.other, adopt))
	if _, text := w.currentState(t); text != stateFile(2, "last") {
		t.Errorf("the current state is %s", text)
	}
	w.expectCode(api.Refused)(w.GrantApply(ctx, w.claimAttempt(run.PhaseApply).Attempt))
	w.startRun(run.Request{})
}

func TestSurvivingStateWithoutName(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	const lost = "stk_0000000000000000000000"
	found := w.restoreBeside(w.keys, lost, stateFile(1, "lost"))
	if len(found) != 1 || found[0].Name != lost {
		t.Fatalf("found %+v", found)
	}
	adopt := v1.AdoptSurvivingState{State: found[0].ID, Stack: w.stack}
	w.expectCode(api.Forbidden)(w.AdoptSurvivingState(ctx, w.other, adopt))
	w.must(w.AdoptSurvivingState(ctx, w.owner, adopt))
	if _, text := w.currentState(t); text != stateFile(1, "lost") {
		t.Errorf("the current state is %s", text)
	}
}

func TestSurvivingStateWithoutKey(t *testing.T) {
	w := newRunWorld(t)
	later, err := artifact.ParseRing(artifact.NewKey())
	w.must(err)
	if found := w.restoreBeside(later, w.stack, stateFile(1, "x")); len(found) != 1 || found[0].Readable || found[0].Stack != w.stack {
		t.Errorf("found %+v", found)
	}
}
