// Package tooltest gives tests the pinned programs in .bin, and keeps those programs out of the
// fast tests, which run without the integration build tag.
package tooltest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

const needsTag = "move it to a file that starts with //go:build integration, and run go test -tags integration"

// Require fails a test that needs a tool or a database but is built without the integration tag.
func Require(t testing.TB, resource string) {
	t.Helper()
	if !Enabled {
		t.Fatalf("this test needs %s: %s", resource, needsTag)
	}
}

// Dir returns the directory of the pinned tools: the directory in TOOL_SET, which tools/set prepares, or
// else the checkout's .bin.
func Dir() (string, error) {
	if dir := os.Getenv("TOOL_SET"); dir != "" {
		return dir, nil
	}

	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(dir, ".bin"), nil
		}
	}
	return "", errors.New("no go.mod above the test's directory")
}

// Join returns the absolute path of a file in [Dir].
func Join(names ...string) (string, error) {
	dir, err := Dir()
	return filepath.Join(dir, filepath.Join(names...)), err
}

// Path returns the absolute path of a file in .bin, which must exist.
func Path(t testing.TB, name string) string {
	t.Helper()
	Require(t, name)
	dir, err := Dir()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("this test needs the pinned %s; run make tools (%v)", name, err)
	}
	return path
}

// LeaveCheckout makes the tools' directory the working directory for the remaining tests of a package. Those tests must read
// no file of the checkout. go test mistakes the names that a test opens in an [os.Root] for files in the working directory,
// so its cached result would otherwise depend on the checkout.
func LeaveCheckout(t testing.TB) {
	t.Helper()
	if err := os.Chdir(Path(t, ".")); err != nil {
		t.Fatal(err)
	}
}

// Forbid returns a directory of fake tools to put first in PATH. The test fails if it runs any of these tools, even if it
// ignores the tool's exit code. user names the part of the test that gets the directory, for the error message.
func Forbid(t testing.TB, user string) string {
	t.Helper()
	dir := t.TempDir()
	const script = "#!/bin/sh\necho \"${0##*/} $*\" >>\"${0%/*}/calls\"\nexit 1\n"
	for _, name := range []string{"tofu", "terraform", "conftest", "opa", "cue"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		if calls, err := os.ReadFile(filepath.Join(dir, "calls")); err == nil {
			t.Errorf("%s is listed as needing no tool, but ran:\n%s", user, calls)
		}
	})
	return dir
}
