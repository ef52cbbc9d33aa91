//go:build integration

package daemon_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// A writer writes versions of one state over the plain http backend.
type writer struct {
	t          *testing.T
	client     *http.Client
	url, token string
}

// do sends a request that must succeed.
func (w writer) do(method, path, body string) []byte {
	w.t.Helper()
	req, err := http.NewRequestWithContext(context.WithoutCancel(w.t.Context()), method, w.url+path, strings.NewReader(body))
	if err != nil {
		w.t.Error(err)
		return nil
	}
	req.Header.Set("Authorization", "Bearer "+w.token)
	req.Header.Set("Content-Type", "application/json")
	res, err := w.client.Do(req)
	if err != nil {
		w.t.Error(err)
		return nil
	}
	defer res.Body.Close()
	responseBody, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode >= 300 {
		w.t.Errorf("%s %s: %d %s %v", method, path, res.StatusCode, responseBody, err)
	}
	return responseBody
}

func (w writer) createAndLock() {
	w.t.Helper()
	w.do("POST", "/v1/organisations/default/stacks", `{"name":"app"}`)
	w.do("LOCK", "/state/default/app", `{"ID":"the-lock","Operation":"a test","Who":"somebody"}`)
}

// stateDocument returns a state with this serial.
func stateDocument(serial int) string {
	return fmt.Sprintf(`{"version":4,"terraform_version":"1.12.6","serial":%d,"lineage":"4f1e","outputs":{"n":{"value":"%d","type":"string"}},"resources":[]}`, serial, serial)
}

func (w writer) writeVersion(serial int) {
	w.t.Helper()
	w.do("POST", "/state/default/app?ID=the-lock", stateDocument(serial))
}

// currentSerial returns the newest version's serial, and requires all versions to be intact.
func (w writer) currentSerial() int {
	w.t.Helper()
	text := w.do("GET", "/state/default/app", "")
	var state struct{ Serial int }
	if err := json.Unmarshal(text, &state); err != nil || string(text) != stateDocument(state.Serial) {
		w.t.Fatalf("%s: %v", text, err)
	}
	var stack struct{ ID string }
	if err := json.Unmarshal(w.do("GET", "/v1/organisations/default/stacks/app", ""), &stack); err != nil {
		w.t.Fatal(err)
	}
	var list struct {
		Items []struct {
			ID     string
			Serial int
		}
	}
	if err := json.Unmarshal(w.do("GET", "/v1/stacks/"+stack.ID+"/state-versions", ""), &list); err != nil || len(list.Items) == 0 {
		w.t.Fatalf("%+v %v", list, err)
	}
	for _, v := range list.Items {
		if got := string(w.do("GET", "/v1/state-versions/"+v.ID+"/state", "")); got != stateDocument(v.Serial) {
			w.t.Errorf("version %d is %s", v.Serial, got)
		}
	}
	return state.Serial
}

func run(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
}

// copyRunning copies files that are being written. As the manual says, cp may report that temporary
// ones have vanished.
func copyRunning(t *testing.T, from, to string) {
	t.Helper()
	out, err := exec.Command("cp", "-a", from, to).CombinedOutput()
	for line := range strings.Lines(string(out)) {
		if !strings.Contains(line, ".tmp'") {
			t.Fatalf("cp: %v\n%s", err, out)
		}
	}
}

// postgresProgram returns a program of the Postgres installation that the tests use.
func postgresProgram(name string) string {
	linked, _ := tooltest.Join("postgres") // without it, nothing is found there
	dirs := []string{linked}
	if path, err := exec.LookPath("postgres"); err == nil {
		dirs = append(dirs, filepath.Dir(path))
	}
	if installed, err := filepath.Glob("/usr/lib/postgresql/*/bin"); err == nil {
		dirs = append(dirs, installed...)
	}
	for _, dir := range dirs {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return path
		}
	}
	return ""
}

// TestBackup follows the documented order to back up during writes, then restores. Every version
// acknowledged before the backup must exist, and all restored ones must be intact
// (docs/operations/backup.md#other-backup-tools).
func TestBackup(t *testing.T) {
	t.Parallel()
	dump, restore := postgresProgram("pg_dump"), postgresProgram("pg_restore")
	if dump == "" || restore == "" {
		t.Log("this Postgres has no pg_dump: only TestCopiedDataDirectoryStarts shows that a copy can be started")
		return
	}
	s := daemontest.Start(t, daemontest.Options{})
	w := writer{t, s.Client(t), s.URL, s.Token}
	w.createAndLock()
	var acknowledged atomic.Int64
	done, ended := make(chan struct{}), make(chan struct{})
	enough := make(chan struct{})
	go func() {
		defer close(ended)
		for serial := 1; ; serial++ {
			w.writeVersion(serial)
			acknowledged.Store(int64(serial))
			if serial == 5 {
				close(enough)
			}
			select {
			case <-done:
				return
			default:
			}
		}
	}()
	stop := sync.OnceFunc(func() {
		close(done)
		<-ended
	})
	defer stop()
	<-enough
	before, to := acknowledged.Load(), t.TempDir()
	run(t, dump, "--format=custom", "--file="+filepath.Join(to, "assize.dump"), s.Database)
	for _, part := range []string{"header", "body"} {
		copyRunning(t, filepath.Join(s.Data, "artifacts", part), to)
	}
	stop()
	if acknowledged.Load() <= before {
		t.Error("nothing was written during the backup, so the test proves nothing")
	}
	empty := postgrestest.Empty(t)
	run(t, restore, "--no-owner", "--exit-on-error", "--dbname="+empty, filepath.Join(to, "assize.dump"))
	data := t.TempDir()
	restored := daemontest.Start(t, daemontest.Options{Settings: func(set *daemon.Settings) {
		set.Data, set.Database, set.Artifacts, set.ArtifactKey, set.NewAdminToken = data, empty, to, s.ArtifactKey, true
	}})
	second := writer{t, restored.Client(t), restored.URL, restored.Token}
	if got := second.currentSerial(); int64(got) < before {
		t.Errorf("the backup ends at %d, and %d was acknowledged before it began", got, before)
	}
}

// checkKeyCopies backs up a running server that has a private Postgres and a generated key.
func checkKeyCopies(t *testing.T, settings daemon.Settings) {
	t.Helper()
	backUp := func(copyKey, want string) {
		t.Helper()
		_, err := daemon.Maintenance{Settings: settings, CopyKey: copyKey}.Backup(t.Context(), t.TempDir())
		wantError(t, err, want)
	}
	original, copied := filepath.Join(settings.Data, "artifact-key"), filepath.Join(t.TempDir(), "key")
	backUp("", "no known copy")
	backUp(original, "outside the data directory")
	backUp(copied, "")
	run(t, "cmp", original, copied)
	backUp(copied, "")
	backUp("", "")

	// A new key needs a new copy, which must not replace the old one.
	text, err := os.ReadFile(original)
	wantError(t, err, "")
	wantError(t, os.WriteFile(original, []byte(artifact.NewKey()+"\n"+string(text)), 0o600), "")
	backUp("", "no known copy")
	backUp(copied, "does not hold the server's keys")
}

// TestCopiedDataDirectoryStarts copies the data of a stopped server.
func TestCopiedDataDirectoryStarts(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	makePassable(t, parent)
	settings := daemon.Defaults(func(string) string { return "" })
	settings.Data, settings.Listen = filepath.Join(parent, "data"), "localhost:0"
	start := func() (*daemon.Server, writer) {
		t.Helper()
		s, err := daemon.Start(t.Context(), settings, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		token, err := os.ReadFile(filepath.Join(settings.Data, "admin-token"))
		if err != nil {
			t.Fatal(err)
		}
		known := daemontest.Server{CA: filepath.Join(settings.Data, "ca.pem")}
		return s, writer{t, known.Client(t), s.URL(), strings.TrimSpace(string(token))}
	}
	first, w := start()
	w.createAndLock()
	for serial := range 3 {
		w.writeVersion(serial + 1)
	}
	checkKeyCopies(t, settings)
	if err := first.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	run(t, "cp", "-a", settings.Data, filepath.Join(parent, "copy"))
	settings.Data = filepath.Join(parent, "copy")
	second, repeated := start()
	if got := repeated.currentSerial(); got != 3 {
		t.Errorf("the copy is at %d", got)
	}
	if err := second.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// makePassable lets the Postgres user reach a test directory.
func makePassable(t *testing.T, dir string) {
	t.Helper()
	for ; dir != os.TempDir() && dir != "/"; dir = filepath.Dir(dir) {
		if err := os.Chmod(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
}
