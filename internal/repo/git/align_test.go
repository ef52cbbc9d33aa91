package git_test

import (
	"strings"
	"testing"
)

func TestAlignCode(t *testing.T) {
	const (
		queue = `echo 'resource "a" "queue" {}' >>db/main.tf; `
		topic = `echo 'resource "a" "topic" {}' >>db/main.tf; `
	)
	h := newHistory(t)
	root := h.commitOn(h.root, `mkdir db; echo 'locals {}' >db/main.tf; echo a >notes.md`)
	for name, c := range map[string]struct {
		base, approved, current string // current starts from base
		want                    string // the paths that differ
	}{
		"a rebase":                  {base: "edit 1 one", approved: queue, current: queue},
		"a comment":                 {base: "edit 1 one", approved: queue, current: "echo '# Jobs.' >>db/main.tf; " + queue},
		"a comment and a script":    {base: "edit 1 one", approved: queue, current: "echo '# Jobs.' >>db/main.tf; echo ls >run.sh; " + queue, want: "run.sh"},
		"both sides":                {base: topic, approved: queue, current: queue},
		"both sides and a note":     {base: topic, approved: queue, current: queue + "echo b >notes.md", want: "notes.md"},
		"one side":                  {base: topic, approved: queue, current: "echo 'locals {}' >db/main.tf; " + queue, want: "db/main.tf"},
		"the same line":             {base: "edit 5 five", approved: "edit 5 V", current: "edit five V", want: "app/main.tf"},
		"an executable bit":         {base: "edit 1 one", approved: queue, current: queue + "chmod +x db/main.tf", want: "db/main.tf"},
		"a file that one side lost": {base: "rm notes.md", approved: "echo b >notes.md", current: "echo b >notes.md", want: "unknown"},
	} {
		base := h.commitOn(root, c.base)
		current := h.commitOn(base, c.current)
		aligned, err := h.mirror.AlignCode(t.Context(), base, h.commitOn(root, c.approved), current)
		h.must(err)
		got := []string{"unknown"}
		if aligned != "" {
			got, err = h.mirror.ChangedPaths(t.Context(), aligned, current)
			h.must(err)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
