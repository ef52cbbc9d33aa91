package toolchain

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// newLocal returns a machine with terraform 1.5.7 on its PATH, and its mirror's URL.
func newLocal(t *testing.T) (l Local, m *mirror, url string) {
	s, m := newStore(t)
	t.Setenv("PATH", s.opts.Path)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	return Local{Dir: t.TempDir(), Env: []string{}}, m, s.opts.Mirror
}

// findWith returns the program for a stack with one version file, or the error and its hint.
func findWith(t *testing.T, l Local, file, version string, env ...string) string {
	dir := t.TempDir()
	l.Dir, l.Env = dir, append(env, "A=")
	err := os.WriteFile(filepath.Join(dir, file), []byte(version+"\n"), 0o644)
	choice, errSelect := selection.Select(selection.Input{Files: selection.FS(os.DirFS(dir))})
	if err != nil || errSelect != nil {
		t.Error(err, errSelect)
		return ""
	}
	tool, err := l.Find(t.Context(), choice)
	if err != nil {
		return err.Error() + "; " + problem.Hint(err)
	}
	text, _ := os.ReadFile(tool.Path)
	return tool.Name + " " + string(text)
}

func TestLocalDownloadsOnlyWhenAllowed(t *testing.T) {
	l, m, url := newLocal(t)
	mirror := "ASSIZE_TOOL_MIRROR=" + url
	for _, c := range []struct {
		file, version string
		env           []string
		want          string
		downloads     bool
	}{
		{".terraform-version", "1.5.7", []string{mirror}, "terraform " + string(fakeProgram("1.5.7")), false},
		{".terraform-version", "1.4.6", []string{mirror, "ASSIZE_TOOL_DOWNLOAD=false"}, "is version 1.5.7, and .terraform-version asks for 1.4.6; install terraform 1.4.6", false},
		{".opentofu-version", "1.9.1", []string{mirror, "ASSIZE_TOOL_DOWNLOAD=0"}, "no tofu was found on the PATH", false},
		{".terraform-version", "1.4.6", []string{mirror, "ASSIZE_TOOL_DOWNLOAD=maybe"}, "invalid ASSIZE_TOOL_DOWNLOAD", false},
		{".terraform-version", "1.4.6", []string{mirror, "ASSIZE_TERRAFORM_BIN=terraform"}, string(fakeProgram("1.5.7")), false},
		{".terraform-version", "1.4.6", []string{mirror, "ASSIZE_TOOL_KEYRING=official"}, "is not signed", true},
		{".terraform-version", "1.4.6", []string{mirror}, "terraform " + string(fakeProgram("1.4.6")), true},
		{".terraform-version", "1.4", []string{mirror, "ASSIZE_TOOL_DOWNLOAD=false"}, string(fakeProgram("1.4.6")), false},
		{".terraform-version", "1.9.1", []string{mirror}, "cannot download terraform 1.9.1", true}, // only OpenTofu has it
		{".opentofu-version", `latest:^1\.9`, []string{mirror}, "tofu " + string(fakeProgram("1.9.1")), true},
	} {
		before := m.requests.Load()
		got := findWith(t, l, c.file, c.version, c.env...)
		if downloads := m.requests.Load() > before; !strings.Contains(got, c.want) || strings.Contains(got, "secret") || downloads != c.downloads {
			t.Errorf("%s %s %q: got %q, downloads %v; want %q", c.file, c.version, c.env[1:], got, downloads, c.want)
		}
	}
	if _, download, err := l.openStore(); download || err != nil {
		t.Errorf("by default: downloads %v, %v", download, err)
	}
}

func TestLocalRunsShimInStackDirectory(t *testing.T) {
	l, m, url := newLocal(t)
	shim := "#!/bin/sh\nread v <.terraform-version\n[ $v = 1.3.0 ] && echo '{\"terraform_version\":\"1.3.0\"}'\n"
	testkit.Must(t, os.WriteFile(filepath.Join(os.Getenv("PATH"), "terraform"), []byte(shim), 0o755))
	if got := findWith(t, l, ".terraform-version", "1.3.0", "ASSIZE_TOOL_MIRROR="+url); got != "terraform "+shim || m.requests.Load() != 0 {
		t.Errorf("a version that the shim has: got %q", got)
	}
	if got := findWith(t, l, ".terraform-version", "1.4.6", "ASSIZE_TOOL_MIRROR="+url); got != "terraform "+string(fakeProgram("1.4.6")) {
		t.Errorf("a version that the shim lacks: got %q", got)
	}
}

func TestLocalStartsOtherToolOnlyIfItMayHaveWrittenState(t *testing.T) {
	l, _, _ := newLocal(t)
	bin, started := os.Getenv("PATH"), filepath.Join(l.Dir, "started")
	terraform := "#!/bin/sh\n: >started\necho '{\"terraform_version\":\"1.5.7\"}'\n"
	testkit.Must(t, os.WriteFile(filepath.Join(bin, "terraform"), []byte(terraform), 0o755))
	testkit.Must(t, os.WriteFile(filepath.Join(bin, "tofu"), fakeProgram("1.9.1"), 0o755))
	for _, c := range []struct{ stateVersion, want string }{{"1.9.1", "tofu"}, {"1.5.7", "terraform"}} {
		choice := selection.Choice{Candidates: []selection.Candidate{{Tool: "tofu"}, {Tool: "terraform"}}, StateVersion: c.stateVersion}
		tool, err := l.Find(t.Context(), choice)
		testkit.Must(t, err)
		_, err = os.Stat(started)
		if ran := err == nil; tool.Name != c.want || ran != (c.want == "terraform") {
			t.Errorf("state of %s: got %s, terraform started: %v", c.stateVersion, tool.Name, ran)
		}
	}
}

func TestLocalSharesAndRepairsCache(t *testing.T) {
	l, m, url := newLocal(t)
	find := func() {
		if got := findWith(t, l, ".opentofu-version", "1.9.1", "ASSIZE_TOOL_MIRROR="+url); got != "tofu "+string(fakeProgram("1.9.1")) {
			t.Errorf("got %q", got)
		}
	}
	var wg sync.WaitGroup
	for range 8 { // each has its own Store, like a process
		wg.Go(find)
	}
	wg.Wait()
	if n := m.requests.Load(); n != 3 {
		t.Errorf("%d requests, want those of one download", n)
	}
	l.Env = []string{"ASSIZE_TOOL_MIRROR=" + url}
	store, _, err := l.openStore()
	testkit.Must(t, err)
	pin, _ := store.readRecord("tofu", "1.9.1")
	testkit.Must(t, os.Chmod(store.binaryPath(pin), 0o755))
	testkit.Must(t, os.WriteFile(store.binaryPath(pin), bytes.ToUpper(fakeProgram("1.9.1")), 0o755))
	find()
}
