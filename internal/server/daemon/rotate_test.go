//go:build integration

package daemon_test

import (
	"context"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/support/problem"
)

// restartWithKeys restarts a server on the same data with other keys.
func restartWithKeys(t *testing.T, s *daemontest.Server, keys ...string) *daemontest.Server {
	t.Helper()
	return daemontest.Start(t, daemontest.Options{Settings: func(to *daemon.Settings) { *to = settingsWithKeys(*to, s, keys...) }})
}

// settingsWithKeys returns an existing server's settings with these keys.
func settingsWithKeys(to daemon.Settings, s *daemontest.Server, keys ...string) daemon.Settings {
	to.Data, to.Database, to.Artifacts = s.Data, s.Database, filepath.Join(s.Data, "artifacts")
	to.ArtifactKey = strings.Join(keys, "\n")
	return to
}

func doNothing(int, int) {}

// TestRotate rotates a running server's key, interrupts and resumes the rotation, and removes the old
// key. All stored data must stay readable (docs/reference/secrets.md#key-rotation).
func TestRotate(t *testing.T) {
	t.Parallel()
	s := daemontest.Start(t, daemontest.Options{})
	old, newKey := s.ArtifactKey, artifact.NewKey()
	w := writer{t: t, client: s.Client(t), url: s.URL, token: s.Token}
	w.createAndLock()
	for serial := range 3 {
		w.writeVersion(serial + 1)
	}
	w.do("POST", "/api/v2/organizations/default/ssh-keys", `{"data":{"type":"ssh-keys","attributes":{"name":"k","value":"a key"}}}`)
	var created struct{ Data struct{ ID string } }
	if err := json.Unmarshal(w.do("POST", "/api/v2/organizations/default/varsets", `{"data":{"type":"varsets","attributes":{"name":"of all","global":true}}}`), &created); err != nil {
		t.Fatal(err)
	}
	variables := "/api/v2/varsets/" + created.Data.ID + "/relationships/vars"
	w.do("POST", variables, `{"data":{"type":"vars","attributes":{"key":"region","value":"eu-1","category":"terraform"}}}`)
	w.do("POST", variables, `{"data":{"type":"vars","attributes":{"key":"secret","value":"canary-4f1e","category":"env","sensitive":true}}}`)
	if err := s.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}

	// Every process has the new key first. The next rotation finishes an interrupted one, and writes
	// in between need only the new key.
	s = restartWithKeys(t, s, newKey, old)
	w.client, w.url = s.Client(t), s.URL
	settings := settingsWithKeys(daemon.Defaults(func(string) string { return "" }), s, newKey, old)
	ctx, breakOff := context.WithCancel(t.Context())
	first, err := daemon.Rotate(ctx, settings, func(_, rewrapped int) {
		if rewrapped == 1 {
			w.writeVersion(4)
			breakOff()
		}
	})
	if err == nil || first.Secrets != 3 || first.Artifacts != 1 || len(first.Unneeded) != 0 || problem.Hint(err) == "" {
		t.Errorf("broken off: %+v, %v", first, err)
	}
	second, err := daemon.Rotate(t.Context(), settings, doNothing)
	if err != nil || second.Secrets != 0 || second.Artifacts < 3 || len(second.Unneeded) != 1 {
		t.Errorf("the rest: %+v, %v", second, err)
	}
	third, err := daemon.Rotate(t.Context(), settings, doNothing)
	if err != nil || third.Secrets+third.Artifacts != 0 || third.Key != first.Key {
		t.Errorf("once more: %+v, %v", third, err)
	}
	if err := s.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}

	s = restartWithKeys(t, s, newKey)
	w.client, w.url = s.Client(t), s.URL
	if got := w.currentSerial(); got != 4 {
		t.Errorf("the serial is %d", got)
	}
	if got := string(w.do("GET", variables, "")); !strings.Contains(got, `"eu-1"`) || strings.Contains(got, "canary") {
		t.Errorf("the variables are %s", got)
	}
	keys, err := artifact.ParseRing(newKey)
	if err != nil {
		t.Fatal(err)
	}
	kept, err := artifact.OpenTree(filepath.Join(s.Data, "artifacts"), keys)
	if err != nil {
		t.Fatal(err)
	}
	defer kept.Close()
	v, err := kept.Verify(t.Context(), func(err error) { t.Error(err) })
	if err != nil || !v.Whole() || v.Artifacts < 5 {
		t.Errorf("%+v, %v", v, err)
	}
	if _, err := daemon.Rotate(t.Context(), settingsWithKeys(settings, s, old), doNothing); problem.Code(err) != api.Unavailable {
		t.Errorf("rotating back to a key that no longer decrypts anything: %v", err)
	}
}

// TestRotateElsewhere checks that a location without the server's data is rejected and left untouched,
// since finding nothing there proves nothing.
func TestRotateElsewhere(t *testing.T) {
	t.Parallel()
	s, other := daemontest.Start(t, daemontest.Options{}), daemontest.Start(t, daemontest.Options{})
	defaults := daemon.Defaults(func(string) string { return "" })
	empty := settingsWithKeys(defaults, s, s.ArtifactKey)
	empty.Artifacts = filepath.Join(t.TempDir(), "artifacts")
	theirs := settingsWithKeys(defaults, s, s.ArtifactKey)
	theirs.Artifacts = filepath.Join(other.Data, "artifacts")
	nowhere := defaults
	nowhere.Data = t.TempDir()
	lost := settingsWithKeys(defaults, s, artifact.NewKey())
	for name, refused := range map[string]struct {
		settings daemon.Settings
		want     api.Code
	}{
		"an empty place": {empty, api.Refused}, "another's artifacts": {theirs, api.Refused},
		"no server": {nowhere, api.NotFound}, "another key": {lost, api.Unavailable},
	} {
		r, err := daemon.Rotate(t.Context(), refused.settings, doNothing)
		if problem.Code(err) != refused.want || len(r.Unneeded) > 0 {
			t.Errorf("%s: %+v, %v, want %s", name, r, err, refused.want)
		}
	}
	if found, err := filepath.Glob(filepath.Join(nowhere.Data, "*")); err != nil || len(found) > 0 {
		t.Errorf("unexpected files were created: %q %v", found, err)
	}
}
