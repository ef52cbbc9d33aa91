//go:build integration

package runner_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
)

const providers = `
terraform {
  required_providers {
    local  = { source = "hashicorp/local" }
    random = { source = "hashicorp/random" }
  }
}
`

// cacheDir returns the shared provider cache.
func (e *checkout) cacheDir() string {
	for _, entry := range e.environ {
		if dir, ok := strings.CutPrefix(entry, "TF_PLUGIN_CACHE_DIR="); ok {
			return dir
		}
	}
	return ""
}

// assertShared requires every provider in a data directory to link to an existing package in the cache
// or the mirror.
func (e *checkout) assertShared(dataDir string) {
	e.t.Helper()
	links, err := filepath.Glob(filepath.Join(dataDir, "providers", "*", "*", "*", "*", "*"))
	if err != nil || len(links) != 2 {
		e.t.Errorf("%s: %q, %v", dataDir, links, err)
	}
	for _, link := range links {
		if target, err := os.Readlink(link); err != nil || strings.Contains(target, ".assize-") {
			e.t.Errorf("%s leads to %q, %v", link, target, err)
		}
		if programs, err := filepath.Glob(filepath.Join(link, "terraform-provider-*")); err != nil || len(programs) != 1 {
			e.t.Errorf("%s holds %q, %v", link, programs, err)
		}
	}
}

// assertCacheSettled requires the cache to hold the two packages and no partial download.
func (e *checkout) assertCacheSettled() {
	e.t.Helper()
	left, _ := filepath.Glob(filepath.Join(e.cacheDir(), ".assize-*-*"))
	packages, _ := filepath.Glob(filepath.Join(e.cacheDir(), "*", "*", "*", "*", "*_*"))
	if len(left) > 0 || len(packages) != 2 {
		e.t.Errorf("left %q, cached %q", left, packages)
	}
}

// useArchives serves providers as archives, like a registry, so that they are unpacked into the cache
// instead of linked.
func (e *checkout) useArchives() {
	e.t.Helper()
	mirror := e.t.TempDir()
	if err := packMirror(mirror); err != nil {
		e.t.Fatal(err)
	}
	e.writeFile("tofurc", fmt.Sprintf("provider_installation {\n  filesystem_mirror {\n    path = %q\n  }\n}\n", mirror))
	e.environ = append(e.environ, "TF_CLI_CONFIG_FILE="+e.pathOf("tofurc"))
}

// The tools' own cache is unsafe for concurrent inits. Ours must be safe with archived and linked
// providers, with and without lock files.
func TestParallelInit(t *testing.T) {
	t.Parallel()
	const stacks = 8
	files := map[string]string{}
	for i := range stacks {
		files[fmt.Sprintf("s%d/main.tf", i)] = providers + `resource "random_pet" "x" {}`
	}
	for _, tc := range []struct {
		name   string
		packed bool
		rounds int
	}{{name: "archives", packed: true, rounds: 2}, {name: "a mirror on disk", rounds: 2}} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			e := newCheckout(t, files)
			if tc.packed {
				e.useArchives()
			}
			work := e.prepareAndPlan // and runs the providers while others still fetch theirs
			for range tc.rounds {
				e.emptyDir(e.cacheDir())
				var wg sync.WaitGroup
				for i := range stacks {
					dir := fmt.Sprintf("s%d", i)
					e.emptyDir(e.pathOf(dir + "/.terraform"))
					st := e.openStack(settings.Plan, settings.Effective{Path: dir})
					wg.Go(func() { work(st) })
				}
				wg.Wait()
				work = e.prepareForApply // the lock files are there now
				for i := range stacks {
					e.assertShared(e.pathOf(fmt.Sprintf("s%d/.terraform", i)))
				}
				e.assertCacheSettled()
			}
		})
	}
}

// Instances of one directory share a lock file and run concurrently.
func TestParallelInstances(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": providers + `
terraform {
  backend "local" {}
}
resource "random_pet" "x" {}
`})
	e.useArchives()
	for range 2 {
		e.emptyDir(e.pathOf("s/.assize"))
		var wg sync.WaitGroup
		for _, name := range []string{"a", "b", "c"} {
			st := e.openStack(settings.Plan, settings.Effective{Path: "s", Instance: name, BackendConfig: []string{"path=" + name}})
			wg.Go(func() { e.prepareAndPlan(st) })
		}
		wg.Wait()
		for _, name := range []string{"a", "b", "c"} {
			e.assertShared(e.pathOf("s/.assize/instances/" + name + "/terraform"))
		}
		e.assertCacheSettled()
		if lock := e.readFile("s/.terraform.lock.hcl"); strings.Count(lock, "provider ") != 2 {
			t.Errorf("the lock file is %s", lock)
		}
	}
}

// prepareAndPlan prepares a stack and runs its providers.
func (e *checkout) prepareAndPlan(st *opened) {
	p, err := st.Plan(context.Background(), runner.Options{})
	if err != nil {
		e.t.Errorf("%v\n%s", err, st.output)
		return
	}
	p.Close()
}

// prepareForApply prepares a stack as for an apply.
func (e *checkout) prepareForApply(st *opened) {
	if err := st.Prepare(context.Background()); err != nil {
		e.t.Errorf("%v\n%s", err, st.output)
	}
}

// emptyDir removes a directory's contents.
func (e *checkout) emptyDir(dir string) {
	e.t.Helper()
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		e.t.Fatal(err)
	}
}

// Cached packages are never modified, because another stack may be running them. Links of a killed
// process are removed.
func TestCacheIsNeverChanged(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"a/main.tf": providers, "b/main.tf": providers})
	e.useArchives()
	e.prepareAndPlan(e.openStack(settings.Plan, settings.Effective{Path: "a"}))
	programs, _ := filepath.Glob(filepath.Join(e.cacheDir(), "*", "*", "*", "*", "*", "terraform-provider-*"))
	var before []os.FileInfo
	for _, path := range programs {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		before = append(before, info)
	}
	if err := os.MkdirAll(filepath.Join(e.cacheDir(), ".assize-shelf-dead"), 0o700); err != nil {
		t.Fatal(err)
	}
	e.prepareAndPlan(e.openStack(settings.Plan, settings.Effective{Path: "b"})) // it has no lock file, and fetches
	for i, path := range programs {
		info, err := os.Stat(path)
		if err != nil || !os.SameFile(before[i], info) || !info.ModTime().Equal(before[i].ModTime()) {
			t.Errorf("%s was changed (%v)", path, err)
		}
	}
	e.assertCacheSettled()
	if len(programs) != 2 {
		t.Errorf("the cache has %q", programs)
	}
}

// A damaged entry neither fails a plan nor is run, with or without a lock file.
func TestDamagedCache(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"a/main.tf": providers + `resource "random_pet" "x" {}`, "b/main.tf": providers})
	e.useArchives()
	e.prepareAndPlan(e.openStack(settings.Plan, settings.Effective{Path: "a"}))
	programs, _ := filepath.Glob(filepath.Join(e.cacheDir(), "*", "*", "*", "*", "*", "terraform-provider-*"))
	if err := errors.Join(os.Truncate(programs[0], 100), os.Chmod(programs[1], 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"a", "b"} {
		e.prepareAndPlan(e.openStack(settings.Plan, settings.Effective{Path: dir}))
	}
	if info, err := os.Stat(programs[0]); err != nil || info.Size() != 100 {
		t.Errorf("the user's cache was changed: %v, %v", info, err)
	}
}

// An unwritable cache is skipped, and one in the tool's own configuration is used.
func TestCacheSelection(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": providers})
	dir := t.TempDir()
	e.writeFile("with.tfrc", "plugin_cache_dir = \"$CACHES/x\"\nprovider_installation {}\n")
	if err := os.Mkdir(filepath.Join(dir, "x"), 0o700); err != nil {
		t.Fatal(err)
	}
	e.writeFile("odd.tfrc", "# plugin_cache_dir is said elsewhere\n")
	for _, tc := range []struct {
		environ []string
		want    string
	}{
		{environ: []string{"TF_PLUGIN_CACHE_DIR=" + dir}, want: dir},
		{environ: []string{"TF_PLUGIN_CACHE_DIR=/nowhere"}, want: ""},
		{environ: []string{"TF_PLUGIN_CACHE_DIR=relative"}, want: ""},
		{environ: []string{"TF_PLUGIN_CACHE_DIR=", "CACHES=" + dir, "TF_CLI_CONFIG_FILE=" + e.pathOf("with.tfrc")}, want: filepath.Join(dir, "x")},
		{environ: []string{"TF_PLUGIN_CACHE_DIR=", "TF_CLI_CONFIG_FILE=" + e.pathOf("odd.tfrc")}, want: ""},
	} {
		if got := (tofu.Tool{Env: slices.Concat(e.environ, tc.environ)}).PluginCache(); got != tc.want {
			t.Errorf("%q: got %q, want %q", tc.environ, got, tc.want)
		}
	}
	st := e.openStack(settings.Plan, settings.Effective{Path: "s"})
	endScope := st.Env.BeginScope()
	st.Env.Export("TF_PLUGIN_CACHE_DIR=/proc") // not writable
	if err := st.Tool.Find(t.Context()); err != nil || st.Tool.Plugins() != "/proc" {
		t.Fatalf("got the cache %q and %v", st.Tool.Plugins(), err)
	}
	endScope()
	e.prepareAndPlan(st)
}

// An interrupt ends the wait for another process.
func TestInterruptedWhileWaiting(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": ""})
	home, err := privatedir.Create(e.pathOf("s"))
	if err != nil {
		t.Fatal(err)
	}
	other, err := os.Open(home)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if err := syscall.Flock(int(other.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	_, err = e.openStack(settings.Plan, settings.Effective{Path: "s"}).Plan(ctx, runner.Options{})
	if !errors.Is(err, tofu.ErrInterrupted) {
		t.Errorf("got %v", err)
	}
}
