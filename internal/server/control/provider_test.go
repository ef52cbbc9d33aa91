//go:build integration

package control_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/attempt/archive"
	"github.com/assize-iac/assize/internal/run"
)

func TestProviderStore(t *testing.T) {
	w, ctx, dir := newRunWorld(t), t.Context(), t.TempDir()
	var packed bytes.Buffer
	w.ok(os.WriteFile(filepath.Join(dir, "terraform-provider-a"), []byte("a"), 0o755))
	w.ok(archive.PackProvider(&packed, dir))
	digest, err := archive.HashProvider(dir)
	w.ok(err)
	other := strings.Repeat("0", 64)

	for i := range 2 {
		w.start(run.Request{PlanOnly: true})
		s := w.claim(run.PhasePlan)
		if i == 0 {
			w.fails(api.Invalid)(w.StoreProvider(ctx, s.Attempt, other, bytes.NewReader(packed.Bytes())))
			w.fails(api.Invalid)(w.UseProvider(ctx, s.Attempt, "../a"))
			w.ok(w.StoreProvider(ctx, s.Attempt, digest, &packed))
		} else {
			foreign := s.Attempt
			foreign.Organisation = "org_other"
			w.fails(api.NotFound)(w.UseProvider(ctx, foreign, digest))
		}
		w.fails(api.NotFound)(w.UseProvider(ctx, s.Attempt, other))
		w.ok(w.StoreProvider(ctx, s.Attempt, digest, strings.NewReader("must not replace it")))
		w.succeed(s, run.FileDependencies, run.FilePlan)

		s = w.claim(run.PhasePolicy)
		w.fails(api.Forbidden)(w.UseProvider(ctx, s.Attempt, digest))
		stored, err := w.OpenProvider(ctx, s.Attempt, digest)
		w.ok(err)
		w.ok(archive.VerifyProvider(stored, digest))
		stored.Close()
		w.succeed(s, run.FilePlanJSON)
	}

	w.ok(w.store.ExpireRuns(ctx, 1))
	w.start(run.Request{PlanOnly: true})
	w.fails(api.NotFound)(w.UseProvider(ctx, w.claim(run.PhasePlan).Attempt, digest))
}
