//go:build integration

package daemon_test

import (
	"net/http/httptest"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
)

// TestBucket checks that two replicas that share a bucket read each other's artifacts.
func TestBucket(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "a-test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "a-test")
	memory := s3mem.New()
	if err := memory.CreateBucket("states"); err != nil {
		t.Fatal(err)
	}
	bucket := httptest.NewServer(gofakes3.New(memory).Server())
	t.Cleanup(bucket.Close)
	location := "s3://states/assize?region=eu-central-1&endpoint=" + bucket.URL
	one := daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) { s.Artifacts = location }})
	w := writer{t, one.Client(t), one.URL, one.Token}
	w.createAndLock()
	w.writeVersion(1)
	two := daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) {
		s.Database, s.Artifacts, s.ArtifactKey, s.NewAdminToken = one.Database, location, one.ArtifactKey, true
	}})
	other := writer{t, two.Client(t), two.URL, two.Token}
	other.writeVersion(2)
	w.token = two.Token
	if got := w.currentSerial(); got != 2 {
		t.Errorf("the first replica is at %d", got)
	}
	for _, s := range []*daemontest.Server{one, two} {
		if status, body := httpGet(t, s, "/readyz", ""); status != 200 {
			t.Errorf("%d %s", status, body)
		}
	}
	assertArtifactsIntact(t, location, one.ArtifactKey)
}

// assertArtifactsIntact verifies every artifact in a store.
func assertArtifactsIntact(t *testing.T, location, key string) {
	t.Helper()
	keys, err := artifact.ParseRing(key)
	if err != nil {
		t.Fatal(err)
	}
	store, err := daemon.OpenArtifacts(t.Context(), location, keys)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	found, err := store.Verify(t.Context(), func(err error) { t.Error(err) })
	if err != nil || !found.Whole() || found.Artifacts < 2 {
		t.Errorf("%+v, %v", found, err)
	}
}
