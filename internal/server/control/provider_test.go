//go:build integration

package control_test

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

func TestProviderStore(t *testing.T) {
	w, ctx, dir := newRunWorld(t), t.Context(), t.TempDir()
	var packed bytes.Buffer
	w.must(os.WriteFile(filepath.Join(dir, "terraform-provider-a"), []byte("a"), 0o755))
	w.must(archive.PackProvider(&packed, dir))
	digest, err := archive.HashProvider(dir)
	w.must(err)
	other := strings.Repeat("0", 64)

	for i := range 2 {
		w.startRun(run.Request{PlanOnly: true})
		s := w.claimAttempt(run.PhasePlan)
		if i == 0 {
			w.expectCode(api.Invalid)(w.StoreProvider(ctx, s.Attempt, other, bytes.NewReader(packed.Bytes())))
			w.expectCode(api.Invalid)(w.UseProvider(ctx, s.Attempt, "../a"))
			w.must(w.StoreProvider(ctx, s.Attempt, digest, &packed))
		} else {
			foreign := s.Attempt
			foreign.Organisation = "org_other"
			w.expectCode(api.NotFound)(w.UseProvider(ctx, foreign, digest))
		}
		w.expectCode(api.NotFound)(w.UseProvider(ctx, s.Attempt, other))
		w.must(w.StoreProvider(ctx, s.Attempt, digest, strings.NewReader("must not replace it")))
		w.succeedAttempt(s, run.FileDependencies, run.FilePlan)

		s = w.claimAttempt(run.PhasePolicy)
		w.expectCode(api.Forbidden)(w.UseProvider(ctx, s.Attempt, digest))
		stored, err := w.OpenProvider(ctx, s.Attempt, digest)
		w.must(err)
		w.must(archive.VerifyProvider(stored, digest))
		stored.Close()
		w.succeedAttempt(s, run.FilePlanJSON)
	}

	w.must(w.store.ExpireRuns(ctx, 1))
	w.startRun(run.Request{PlanOnly: true})
	w.expectCode(api.NotFound)(w.UseProvider(ctx, w.claimAttempt(run.PhasePlan).Attempt, digest))
}

// A fakeCache has one package, once it has been taken.
type fakeCache struct {
	dir   string
	taken bool
}

func (c *fakeCache) TakeProvider(_, _, _ string, from attempt.ProviderPlace) error {
	if from.Work == "" {
		return fs.ErrNotExist
	}
	c.taken = true
	return nil
}

func (c *fakeCache) PackProvider(_ context.Context, w io.Writer, _, _ string) error {
	if !c.taken {
		return fs.ErrNotExist
	}
	return archive.PackProvider(w, c.dir)
}

func TestProviderHandOver(t *testing.T) {
	for name, unstored := range map[string]chan struct{}{"alone": make(chan struct{}, 1), "one of several replicas": nil} {
		t.Run(name, func(t *testing.T) {
			w, ctx, cache := newRunWorld(t), t.Context(), &fakeCache{dir: t.TempDir()}
			w.must(os.WriteFile(filepath.Join(cache.dir, "terraform-provider-a"), []byte("a"), 0o755))
			digest, err := archive.HashProvider(cache.dir)
			w.must(err)
			w.UseProviderCache(cache, unstored)

			w.startRun(run.Request{PlanOnly: true})
			s := w.claimAttempt(run.PhasePlan)
			w.expectCode(api.NotFound)(w.HandOverProvider(ctx, s.Attempt, digest, attempt.ProviderPlace{}))
			w.expectCode(api.Invalid)(w.HandOverProvider(ctx, s.Attempt, "../a", attempt.ProviderPlace{Work: "a"}))
			w.must(w.HandOverProvider(ctx, s.Attempt, digest, attempt.ProviderPlace{Work: "a"}))
			w.succeedAttempt(s, run.FileDependencies, run.FilePlan)
			s = w.claimAttempt(run.PhasePolicy)
			w.expectCode(api.Forbidden)(w.HandOverProvider(ctx, s.Attempt, digest, attempt.ProviderPlace{Work: "a"}))

			if unstored != nil {
				busy, err := w.store.HasAttempts(ctx)
				if len(unstored) != 1 || !busy {
					t.Fatalf("got %d signals and busy %t (%v), want one signal from a busy server", len(unstored), busy, err)
				}
				// A package that has left the cache is no error, and is stored if it returns.
				cache.taken = false
				w.must(w.StoreCachedProviders(ctx))
				w.expectCode(api.NotFound)(w.OpenProvider(ctx, s.Attempt, digest))
				cache.taken = true
				w.must(w.StoreCachedProviders(ctx))
			}
			stored, err := w.OpenProvider(ctx, s.Attempt, digest)
			w.must(err)
			defer stored.Close()
			w.must(archive.VerifyProvider(stored, digest))
			if left, err := w.store.UnstoredProviders(ctx); len(left) > 0 || err != nil {
				t.Errorf("still unstored: %v, %v", left, err)
			}
		})
	}
}

// planWithProviders ends the plan phase of a new run that uses a package for each content.
func (w runWorld) planWithProviders(use run.HostUse, contents ...string) (id string) {
	w.t.Helper()
	id, ctx := w.startRun(run.Request{PlanOnly: true}), w.t.Context()
	s := w.claimAttempt(run.PhasePlan)
	for _, content := range contents {
		dir, packed := w.t.TempDir(), new(bytes.Buffer)
		w.must(os.WriteFile(filepath.Join(dir, "terraform-provider-a"), []byte(content), 0o755))
		w.must(archive.PackProvider(packed, dir))
		digest, err := archive.HashProvider(dir)
		w.must(err)
		w.must(w.StoreProvider(ctx, s.Attempt, digest, packed))
		w.expectCode(api.Forbidden)(w.StoreSchema(ctx, s.Attempt, digest, strings.NewReader("planted")))
	}
	for _, f := range []run.File{run.FileDependencies, run.FilePlan} {
		w.must(w.StoreAttemptFile(ctx, s.Attempt, f, strings.NewReader("content")))
	}
	w.must(w.EndAttempt(ctx, s.Attempt, attempt.Result{Outcome: run.OutcomeSucceeded, HostUse: use}))
	w.must(w.store.ReleaseAttempt(ctx, s.Attempt))
	return id
}

// extractSchema ends an extraction, which stores the schema unless that is "". It returns the provider's digest.
func (w runWorld) extractSchema(schema string) string {
	w.t.Helper()
	s, ctx := w.claimAttempt(run.PhasePolicy), w.t.Context()
	w.expectCode(api.Forbidden)(w.StoreSchema(ctx, s.Attempt, strings.Repeat("0", 64), strings.NewReader("planted")))
	if schema != "" {
		w.must(w.StoreSchema(ctx, s.Attempt, s.manifest.Extract, strings.NewReader(schema)))
		w.must(w.StoreSchema(ctx, s.Attempt, s.manifest.Extract, strings.NewReader("must not replace it")))
	}
	w.must(w.EndAttempt(ctx, s.Attempt, attempt.Result{Outcome: run.OutcomeSucceeded, Extracted: true}))
	w.must(w.store.ReleaseAttempt(ctx, s.Attempt))
	return s.manifest.Extract
}

// renderPlan ends a policy attempt that extracts nothing, and gets this schema for digest.
func (w runWorld) renderPlan(digest, want string) {
	w.t.Helper()
	s := w.claimAttempt(run.PhasePolicy)
	stored, _ := w.OpenSchema(w.t.Context(), s.Attempt, digest)
	if got, _ := io.ReadAll(stored); s.manifest.Extract != "" || string(got) != want {
		w.t.Fatalf("the attempt extracts %q and reads %q, want %q", s.manifest.Extract, got, want)
	}
	w.expectCode(api.Forbidden)(w.StoreSchema(w.t.Context(), s.Attempt, digest, strings.NewReader("planted")))
	w.succeedAttempt(s, run.FilePlanJSON)
}

func TestSharedSchemas(t *testing.T) {
	w := newRunWorld(t)
	w.planWithProviders("", "a")
	w.renderPlan("", "")

	id := w.planWithProviders(run.HostEnabled, "a")
	a := w.extractSchema("schema")
	w.renderPlan(a, "schema")
	if r := w.expectStage(id, run.StageFinished); r.Retries != 0 {
		t.Errorf("the extraction counts as %d retries", r.Retries)
	}

	// A failed extraction is not repeated.
	w.planWithProviders(run.HostEnabled, "a", "b")
	w.renderPlan(w.extractSchema(""), "")

	for _, change := range []string{"content = 'damaged'", "queue = 'another pool'"} {
		w.must(w.conn.Exec(t.Context(), "UPDATE provider_schemas SET "+change))
		w.planWithProviders(run.HostEnabled, "a")
		w.renderPlan(w.extractSchema(change), change)
	}

	w.planWithProviders(run.HostEnabled, "c")
	job := w.claimAttempt(run.PhasePolicy)
	w.must(w.conn.Exec(t.Context(), "UPDATE run_attempts SET queue = 'actions', extracts = NULL WHERE id = $1", job.ID))
	if digest, err := w.store.AssignExtraction(t.Context(), job.Attempt); err != nil || digest != "" {
		t.Errorf("a CI job extracts %q, %v", digest, err)
	}
	w.succeedAttempt(job, run.FilePlanJSON)

	w.must(w.store.ExpireRuns(t.Context(), 1))
	w.must(w.store.ExpireSchemas(t.Context()))
	var left int
	w.must(w.conn.QueryRow(t.Context(), "SELECT count(*) FROM provider_schemas").Scan(&left))
	if left != 0 {
		t.Errorf("%d schemas outlive their packages", left)
	}
}
