//go:build integration

package control_test

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// createPolicy creates a policy without content.
func (w world) createPolicy(t *testing.T, name string) string {
	t.Helper()
	d := postgres.NewResource(postgres.Policy, w.org)
	d.Name = name
	w.update(t, func(u *postgres.Update) error { _, err := u.CreateResource(t.Context(), w.owner, d); return err })
	return d.ID
}

// policyText returns a policy's content.
func (w world) policyText(t *testing.T, policy string) (string, error) {
	t.Helper()
	r, err := w.Download(t.Context(), w.owner, postgres.Policy, policy)
	if err != nil {
		return "", err
	}
	data, err := io.ReadAll(r)
	return string(data), errors.Join(err, r.Close())
}

// TestUploadsAreSwept checks that only a policy's latest content stays. Earlier and interrupted
// uploads, and those of deleted policies, are swept.
func TestUploadsAreSwept(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	stays, goes := w.createPolicy(t, "stays"), w.createPolicy(t, "goes")
	for _, upload := range []struct{ policy, text string }{{stays, "first"}, {stays, "second"}, {goes, "third"}} {
		if _, err := w.Upload(t.Context(), w.owner, postgres.Policy, upload.policy, strings.NewReader(upload.text)); err != nil {
			t.Fatal(err)
		}
	}
	broken := io.MultiReader(strings.NewReader("half of it"), iotest.ErrReader(errors.New("the line broke")))
	if _, err := w.Upload(t.Context(), w.owner, postgres.Policy, stays, broken); problem.Code(err) != api.Invalid {
		t.Errorf("a line that broke: %v", err)
	}
	w.update(t, func(u *postgres.Update) error { return u.DeleteResource(t.Context(), w.owner, postgres.Policy, goes) })
	w.ageArtifacts(t, 2*time.Hour)
	swept, err := w.Sweep(t.Context(), artifact.Grace)
	if err != nil || swept.Artifacts != 2 {
		t.Errorf("%+v, %v, want two texts swept", swept, err)
	}
	if text, err := w.policyText(t, stays); text != "second" || err != nil {
		t.Errorf("%q, %v", text, err)
	}
	if _, err := w.policyText(t, goes); problem.Code(err) != api.NotFound {
		t.Errorf("reading a deleted policy: %v", err)
	}
}
