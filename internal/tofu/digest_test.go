package tofu

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A cached digest is not reused after the program is replaced or modified.
func TestDigestOfChangedProgram(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "tofu")
	tool := Tool{Path: path, Digests: &Digests{}}
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, change := range []func(){
		func() { write("one") },
		func() {},
		func() { write("two") },
		func() { os.Remove(path); write("one") },
		func() { os.Rename(path, path+".old"); write("six") },
	} {
		change()
		got, err := tool.Digest()
		if err != nil {
			t.Fatal(err)
		}
		want, err := Tool{Path: path}.Digest()
		if err != nil || got != want {
			t.Errorf("got %s, want %s (%v)", got, want, err)
		}
	}
	if n := len(tool.Digests.known); n < 4 {
		t.Errorf("%d versions are known, want 4", n)
	}
}

func TestStampHoldsOnlyForItsFile(t *testing.T) {
	t.Parallel()
	tool := Tool{Path: filepath.Join(t.TempDir(), "tofu")}
	if err := os.WriteFile(tool.Path, []byte("one"), 0o700); err != nil {
		t.Fatal(err)
	}
	_, version, _ := strings.Cut(tool.Stamp(), " ")
	stamped := Tool{Path: tool.Path, Digests: &Digests{Stamp: "stamped " + version}}
	if got, err := stamped.Digest(); got != "stamped" {
		t.Errorf("the unchanged file was read again: got %q, %v", got, err)
	}
	if err := os.WriteFile(tool.Path, []byte("other"), 0o700); err != nil {
		t.Fatal(err)
	}
	want, _ := tool.Digest()
	if got, err := stamped.Digest(); err != nil || got != want {
		t.Errorf("after a change: got %q, %v; want %q", got, err, want)
	}
}
