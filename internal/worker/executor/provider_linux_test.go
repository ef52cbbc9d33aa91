package executor

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// A packageSource serves packed providers by digest.
type packageSource struct {
	Source
	packed map[string][]byte
}

func (s packageSource) OpenProvider(_ context.Context, in attempt.OpenProvider) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(s.packed[in.Digest])), nil
}

func TestProviderCache(t *testing.T) {
	const executable = "terraform-provider-a"
	source := packageSource{packed: map[string][]byte{}}
	l := &Local{Source: source, Dir: t.TempDir(), CacheSize: 10, Log: slog.New(slog.DiscardHandler)}
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	// mount returns the executable of the package with this content.
	mount := func(content string) string {
		dir, packed, boot := t.TempDir(), new(bytes.Buffer), new(attempt.Bootstrap)
		check(os.WriteFile(filepath.Join(dir, executable), []byte(content), 0o755), archive.PackProvider(packed, dir))
		digest, err := archive.HashProvider(dir)
		source.packed[digest] = packed.Bytes()
		_, errMount := l.mountProviders(t.Context(), Sandbox{Organisation: "org"}, []string{digest}, boot)
		check(err, errMount)
		return filepath.Join(boot.ProviderCache, digest, executable)
	}
	want := func(file, content string) {
		t.Helper()
		if got, _ := os.ReadFile(file); string(got) != content {
			t.Errorf("the cache has %q, want %q", got, content)
		}
	}
	change := func(file string) { check(os.Chmod(file, 0o755), os.WriteFile(file, []byte("changed"), 0o755)) }

	change(mount("first"))
	first := mount("first")
	want(first, "first")

	check(os.Chmod(first, 0o644))
	if providerhost.LacksExecuteBit(filepath.Dir(mount("first"))) {
		t.Error("a package that cannot be run was kept")
	}

	// A plan can also select a package that its stack has not used before.
	change(first)
	second := mount("second")
	want(first, "")

	check(os.Chtimes(filepath.Dir(second), time.Time{}, time.Now().Add(-2*time.Hour)))
	want(mount("third"), "third")
	want(second, "") // beyond the size limit
}
