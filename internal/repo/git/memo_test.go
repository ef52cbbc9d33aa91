package git_test

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/support/testkit"
)

func TestMemoHidesNoEditAndNoMissingCommit(t *testing.T) {
	r := newRepository(t)
	r.git("commit", "-q", "--allow-empty", "-m", "first")
	r.git("checkout", "-q", "-b", "topic")
	ctx, c := git.WithMemo(t.Context()), git.At(r.dir)
	base, err := c.Base(ctx, "main", git.Event{})
	testkit.Must(t, err)
	_, err = c.Changes(ctx, base)
	testkit.Must(t, err)

	r.git("checkout", "-q", "main")
	r.writeFile("newer.tf", "")
	r.git("add", "newer.tf")
	r.git("commit", "-q", "-m", "second")
	if head, _ := c.Head(ctx); head != base.Commits[0] {
		t.Errorf("Git was asked again for HEAD, which is now %s", head)
	}
	r.git("checkout", "-q", "topic")
	r.writeFile("edited.tf", "")

	if missing, err := c.Missing(ctx, "main", git.Event{}); err != nil || !slices.Equal(missing.Paths, []string{"newer.tf"}) {
		t.Errorf("missing: %+v, %v", missing, err)
	}
	if changes, err := c.Changes(ctx, base); err != nil || !slices.Equal(changes.Paths, []string{"edited.tf"}) {
		t.Errorf("changes: %+v, %v", changes, err)
	}
}
