package providerhost

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestFileDigest(t *testing.T) {
	t.Parallel()
	cache, path := Cache(t.TempDir()), filepath.Join(t.TempDir(), "tofu")
	write := func(text string) {
		t.Helper()
		fixed := time.Unix(1, 0) // the modification time must not hide a change
		if err := errors.Join(os.WriteFile(path, []byte(text), 0o700), os.Chtimes(path, fixed, fixed)); err != nil {
			t.Fatal(err)
		}
	}
	check := func(want string, wantRead bool) {
		t.Helper()
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		read := false
		got, err := cache.FileDigest(info, func() (string, error) {
			read = true
			text, err := os.ReadFile(path)
			return string(text), err
		})
		if err != nil || got != want || read != wantRead {
			t.Errorf("got %q, read %t, %v; want %q, read %t", got, read, err, want, wantRead)
		}
	}
	write("one")
	time.Sleep(settleTime + 50*time.Millisecond)
	check("one", true)
	check("one", false)
	write("two")
	check("two", true)
	write("six") // possibly within the same tick of the file system's clock
	check("six", true)
}
