package ci

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

func TestStateMustOutliveTheRunner(t *testing.T) {
	t.Parallel()
	parent := resolveLinks(t.TempDir())
	outside := filepath.Join(parent, "app.tfstate")
	for _, tc := range []struct {
		name       string
		state      stack.State
		disposable bool
		lost       string // the file, as the refusal names it
	}{
		{name: "a remote state", state: stack.State{Type: "s3", ID: "bucket/app"}, disposable: true},
		{name: "a file in the clone", state: stack.State{Type: "local", ID: "app/terraform.tfstate"}, lost: "infra/app/terraform.tfstate in the job's clone"},
		{name: "a file above the settings", state: stack.State{Type: "local", ID: "../app.tfstate"}, lost: "app.tfstate in the job's clone"},
		{name: "a file beside the clone", state: stack.State{Type: "local", ID: "../../app.tfstate"}},
		{name: "an absolute path", state: stack.State{Type: "local", ID: outside}},
		{name: "an absolute path on a disposable runner", state: stack.State{Type: "local", ID: outside}, disposable: true, lost: outside},
	} {
		j := Job{Top: filepath.Join(parent, "clone"), Dir: "infra", disposable: tc.disposable}
		want := "<nil>"
		if tc.lost != "" {
			want = "its state is the file " + tc.lost + ", and would be lost with the runner"
		}
		if got := fmt.Sprint(j.checkStateOutlives(tc.state)); got != want {
			t.Errorf("%s: got %s, want %s", tc.name, got, want)
		}
	}
}

// The stack app depends on net, and only an after setting puts dev before it.
func TestStackWaitsForOtherJobs(t *testing.T) {
	t.Parallel()
	const backend = "terraform {\n  backend \"local\" {}\n}\n"
	root := t.TempDir()
	for name, text := range map[string]string{
		"assize.yaml": "tool: tofu", "app/main.tf": backend, "net/main.tf": backend, "dev/main.tf": backend, "dns/main.tf": backend,
		"app/.assize.yaml": "depends_on: [net]\nafter: [dev]",
	} {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	repository, err := repo.Open(t.Context(), root)
	if err != nil {
		t.Fatal(err)
	}
	keys := func(paths string) (keys []stack.Key) {
		for path := range strings.FieldsSeq(paths) {
			keys = append(keys, stack.Key{Path: path})
		}
		return keys
	}

	for _, tc := range []struct {
		name           string
		awaited, named string
		unchanged      bool
		waitsFor, note string
	}{
		{name: "an unrelated stack", awaited: "dns"},
		{name: "a dependency", awaited: "net", waitsFor: "net"},
		{name: "a dependency of a plan without changes", awaited: "net", unchanged: true, waitsFor: "net"},
		{name: "an earlier stack", awaited: "dev", waitsFor: "dev"},
		{name: "an earlier stack of a plan without changes", awaited: "dev", unchanged: true},
		{name: "a manual run names the stack", awaited: "net", named: "app", note: "app is named, so it does not wait for the unapplied net"},
		{name: "a manual run names both", awaited: "net", named: "app net", waitsFor: "net"},
	} {
		h := Holds{Repository: repository, Awaited: Awaited{Keys: keys(tc.awaited)}, Named: keys(tc.named)}
		want := "<nil>"
		if tc.waitsFor != "" {
			want = "it waits for " + tc.waitsFor + ", which is not applied yet"
		}
		got := fmt.Sprint(h.checkOrder(stack.Key{Path: "app"}, !tc.unchanged))
		if got != want || strings.Join(h.Notes, "\n") != tc.note {
			t.Errorf("%s: got %s and the notes %q", tc.name, got, h.Notes)
		}
	}
}

func TestEachStackHasOneBranch(t *testing.T) {
	t.Parallel()
	branches := []settings.Branch{{Name: "live", Stacks: []string{"prod/*"}}, {Name: "data", Stacks: []string{"*/db"}}}
	for _, tc := range []struct{ branch, target, path, want string }{
		{branch: "main", path: "dev/app"},
		{branch: "main", path: "prod/app", want: "live"},
		{branch: "live", path: "prod/app"},
		{branch: "live", path: "dev/app", want: "main"},
		{branch: "data", path: "prod/db", want: "live"}, // the first entry wins
		{target: "live", path: "prod/app"},
		{target: "topic", path: "dev/app"},
		{target: "topic", path: "dev/db", want: "data"},
	} {
		j := Job{Branch: tc.branch, Target: tc.target, defaultBranch: "main", branches: branches}
		if got := j.OtherBranch(stack.Key{Path: tc.path}); got != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}
