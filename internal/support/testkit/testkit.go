// Package testkit has the helpers that the tests of many packages need: golden files, polling and fatal errors.
package testkit

import (
	"flag"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "rewrite the golden and generated files")

// IsUpdating reports whether the tests run with -update.
func IsUpdating() bool { return *update }

// Must ends the test if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// CheckGolden compares text with the content of a file. With -update, it first writes the text to the file.
func CheckGolden[Text string | []byte](t testing.TB, file string, got Text) {
	t.Helper()
	if IsUpdating() {
		Must(t, os.MkdirAll(filepath.Dir(file), 0o755))
		Must(t, os.WriteFile(file, []byte(got), 0o644))
	}
	want, err := os.ReadFile(file)
	Must(t, err)
	if diff := cmp.Diff(string(want), string(got)); diff != "" {
		t.Errorf("%s (-want +got):\n%s", file, diff)
	}
}

// WaitFor calls check until it reports done. After the time limit, it fails the test and prints the last value of check. The
// pauses between calls grow, because each check takes CPU from the work that the test waits for.
func WaitFor(t testing.TB, what string, limit time.Duration, check func() (got any, done bool)) {
	t.Helper()
	deadline := time.Now().Add(limit)
	for pause := 25 * time.Millisecond; ; pause = min(pause*3/2, time.Second) {
		got, done := check()
		if done {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("gave up waiting for %s, and last got:\n%+v", what, got)
		}
		time.Sleep(pause)
	}
}
