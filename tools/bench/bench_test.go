//go:build integration

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/tooltest"
)

// TestCompare is the short form of `make bench`: every program evaluates a small
// plan, and all find the same ten changes.
func TestCompare(t *testing.T) {
	t.Parallel()
	dir := buildAssize(t)
	for _, peer := range []string{"conftest", "opa"} {
		linkPrograms(t, dir, peer)
	}
	page := filepath.Join(dir, "page.md")
	if err := os.WriteFile(page, []byte("before\n"+begin+"\n## Plans\n\nold\n\n## Monorepos\n\nkept\n\n"+end+"after\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir, policies); err != nil {
		t.Fatal(err)
	}
	plan := filepath.Join(dir, "plan.json")
	bytes, err := makePlan(plan, 300)
	if err != nil {
		t.Fatal(err)
	}
	all, err := policyPrograms(dir, filepath.Join(dir, "policy"), plan, expectedViolations(300))
	if err != nil {
		t.Fatal(err)
	}
	// The baseline is this program itself, which a test is not.
	costs, err := comparePrograms(all[1:], 1)
	if err != nil {
		t.Fatal(err)
	}
	if text, err := measureLibrary(dir, dir, 2, 1); err != nil || !strings.Contains(text, "130 rules, 2 plans") {
		t.Errorf("%v\n%s", err, text)
	}
	tables := costTable(300, bytes, all[1:], costs)
	if err := insertSections(page, []section{{heading: "Plans"}, {heading: "Monorepos"}, {heading: "Specifications"}}, map[string]string{"Plans": tables}); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"before\n" + begin + "\n## Plans\n\n### 300 changes", "| assize, CUE |", "| conftest |", "\n\n## Monorepos\n\nkept\n\n" + end + "after\n"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the page lacks %q:\n%s", want, text)
		}
	}
}

func TestReview(t *testing.T) {
	t.Parallel()
	if text, err := measureReview("", "", 10, 1); err != nil || !strings.Contains(text, "List of 100 strings, all changed") {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestReports(t *testing.T) {
	t.Parallel()
	if text, err := measureReports("", "", 100, 1); err != nil || !strings.Contains(text, "100 SARIF results") {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestOnlyRewritesItsSection(t *testing.T) {
	t.Parallel()
	page := filepath.Join(t.TempDir(), "page.md")
	head, tail := begin+"\n## a\n\nkept\n\n## b\n", "\n\n## c\n\nkept\n\n"+end
	if err := os.WriteFile(page, []byte(head+"\nold"+tail), 0o600); err != nil {
		t.Fatal(err)
	}
	var sections []section
	for _, name := range []string{"a", "b", "c"} {
		sections = append(sections, section{name, name, new("1"), 1, func(_, _ string, _, _ int) (string, error) { return "new\n", nil }})
	}
	if err := errors.Join(selectSections(sections, "b"), run(".", sections, 1, page)); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(page)
	if err != nil || !strings.HasPrefix(string(text), head+"\nOne run;") || !strings.HasSuffix(string(text), "new"+tail) {
		t.Errorf("%v\n%s", err, text)
	}
	if selectSections(sections, "b,typo") == nil {
		t.Error("an unknown section was accepted")
	}
}

// assize returns the path of a binary that all tests share.
var assize func() (string, error)

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "assize-bench-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	assize = sync.OnceValues(func() (string, error) {
		build := exec.Command("go", "build", "-ldflags=-s -w", "-o", dir, "../../cmd/assize")
		build.Stderr = os.Stderr
		return filepath.Join(dir, "assize"), build.Run()
	})
	m.Run()
}

// buildAssize returns a new directory that contains assize.
func buildAssize(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	path, err := assize()
	if err == nil {
		err = os.Link(path, filepath.Join(dir, "assize"))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestScan is the short form for monorepos: assize finds the stacks of a small one, and the affected
// ones in order.
func TestScan(t *testing.T) {
	t.Parallel()
	dir := buildAssize(t)
	e := newMonorepo(200)
	root := filepath.Join(dir, "estate")
	if err := e.checkOut(root); err != nil {
		t.Fatal(err)
	}
	all := e.scanPrograms(dir, root, filepath.Join(dir, "cache"))
	costs, err := comparePrograms(all, 1)
	if err != nil {
		t.Fatal(err)
	}
	text := e.scanTable(all, costs)
	for _, want := range []string{"### 200 stacks, 20 modules, 800 edges", "| assize affected, cold |"} {
		if !strings.Contains(text, want) {
			t.Errorf("the table lacks %q:\n%s", want, text)
		}
	}
	t.Log(text)
}

// TestServer is the short form for a server. States round-trip through the protocol and the real tool,
// list pages are complete, and idle memory is low.
func TestServer(t *testing.T) {
	t.Parallel()
	dir := buildAssize(t)
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { // under root, Postgres runs as another user
		t.Fatal(err)
	}
	bin := linkPrograms(t, dir, "tofu")
	states, err := benchStates(dir, bin, 10, 1, []int{1, 3}, 100*time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	stacks, err := benchLists(dir, bin, 500, 200*time.Millisecond, 0)
	if err != nil {
		t.Fatal(err)
	}
	if l, err := storages[2].driveWrites(filepath.Join(bin, "assize"), filepath.Join(dir, "writes"), 2, 0); err != nil || l.rate == 0 {
		t.Errorf("writes to the bucket: %+v, %v", l, err)
	}
	t.Log(states + stacks)
	for _, want := range []string{"| assize, 3 clients |", "| pg, 1 client |", "| assize, one organisation per client, 3 clients |", "| tofu state pull, backend pg |"} {
		if !strings.Contains(states, want) {
			t.Errorf("the table lacks %q", want)
		}
	}
	var rest int
	if _, after, ok := strings.Cut(stacks, "the server has "); !ok {
		t.Error("the report omits the server's memory use")
	} else if _, err := fmt.Sscan(after, &rest); err != nil || rest == 0 || rest > 150 {
		t.Errorf("the server has %d MB at rest, want at most 150 (%v)", rest, err)
	}
}

// TestSpecification is the short form for specifications.
func TestSpecification(t *testing.T) {
	t.Parallel()
	dir := buildAssize(t)
	linkPrograms(t, dir, "tofurc")
	text, err := benchSpecification(dir, linkPrograms(t, dir, "tofu"), 100, 1)
	if err != nil || !strings.Contains(text, "| assize spec check, cold |") {
		t.Errorf("%v\n%s", err, text)
	}
}

// linkPrograms links a test tool beside assize, and returns that directory.
func linkPrograms(t *testing.T, dir, name string) string {
	t.Helper()
	if err := os.Symlink(tooltest.Path(t, name), filepath.Join(dir, name)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestPlanIsAPlan checks properties of the generated plan that no benchmarked program would reject.
func TestPlanIsAPlan(t *testing.T) {
	t.Parallel()
	var text bytes.Buffer
	if err := writePlan(&text, 1000); err != nil {
		t.Fatal(err)
	}
	var plan struct {
		ResourceChanges []struct {
			Address string
			Change  struct{ Actions []string }
		} `json:"resource_changes"`
	}
	if err := json.Unmarshal(text.Bytes(), &plan); err != nil {
		t.Fatal(err)
	}
	count := map[string]int{}
	for _, c := range plan.ResourceChanges {
		count[strings.Join(c.Change.Actions, ",")]++
	}
	if len(plan.ResourceChanges) != 1000 || count["no-op"] < 600 || count["update"] < 200 || count["create"] == 0 || count["delete"] != 1 {
		t.Errorf("%d changes: %v", len(plan.ResourceChanges), count)
	}
}
