//go:build integration

package control_test

import (
	"bytes"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestEncrypted checks that nothing revealing is stored for an encrypted OpenTofu state, although
// clients send such details in clear (docs/reference/state.md#outputs).
func TestEncrypted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lockStack(t, w.owner)
	text := `{"serial":1,"lineage":"` + lineage + `","meta":{"key_provider.pbkdf2.k":"e30="},"encrypted_data":"AAAA","encryption_version":"v0"}`
	r := stateRequest(1, text)
	r.Outputs = []byte(`{"s":{"sensitive":true,"type":"string","value":"hunter2"},"t":{"sensitive":false,"type":"string","value":"hunter3"}}`)
	v, up, err := w.BeginState(t.Context(), w.owner, w.stack, r)
	if err != nil {
		t.Fatal(err)
	}
	for _, put := range []struct{ secret, text string }{{up.JSON, `{"values":"hunter2"}`}, {up.State, text}, {up.JSON, `{"values":"hunter3"}`}} {
		if err := w.PutState(t.Context(), put.secret, strings.NewReader(put.text)); err != nil {
			t.Fatal(err)
		}
	}
	got, err := w.Outputs(t.Context(), w.owner, v.ID)
	if err != nil || len(got) != 2 || got[0].Name != "s" || got[0].Value != nil || got[1].Value != nil || got[1].Type != nil {
		t.Errorf("%+v, %v", got, err)
	}
	if now, back := w.currentState(t); back != text || !now.Encrypted || now.JSON != "" {
		t.Errorf("%+v", now)
	}
}

func TestOutputReaderGetsNoSensitiveValues(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	reader := w.newMember(t, "reader", identity.Reader)
	w.lockStack(t, w.owner)
	text := stateFile(1, "open")
	v, err := w.writeInline(t, w.owner, stateRequest(1, text), text)
	if err != nil {
		t.Fatal(err)
	}
	got, err := w.Outputs(t.Context(), reader, v.ID)
	if err != nil || len(got) != 2 || got[0].Name != "secret" || got[0].Value != nil || string(got[1].Value) != `"open"` {
		t.Errorf("%+v, %v", got, err)
	}
	if o, err := w.Output(t.Context(), reader, v.ID, 0); problem.Code(err) != api.Forbidden {
		t.Errorf("%+v, %v", o, err)
	}
	if o, err := w.Output(t.Context(), w.owner, v.ID, 0); err != nil || string(o.Value) != `"hunter2"` {
		t.Errorf("%+v, %v", o, err)
	}
	if _, _, err := w.OpenState(t.Context(), reader, v.ID); problem.Code(err) != api.Forbidden {
		t.Errorf("a reader reads the state: %v", err)
	}
}

// TestSweep checks that referenced artifacts stay, as do those of a deleted stack during the grace
// period.
func TestSweep(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lockStack(t, w.owner)
	text := stateFile(1, "kept")
	first, other := stateRequest(1, text), stateRequest(1, stateFile(1, "x"))
	first.Outputs, other.Outputs = []byte(`{"a":{"type":"number","value":1}}`), []byte(`{"b":{"type":"number","value":1}}`)
	if _, err := w.writeInline(t, w.owner, first, text); err != nil {
		t.Fatal(err)
	}
	if _, err := w.writeInline(t, w.owner, other, stateFile(1, "x")); err == nil {
		t.Fatal("it was taken")
	}
	if err := w.PutState(t.Context(), "nowhere", strings.NewReader("x")); err == nil {
		t.Fatal("it was taken")
	}
	w.ageArtifacts(t, 2*time.Hour)
	sweep := func(want int) {
		t.Helper()
		swept, err := w.Sweep(t.Context(), artifact.Grace)
		if err != nil || swept.Artifacts != want {
			t.Errorf("%+v, %v, want %d", swept, err, want)
		}
	}
	sweep(1) // the details of the rejected state
	if _, back := w.currentState(t); back != text {
		t.Errorf("%q", back)
	}
	w.update(t, func(u *postgres.Update) error { return u.DeleteStack(t.Context(), w.owner, w.stack, true) })
	sweep(0)
	_, r, err := w.OpenDeletedState(t.Context(), w.owner, w.stack)
	if err != nil {
		t.Fatal(err)
	}
	back, err := io.ReadAll(r)
	if err = errors.Join(err, r.Close()); err != nil || string(back) != text {
		t.Errorf("%q, %v", back, err)
	}
	if _, err := w.conn.Exec(t.Context(), "UPDATE state_graves SET deleted_at = deleted_at - interval '2 hours'"); err != nil {
		t.Fatal(err)
	}
	sweep(4) // two states, the details of one and the label
}

// TestLargeState checks that a 300 MB state takes less than 128 MB of memory.
func TestLargeState(t *testing.T) {
	w := newWorld(t)
	w.lockStack(t, w.owner)
	const size = 300 << 20
	head := []byte(`{"version":4,"serial":1,"lineage":"` + lineage + `","outputs":{},"resources":[`)
	large := func() io.Reader { return io.LimitReader(newLarge(head), size) }
	sum := md5.New()
	if _, err := io.Copy(sum, large()); err != nil {
		t.Fatal(err)
	}
	r := control.StateRequest{Write: state.Write{Serial: 1, Lineage: lineage, MD5: hex.EncodeToString(sum.Sum(nil))}}
	_, up, err := w.BeginState(t.Context(), w.owner, w.stack, r)
	if err != nil {
		t.Fatal(err)
	}
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // make test raises GOGC
	runtime.GC()
	var before, most runtime.MemStats
	runtime.ReadMemStats(&before)
	stop, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for {
			var now runtime.MemStats
			runtime.ReadMemStats(&now)
			if now.HeapInuse > most.HeapInuse {
				most = now
			}
			select {
			case <-stop:
				return
			case <-time.After(20 * time.Millisecond):
			}
		}
	}()
	begun := time.Now()
	if err := w.PutState(t.Context(), up.State, large()); err != nil {
		t.Fatal(err)
	}
	close(stop)
	<-done
	more := int64(most.HeapInuse) - int64(before.HeapInuse)
	t.Logf("%d MB of heap more, %v", more>>20, time.Since(begun))
	if more > 128<<20 {
		t.Errorf("it took %d MB", more>>20)
	}
}

// A large state is generated while it is read.
type large struct {
	rest   []byte
	record []byte
	left   int
}

func newLarge(head []byte) io.Reader {
	noise := make([]byte, 500)
	source := rand.NewChaCha8([32]byte{1})
	for i := range noise {
		noise[i] = "abcdefghijklmnop"[source.Uint64()%16]
	}
	record := []byte(`{"mode":"managed","type":"t","name":"n","provider":"p","instances":[{"attributes":{"x":"` + string(noise) + `"}}]},`)
	const size = 300 << 20
	tail := []byte(`{}]}`)
	n := (size - len(head) - len(tail)) / len(record)
	pad := size - len(head) - len(tail) - n*len(record)
	return io.MultiReader(bytes.NewReader(head), &large{record: record, left: n}, bytes.NewReader(bytes.Repeat([]byte(" "), pad)), bytes.NewReader(tail))
}

func (l *large) Read(p []byte) (int, error) {
	if len(l.rest) == 0 {
		if l.left == 0 {
			return 0, io.EOF
		}
		l.left--
		l.rest = l.record
	}
	n := copy(p, l.rest)
	l.rest = l.rest[n:]
	return n, nil
}

// TestCanary checks that a state's secrets are in no table or file in clear.
func TestCanary(t *testing.T) {
	t.Parallel()
	const canary = "hunter2" // every file here has it in a sensitive output
	w := newWorld(t)
	w.lockStack(t, w.owner)
	text := stateFile(1, "open-"+canary)
	r := stateRequest(1, text)
	r.Outputs = []byte(`{"secret":{"value":"` + canary + `","type":"string","sensitive":true}}`)
	_, up, err := w.BeginState(t.Context(), w.owner, w.stack, r)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.PutState(t.Context(), up.State, strings.NewReader(text)), w.PutState(t.Context(), up.JSON, strings.NewReader(text))); err != nil {
		t.Fatal(err)
	}
	refused := stateFile(1, "refused")
	if _, err := w.writeInline(t, w.owner, stateRequest(1, refused), refused); err == nil || strings.Contains(err.Error(), canary) {
		t.Errorf("%v", err)
	}
	rows, err := w.conn.Query(t.Context(), "SELECT format('%I', table_name) FROM information_schema.tables WHERE table_schema = 'public' AND table_type = 'BASE TABLE'")
	if err != nil {
		t.Fatal(err)
	}
	tables, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(tables) < 10 {
		t.Fatal(tables, err)
	}
	for _, table := range tables {
		for _, secret := range []string{canary, up.State, up.JSON} {
			var n int
			err := w.conn.QueryRow(t.Context(), "SELECT count(*) FROM "+table+" AS x WHERE x::text LIKE '%' || $1 || '%'", secret).Scan(&n)
			if err != nil || n != 0 {
				t.Errorf("%s: %d rows hold a secret, %v", table, n, err)
			}
		}
	}
	files := 0
	err = filepath.WalkDir(w.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		files++
		data, err := os.ReadFile(path)
		if bytes.Contains(data, []byte(canary)) {
			t.Errorf("%s holds a secret", path)
		}
		return err
	})
	if err != nil || files < 3 {
		t.Errorf("%d files, %v", files, err)
	}
}
