package setup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

func TestAtlantisServerFile(t *testing.T) {
	const entries = `repos:
  - {id: /.*/, apply_requirements: [approved], branch: /^main$/}
  - {id: /github.com/acme/.*/, apply_requirements: [undiverged], branch: /^live$/}
  - {id: github.com/acme/sandbox, apply_requirements: []}
`
	for _, c := range []struct{ text, id, want string }{
		{entries, "example.com/other/infra", "version: 1\napply:\n  keep_approvals: true\n  require_approvals: 1\nbranches:\n  main:\n    - '**'\nreview:"},
		{entries, "github.com/acme/infra", "version: 1\napply:\n  keep_approvals: true\n  require_up_to_date: true\nbranches:\n  live:\n    - '**'\nreview:"},
		{entries, "github.com/acme/sandbox", "version: 1\napply:\n  keep_approvals: true\nreview: net: no file names its tool"},
		{entries, "", "cannot convert entry 2 of server.yaml: it is for some repositories only"},
		{"repos: [{id: a/b/c}]", "x/y/z", "server.yaml: no entry matches x/y/z"},
		{"repos: [{id: /(/}]", "x/y/z", "invalid id"},
		{"repos: [{workflow: w}]", "x/y/z", "it has no id"},
		{"repos: all", "x/y/z", "cannot convert server.yaml"},
		{"workflows: {default: {apply: {steps: []}}}", "", "net: its workflow has no apply step"},
		{"version: 3", "x/y/z", "has no repos"},
		{"workflows: {default: {plan: {steps: [{plan: {extra_args: [-parallelism=2]}}]}}}", "", "tool_options:\n  parallelism: 2"},
	} {
		// The repos.yaml in the checkout is data for a stack, and must be left alone.
		dir := writeCheckout(t, txtar.Parse([]byte("-- net/main.tf --\nterraform {\n  backend \"local\" {}\n}\n-- repos.yaml --\nrepos: [{id: web}]\n")))
		if p, err := Propose(dir, Options{}); err != nil || len(p.Unconverted) > 0 {
			t.Fatalf("without the file: %q, %v", p.Unconverted, err)
		}
		name := filepath.Join(t.TempDir(), "server.yaml")
		if err := os.WriteFile(name, []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		p, err := Propose(dir, Options{AtlantisRepos: name, AtlantisRepoID: c.id})
		if got := fmt.Sprint(describeProposal(p), "END ", err); !strings.Contains(got, c.want) {
			t.Errorf("%.40q for %q: got\n%s\nwant %q", c.text, c.id, got, c.want)
		}
	}
}
