//go:build integration

package dispatch_test

import (
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestRestorePausesDispatches(t *testing.T) {
	w := newWorld(t)
	w.openPullRequest("net")
	first := w.next()
	first.resolveJobs()
	store, err := postgres.Open(t.Context(), w.server.Database)
	w.must(err)
	defer store.Close()

	w.must(postgres.PauseRestored(t.Context(), w.server.Database, "snapshot"))
	w.execSQL("UPDATE dispatches SET due_at = now()")
	if due, err := store.LeaseDispatches(t.Context(), 0); err != nil || len(due) > 0 {
		t.Fatalf("leased %v, %v", due, err)
	}

	w.execSQL("UPDATE run_attempts SET dispatch = NULL")
	w.must(w.newClient(w.server.Token).Ask(t.Context(), v1.SetLaunchControls{}, nil))
	if second := w.next(); second.resolveRequest() == first.resolveRequest() {
		t.Error("the resume made no new dispatch")
	}
}
