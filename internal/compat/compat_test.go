//go:build integration

// Package compat tests that the interfaces and stored data of released versions still work.
// It runs the assize binary against fixtures that tools/record-release wrote with each release.
package compat

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

var (
	source = flag.String("source", "../..", "the source tree to build and test")
	record = flag.String("record", "", "first record the fixtures of -source as the release `NAME`")
	built  = flag.String("binary", "", "the absolute `PATH` of an existing build of -source")
)

// firstRelease has no remote runs or backups.
const firstRelease = "8b3c132"

// secondRelease has no links, checks, Terragrunt units or Explorer.
const secondRelease = "a8da9d8"

// thirdRelease has no GitLab, kept plans, skips, moves or CI pipelines.
const thirdRelease = "a3e3568"

// fourthRelease has no ledger of approvals, separate pauses, or reviews and unsaved states in CI.
const fourthRelease = "82f10cc"

// fifthRelease has no approval rules, review links, webhook statuses or pauses of selected stacks. Its CI records
// neither variables nor deleted stacks.
const fifthRelease = "0a42e7d"

// sixthRelease has no listed environments, causes of changes or issues that take commands.
const sixthRelease = "7eac51c"

// refusesPlans reports whether the plans that a release saved are refused, with the advice to plan again.
func refusesPlans(release string) bool {
	return slices.Contains([]string{firstRelease, secondRelease, thirdRelease, fourthRelease}, filepath.Base(release))
}

// binary is the assize built from -source.
var binary string

func TestMain(m *testing.M) {
	flag.Parse()
	code, err := buildAndRun(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(code)
}

func buildAndRun(m *testing.M) (int, error) {
	if binary = *built; binary != "" {
		return m.Run(), nil
	}

	dir, err := os.MkdirTemp("", "assize-compat-")
	if err != nil {
		return 1, err
	}
	defer os.RemoveAll(dir)
	binary = filepath.Join(dir, "assize")
	build := exec.Command("go", "build", "-C", *source, "-ldflags", "-s -w", "-o", binary, "./cmd/assize")
	if out, err := build.CombinedOutput(); err != nil {
		return 1, fmt.Errorf("building assize: %w\n%s", err, out)
	}
	return m.Run(), nil
}

// eachRelease runs verify on the fixture directory of every release. With -record it writes one
// release's fixtures and verifies only those. without names the releases that lack the feature.
func eachRelease(t *testing.T, write, verify func(t *testing.T, release string), without ...string) {
	t.Parallel()
	root := absPath(t, "testdata/releases")
	releases, err := filepath.Glob(filepath.Join(root, "*"))
	must(t, err)
	releases = slices.DeleteFunc(releases, func(path string) bool { return slices.Contains(without, filepath.Base(path)) })
	if slices.Contains(without, *record) {
		return
	}
	if *record != "" {
		releases = []string{filepath.Join(root, *record)}
		write(t, releases[0])
	}
	if len(releases) == 0 {
		t.Fatal("no release is recorded; run tools/record-release COMMIT")
	}
	for _, release := range releases {
		t.Run(filepath.Base(release), func(t *testing.T) { verify(t, release) })
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func absPath(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	must(t, err)
	return path
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(data)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(text), 0o644))
}
