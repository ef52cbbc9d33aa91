package artifact

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

func neverReferenced(context.Context, Name) (bool, error) { return false, nil }

// withKeys opens the same artifacts with other keys.
func (s *Store) withKeys(keys Keys) *Store {
	return &Store{s.bucket, keys, s.dir, s.root, s.dirs, s.small, s.maintenanceMu}
}

func ignoreProgress(int, int) {}

// TestRotate checks that rotation preserves each body's content and modification time.
func TestRotate(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *Store) {
		old, young := NewKey(), NewKey()
		s = s.withKeys(mustRing(t, old))
		a, b := putState(t, s, "a"), putState(t, s, "b")
		bodies := readContents(t, s, bodyPrefix)
		both := s.withKeys(mustRing(t, young, old))
		c := putState(t, both, "c")
		reader, err := both.Open(t.Context(), a)
		if err != nil {
			t.Fatal(err)
		}
		defer reader.Close()
		for _, want := range []int{2, 0} {
			if n, err := both.Rotate(t.Context(), ignoreProgress); err != nil || n != want {
				t.Fatalf("Rotate: %d, %v, want %d", n, err, want)
			}
		}
		for key, body := range bodies {
			if !bytes.Equal(readContents(t, s, bodyPrefix)[key], body) {
				t.Errorf("%s has changed", key)
			}
		}
		only := s.withKeys(mustRing(t, young))
		for name, want := range map[Name]string{a: "a", b: "b", c: "c"} {
			if got, err := getText(t, only, name); err != nil || got != want {
				t.Errorf("%s: %q, %v", name, got, err)
			}
		}
		if _, err := getText(t, s, a); problem.Code(err) != api.Unavailable {
			t.Errorf("with the old key: %v", err)
		}
		var rest [1]byte
		if n, err := reader.Read(rest[:]); n != 1 || rest[0] != 'a' {
			t.Errorf("the open reader got %q, %v", rest[:n], err)
		}
	})
}

func readContents(t *testing.T, s *Store, prefix string) map[string][]byte {
	t.Helper()
	out := map[string][]byte{}
	for _, key := range listKeys(t, s) {
		if strings.HasPrefix(key, prefix) {
			data, err := s.bucket.ReadAll(t.Context(), key)
			if err != nil {
				t.Fatal(err)
			}
			out[key] = data
		}
	}
	return out
}

func TestRotateContinuesPastDamage(t *testing.T) {
	old, young := NewKey(), NewKey()
	s := newTreeStore(t, mustRing(t, old))
	flipBit(t, filepath.Join(s.dir, putState(t, s, "a").headerKey()), 8*30)
	putState(t, s, "b")
	putState(t, s, "c")
	n, err := s.withKeys(mustRing(t, young, old)).Rotate(t.Context(), ignoreProgress)
	if n != 2 || !errors.Is(err, ErrDamaged) {
		t.Errorf("%d, %v", n, err)
	}
}

func TestSweep(t *testing.T) {
	s := newTreeStore(t, mustRing(t, NewKey()))
	now := time.Now()
	age := func(n Name, by time.Duration) {
		data, err := os.ReadFile(filepath.Join(s.dir, n.headerKey()))
		if err != nil {
			t.Fatal(err)
		}
		h, err := decodeHeader(data)
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{n.headerKey(), bodyKey(n.Kind, n.Owner, h.body)} {
			if err := os.Chtimes(filepath.Join(s.dir, key), time.Time{}, now.Add(-by)); err != nil {
				t.Fatal(err)
			}
		}
	}
	fresh, used, gone, second, requested := putState(t, s, "fresh"), putState(t, s, "used"), putState(t, s, "gone"), putState(t, s, "again"), putState(t, s, "asked")
	for _, n := range []Name{used, gone, second, requested} {
		age(n, 3*time.Hour)
	}
	putState(t, s, "again") // resets its age
	swept, err := s.Sweep(t.Context(), now, 2*time.Hour, func(_ context.Context, n Name) (bool, error) {
		switch n {
		case fresh, second:
			t.Errorf("the sweep checked %s, which is too recent", n)
		case requested:
			putState(t, s, "asked") // stored again during the reference check
		}
		return n == used, nil
	})
	// The old body of "again" is now an orphan. That of "asked" is left for the next sweep.
	if err != nil || swept != (Swept{Artifacts: 1, Bodies: 1}) {
		t.Errorf("%+v, %v", swept, err)
	}
	for _, n := range []Name{fresh, used, second, requested} {
		if _, err := getText(t, s, n); err != nil {
			t.Error(err)
		}
	}
	if _, err := getText(t, s, gone); problem.Code(err) != api.NotFound {
		t.Error(err)
	}
	if got := listKeys(t, s); len(got) != 9 {
		t.Errorf("left: %q", got)
	}
}

// TestSweepStops checks that nothing is deleted if a reference check or a read fails.
func TestSweepStops(t *testing.T) {
	later := time.Now().Add(24 * time.Hour)
	for title, test := range map[string]struct {
		grace      time.Duration
		referenced func(context.Context, Name) (bool, error)
		spoil      func(t *testing.T, s *Store, n Name)
	}{
		"no grace":  {time.Minute, neverReferenced, nil},
		"no answer": {Grace, func(context.Context, Name) (bool, error) { return false, errors.New("no database") }, nil},
		"damaged header": {Grace, func(context.Context, Name) (bool, error) { return true, nil }, func(t *testing.T, s *Store, n Name) {
			truncateFile(t, filepath.Join(s.dir, n.headerKey()), 20)
		}},
		"stranger": {Grace, func(context.Context, Name) (bool, error) { return true, nil }, func(t *testing.T, s *Store, n Name) {
			if err := os.WriteFile(filepath.Join(s.dir, "header", "what"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		t.Run(title, func(t *testing.T) {
			s := newTreeStore(t, mustRing(t, NewKey()))
			n := putState(t, s, "x")
			if test.spoil != nil {
				test.spoil(t, s, n)
			}
			want := len(listKeys(t, s))
			swept, err := s.Sweep(t.Context(), later, test.grace, test.referenced)
			if err == nil || swept != (Swept{}) || len(listKeys(t, s)) != want {
				t.Errorf("%+v, %v, left %q", swept, err, listKeys(t, s))
			}
		})
	}
}

// TestSweepOrphans covers bodies without a header, in a file tree and in a bucket.
func TestSweepOrphans(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *Store) {
		s.small = -1
		n, lost := putState(t, s, "kept"), putState(t, s, "lost")
		if err := s.removeObject(t.Context(), lost.headerKey()); err != nil {
			t.Fatal(err)
		}
		v, err := s.Verify(t.Context(), func(err error) { t.Error(err) })
		if err != nil || !v.Whole() || v.Unreferenced != 1 {
			t.Errorf("%+v, %v", v, err)
		}
		yes := func(context.Context, Name) (bool, error) { return true, nil }
		for _, want := range []int{0, 1, 0} {
			swept, err := s.Sweep(t.Context(), time.Now().Add(time.Duration(want)*24*time.Hour), Grace, yes)
			if err != nil || swept != (Swept{Bodies: want}) {
				t.Errorf("%+v, %v", swept, err)
			}
		}
		if got, err := getText(t, s, n); err != nil || got != "kept" {
			t.Errorf("%q, %v", got, err)
		}
	})
}

func TestVerify(t *testing.T) {
	s := newTreeStore(t, mustRing(t, NewKey()))
	var names []Name
	for _, data := range []string{"whole", "flipped", "cut", "bodiless", "other key"} {
		names = append(names, putState(t, s, data))
	}
	body := func(n Name) string {
		h, _, err := s.readHeader(t.Context(), n)
		if err != nil {
			t.Fatal(err)
		}
		return filepath.Join(s.dir, bodyKey(n.Kind, n.Owner, h.body))
	}
	flipBit(t, body(names[1]), 8*45)
	truncateFile(t, body(names[2]), 10)
	removeFile(t, body(names[3]))
	other := s.withKeys(mustRing(t, NewKey()))
	if err := s.Delete(t.Context(), names[4]); err != nil {
		t.Fatal(err)
	}
	putState(t, other, "other key")
	for _, path := range []string{"lost+found", "header/state/stk_1/README"} {
		if err := os.WriteFile(filepath.Join(s.dir, path), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	found := map[string]bool{}
	v, err := s.Verify(t.Context(), func(err error) { found[err.Error()] = true })
	want := Verified{Artifacts: 1, Bytes: 5, Damaged: 3, Unread: 1, Unrecognised: 2}
	if err != nil || v != want || v.Whole() || len(found) != 6 {
		t.Errorf("%+v, %v, found %v", v, err, found)
	}
	for _, want := range []string{
		"artifact " + names[1].String() + " is damaged: cannot decrypt the body: cipher: message authentication failed",
		"artifact " + names[2].String() + " is damaged: its body has 10 bytes instead of 59",
		"artifact " + names[3].String() + " is damaged: its body is missing",
		`unrecognised object "lost+found" in the artifact store`,
	} {
		if !found[want] {
			t.Errorf("not found: %s; but %v", want, found)
		}
	}
}

// TestLinkedTree checks that a tree behind a symbolic link is not treated as empty.
func TestLinkedTree(t *testing.T) {
	keys := mustRing(t, NewKey())
	s := newTreeStore(t, keys)
	putState(t, s, "x")
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(s.dir, link); err != nil {
		t.Fatal(err)
	}
	linked, err := OpenTree(link, keys)
	if err != nil {
		t.Fatal(err)
	}
	v, err := linked.Verify(t.Context(), func(err error) { t.Error(err) })
	if err != nil || v.Artifacts != 1 {
		t.Errorf("%+v, %v", v, err)
	}
}

func TestOpenTree(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{file, file + "s"} {
		if _, err := OpenTree(dir, mustRing(t, NewKey())); problem.Code(err) != api.NotFound {
			t.Errorf("%s: %v", dir, err)
		}
	}
}

// TestConcurrentOperations puts, reads, rotates in both directions and verifies.
func TestConcurrentOperations(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *Store) {
		one, two := NewKey(), NewKey()
		stores := []*Store{s.withKeys(mustRing(t, one, two)), s.withKeys(mustRing(t, two, one))}
		stay := putState(t, stores[0], "stay")
		var all sync.WaitGroup
		for i := range 4 {
			s := stores[i%2]
			all.Go(func() {
				for range 10 {
					putState(t, s, "come")
					if _, err := s.Rotate(t.Context(), ignoreProgress); err != nil {
						t.Error(err)
					}
					if got, err := getText(t, s, stay); err != nil || got != "stay" {
						t.Errorf("%q, %v", got, err)
					}
					if i == 0 {
						if _, err := s.Verify(t.Context(), func(err error) { t.Error(err) }); err != nil {
							t.Error(err)
						}
					}
				}
			})
		}
		all.Wait()
		if got := listKeys(t, s); len(got) != 2*objectCount(s) {
			t.Errorf("want two artifacts, got %q", got)
		}
	})
}

// TestPutRenewsOldArtifact checks that the new header and body are safe from a sweep, and that open
// readers can continue.
func TestPutRenewsOldArtifact(t *testing.T) {
	s := newTreeStore(t, mustRing(t, NewKey()))
	name := putState(t, s, "old")
	reader, err := s.Open(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	body := onlyObject(t, s, bodyPrefix)
	for _, path := range []string{body, onlyObject(t, s, headerPrefix)} {
		if err := os.Chtimes(path, time.Time{}, time.Now().Add(-Grace)); err != nil {
			t.Fatal(err)
		}
	}
	putState(t, s, "old")
	swept, err := s.Sweep(t.Context(), time.Now().Add(time.Minute), Grace, neverReferenced)
	if err != nil || swept != (Swept{Bodies: 1}) {
		t.Errorf("%+v, %v", swept, err)
	}
	if got, err := getText(t, s, name); err != nil || got != "old" || onlyObject(t, s, bodyPrefix) == body {
		t.Errorf("%q, %v", got, err)
	}
	if got, err := io.ReadAll(reader); err != nil || string(got) != "old" {
		t.Errorf("the open reader got %q, %v", got, err)
	}
}
