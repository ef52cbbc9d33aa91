package artifact

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/iotest"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"gocloud.dev/blob"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/s3"
)

func mustRing(t testing.TB, keys ...string) *Ring {
	t.Helper()
	r, err := ParseRing(strings.Join(keys, " "))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// newTreeStore returns a file tree that stores every body as a separate object.
func newTreeStore(t testing.TB, keys Keys) *Store {
	t.Helper()
	s := newDefaultStore(t, keys)
	s.small = -1
	return s
}

// newDefaultStore returns a file tree with the default settings.
func newDefaultStore(t testing.TB, keys Keys) *Store {
	t.Helper()
	s, err := CreateTree(filepath.Join(t.TempDir(), "artifacts"), keys)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// newBucket opens a bucket on an in-process S3 server, optionally behind the handler between.
func newBucket(t testing.TB, between func(http.Handler) http.Handler) *blob.Bucket {
	t.Helper()
	memory := s3mem.New()
	if err := memory.CreateBucket("assize"); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(between(gofakes3.New(memory).Server()))
	t.Cleanup(server.Close)
	b, err := s3.Open(t.Context(), s3.Location{Bucket: "assize", Prefix: "here/", Region: "nowhere", Endpoint: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// objectCount returns the number of objects that a small artifact takes.
func objectCount(s *Store) int {
	if s.small < 0 {
		return 2
	}
	return 1
}

// forEachStore runs a test on a file tree and a bucket, with small bodies stored separately and
// inline.
func forEachStore(t *testing.T, test func(t *testing.T, s *Store)) {
	t.Setenv("AWS_ACCESS_KEY_ID", "test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test")
	t.Run("tree", func(t *testing.T) { test(t, newTreeStore(t, mustRing(t, NewKey()))) })
	t.Run("tree, small", func(t *testing.T) { test(t, newDefaultStore(t, mustRing(t, NewKey()))) })
	t.Run("bucket, small", func(t *testing.T) {
		s := New(newBucket(t, func(h http.Handler) http.Handler { return h }), mustRing(t, NewKey()))
		defer s.Close()
		test(t, s)
	})
	t.Run("bucket", func(t *testing.T) {
		s := New(newBucket(t, func(h http.Handler) http.Handler { return h }), mustRing(t, NewKey()))
		defer s.Close()
		s.small = -1
		test(t, s)
	})
}

func stateName(data string) Name {
	return Name{Kind: "state", Owner: "stk_1", Digest: Digest([]byte(data))}
}

func putState(t testing.TB, s *Store, data string) Name {
	t.Helper()
	name := stateName(data)
	if n, err := s.Put(t.Context(), name, strings.NewReader(data)); err != nil || n != int64(len(data)) {
		t.Fatalf("Put %s: %d, %v", name, n, err)
	}
	return name
}

func getText(t testing.TB, s *Store, name Name) (string, error) {
	t.Helper()
	r, err := s.Open(t.Context(), name)
	if err != nil {
		return "", err
	}
	defer r.Close()
	data, err := io.ReadAll(r)
	if err == nil && r.Size() != int64(len(data)) {
		t.Errorf("%s says %d bytes and has %d", name, r.Size(), len(data))
	}
	return string(data), err
}

func listKeys(t testing.TB, s *Store) []string {
	t.Helper()
	var out []string
	list := s.bucket.List(nil)
	for {
		o, err := list.Next(t.Context())
		if err == io.EOF {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, o.Key)
	}
}

func TestPutAndOpen(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *Store) {
		for _, data := range []string{"", "x", strings.Repeat("0123456789abcdef", 200_000)} {
			name := putState(t, s, data)
			if got, err := getText(t, s, name); err != nil || got != data {
				t.Errorf("%s: %d bytes, %v", name, len(got), err)
			}
			added, n, err := s.Add(t.Context(), "plan", "run_1", strings.NewReader(data))
			if err != nil || n != int64(len(data)) || added.Digest != name.Digest {
				t.Errorf("Add: %v, %d, %v", added, n, err)
			}
			if got, err := getText(t, s, added); err != nil || got != data {
				t.Errorf("%s: %d bytes, %v", added, len(got), err)
			}
		}
		listed := 0
		for _, err := range s.List(t.Context()) {
			if err != nil {
				t.Fatal(err)
			}
			listed++
		}
		if listed != 6 {
			t.Errorf("%d artifacts are listed, want 6", listed)
		}
		for _, key := range listKeys(t, s) {
			data, err := s.bucket.ReadAll(t.Context(), key)
			if err != nil {
				t.Fatal(err)
			}
			if bytes.Contains(data, []byte("0123456789abcdef")) {
				t.Errorf("%s holds plain text", key)
			}
		}
	})
}

func TestSameBytesAreOneArtifact(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *Store) {
		var all sync.WaitGroup
		for range 8 {
			all.Go(func() { putState(t, s, "the same") })
		}
		all.Wait()
		if got := listKeys(t, s); len(got) != objectCount(s) {
			t.Errorf("want one artifact, got %q", got)
		}
		if got, err := getText(t, s, stateName("the same")); err != nil || got != "the same" {
			t.Errorf("%q, %v", got, err)
		}
	})
}

func TestFailedPutLeavesNothing(t *testing.T) {
	broken := errors.New("the line is dead")
	big := strings.Repeat("x", 3<<20)
	forEachStore(t, func(t *testing.T, s *Store) {
		for name, test := range map[string]struct {
			r    io.Reader
			want api.Code
		}{
			"another digest": {strings.NewReader("lies"), api.Invalid},
			"cut short":      {strings.NewReader(big[:2<<20]), api.Invalid},
			"too long":       {strings.NewReader(big + "y"), api.Invalid},
			"dead line":      {io.MultiReader(strings.NewReader(big[:2<<20]), iotest.ErrReader(broken)), api.Unavailable},
			"too large":      {io.MultiReader(strings.NewReader(big[:2<<20]), iotest.ErrReader(problem.New(api.TooLarge, "no"))), api.TooLarge},
		} {
			t.Run(name, func(t *testing.T) {
				_, err := s.Put(t.Context(), stateName(big), test.r)
				if problem.Code(err) != test.want {
					t.Errorf("Put: %v, want %s", err, test.want)
				}
				assertAbsent(t, s, stateName(big))
			})
		}
		t.Run("caller gone", func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			_, err := s.Put(ctx, stateName(big), io.MultiReader(strings.NewReader(big), readerFunc(func([]byte) (int, error) {
				cancel()
				return 0, io.EOF
			})))
			if err == nil {
				t.Error("Put succeeded")
			}
			assertAbsent(t, s, stateName(big))
		})
		t.Run("panic", func(t *testing.T) {
			func() {
				defer func() { recover() }()
				s.Put(t.Context(), stateName(big), io.MultiReader(strings.NewReader(big), readerFunc(func([]byte) (int, error) { panic("no") })))
			}()
			assertAbsent(t, s, stateName(big))
		})
	})
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func assertAbsent(t *testing.T, s *Store, name Name) {
	t.Helper()
	if _, err := s.Open(t.Context(), name); problem.Code(err) != api.NotFound {
		t.Errorf("Open: %v, want not_found", err)
	}
	if got := listKeys(t, s); len(got) != 0 {
		t.Errorf("left behind: %q", got)
	}
}

func TestNames(t *testing.T) {
	s := newTreeStore(t, mustRing(t, NewKey()))
	good := stateName("x")
	for _, n := range []Name{
		{"", good.Owner, good.Digest}, {"../state", good.Owner, good.Digest}, {"State", good.Owner, good.Digest},
		{good.Kind, "", good.Digest}, {good.Kind, "..", good.Digest}, {good.Kind, "a/b", good.Digest}, {good.Kind, "a\x00", good.Digest},
		{good.Kind, good.Owner, ""}, {good.Kind, good.Owner, strings.ToUpper(good.Digest)}, {good.Kind, good.Owner, "md5:" + good.Digest[7:]},
		{good.Kind, good.Owner, good.Digest + "\n"}, {good.Kind, good.Owner, "sha256:../../" + good.Digest[13:]},
	} {
		_, err := s.Put(t.Context(), n, strings.NewReader("x"))
		if problem.Code(err) != api.Invalid {
			t.Errorf("Put %q: %v", n, err)
		}
		if _, err := s.Open(t.Context(), n); problem.Code(err) != api.Invalid {
			t.Errorf("Open %q: %v", n, err)
		}
		if err := s.Delete(t.Context(), n); problem.Code(err) != api.Invalid {
			t.Errorf("Delete %q: %v", n, err)
		}
	}
	if got := listKeys(t, s); len(got) != 0 {
		t.Errorf("left behind: %q", got)
	}
}

func TestDelete(t *testing.T) {
	forEachStore(t, func(t *testing.T, s *Store) {
		a, b := putState(t, s, "a"), putState(t, s, "b")
		for range 2 {
			if err := s.Delete(t.Context(), a); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := getText(t, s, a); problem.Code(err) != api.NotFound {
			t.Errorf("Open: %v", err)
		}
		if got, err := getText(t, s, b); err != nil || got != "b" {
			t.Errorf("%q, %v", got, err)
		}
		if got := listKeys(t, s); len(got) != objectCount(s) {
			t.Errorf("left: %q", got)
		}
	})
}

// TestLostS3Response checks that a retried write accepts finding its own header already stored.
func TestLostS3Response(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test")
	lost := 0
	s := New(newBucket(t, func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut && strings.Contains(r.URL.Path, headerPrefix) && lost == 0 {
				lost++
				h.ServeHTTP(httptest.NewRecorder(), r)
				w.WriteHeader(http.StatusInternalServerError)
				return
			}
			h.ServeHTTP(w, r)
		})
	}), mustRing(t, NewKey()))
	name := putState(t, s, "once")
	if got, err := getText(t, s, name); err != nil || got != "once" || lost != 1 {
		t.Errorf("%q, %v, %d answers lost", got, err, lost)
	}
}

func TestPutRepairsDamage(t *testing.T) {
	for part, spoil := range map[string]func(t *testing.T, s *Store){
		"no body":      func(t *testing.T, s *Store) { removeFile(t, onlyObject(t, s, bodyPrefix)) },
		"short body":   func(t *testing.T, s *Store) { truncateFile(t, onlyObject(t, s, bodyPrefix), 50) },
		"bad header":   func(t *testing.T, s *Store) { flipBit(t, onlyObject(t, s, headerPrefix), 40) },
		"no header":    func(t *testing.T, s *Store) { removeFile(t, onlyObject(t, s, headerPrefix)) },
		"empty header": func(t *testing.T, s *Store) { truncateFile(t, onlyObject(t, s, headerPrefix), 0) },
	} {
		t.Run(part, func(t *testing.T) {
			s := newTreeStore(t, mustRing(t, NewKey()))
			name := putState(t, s, "precious")
			spoil(t, s)
			if _, err := getText(t, s, name); err == nil {
				t.Fatal("the damaged artifact was read without an error")
			}
			putState(t, s, "precious")
			if got, err := getText(t, s, name); err != nil || got != "precious" {
				t.Errorf("%q, %v", got, err)
			}
		})
	}
}

// onlyObject returns the path of the one object below a prefix of a file tree.
func onlyObject(t testing.TB, s *Store, prefix string) string {
	t.Helper()
	var found []string
	for _, key := range listKeys(t, s) {
		if strings.HasPrefix(key, prefix) {
			found = append(found, filepath.Join(s.dir, filepath.FromSlash(key)))
		}
	}
	if len(found) != 1 {
		t.Fatalf("below %s are %q", prefix, found)
	}
	return found[0]
}

func removeFile(t testing.TB, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}

func truncateFile(t testing.TB, path string, n int64) {
	t.Helper()
	if err := os.Truncate(path, n); err != nil {
		t.Fatal(err)
	}
}

func flipBit(t testing.TB, path string, bit int) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	data[bit/8] ^= 1 << (bit % 8)
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
}
