package tooltest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// largeProvider is the size from which Assize treats a provider as large.
const largeProvider = 100 << 20

// A Mirror is a filesystem mirror of providers.
type Mirror struct {
	Dir    string
	Config string // a file for TF_CLI_CONFIG_FILE that installs providers only from Dir
}

// NewLauncherMirror copies a mirror, but replaces each provider with a shell script that starts the original. The tools hash a
// provider's package in every command, which takes longer than a small plan, and several seconds for the AWS provider.
//
// The packages have other checksums than the originals, so a lock file is valid for only one of the two mirrors.
func NewLauncherMirror(t testing.TB, source string) Mirror {
	t.Helper()
	m := Mirror{Dir: t.TempDir(), Config: filepath.Join(t.TempDir(), "tofurc")}
	names, err := fs.Glob(os.DirFS(source), "*/*/*/*/*/terraform-provider-*")
	if err != nil || len(names) == 0 {
		t.Fatalf("%s has no providers; run make tools (%v)", source, err)
	}
	for _, name := range names {
		if err := writeLauncher(filepath.Join(m.Dir, name), filepath.Join(source, name)); err != nil {
			t.Fatal(err)
		}
	}

	config := fmt.Sprintf("disable_checkpoint = true\nprovider_installation {\n  filesystem_mirror {\n    path = %q\n  }\n}\n", m.Dir)
	if err := os.WriteFile(m.Config, []byte(config), 0o644); err != nil {
		t.Fatal(err)
	}
	return m
}

// writeLauncher writes a script that starts a provider. The script of a large provider is padded, so that Assize still
// treats the package as large.
func writeLauncher(script, provider string) error {
	provider, err := filepath.EvalSymlinks(provider)
	if err != nil {
		return err
	}
	info, err := os.Stat(provider)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(script), 0o755); err != nil {
		return err
	}

	text := fmt.Sprintf("#!/bin/sh\nexec '%s' \"$@\"\n", strings.ReplaceAll(provider, "'", `'\''`))
	if err := os.WriteFile(script, []byte(text), 0o755); err != nil {
		return err
	}
	if info.Size() < largeProvider {
		return nil
	}
	return os.Truncate(script, largeProvider)
}
