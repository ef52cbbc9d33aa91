package repo

import (
	"cmp"
	"context"
	"os"
	"path"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// historyMax is the number of a branch's commits in which moved entries are looked for.
const historyMax = 1000

// movedKey is the settings key that lists the moved entries.
const movedKey = "moved"

// A MoveHistory has the moved entries that the work tree may lack, and the former addresses of states.
type MoveHistory struct {
	Applied []AppliedMove // newest first; set by the caller

	checkout *git.Checkout // nil outside Git
	tips     []string
	base     func() string // the commit before the change under review, or ""
	versions []git.Version // versions of the settings files that have moved entries
	current  []string      // the work tree's settings files that have moved entries
}

// An AppliedMove is a move that was applied, and whose entry may no longer be on any branch.
type AppliedMove struct {
	Entry   statemove.Entry
	Backend statemove.Backend // the destination's backend, if it was recorded
}

// ReadMoveHistory reads the base ref, which may be "", and the default branch. It does not scan the repository.
func (c Config) ReadMoveHistory(ctx context.Context, ref string) (*MoveHistory, error) {
	checkout, notGit := git.Open(ctx, c.Root)
	if notGit != nil {
		return &MoveHistory{base: func() string { return "" }}, ctx.Err()
	}
	event, _ := git.ReadEvent(os.Getenv) // the commands that depend on it report the error
	tips, err := checkout.ListTips(ctx, ref, event)
	if err != nil {
		return nil, err
	}
	return readMoveHistory(ctx, checkout, tips, sync.OnceValue(func() string { return c.findReviewBase(ctx, checkout, ref, event) }))
}

// ReadMoveHistory reads the move history of a server's work tree. Its base is the base that [Repository.Affected] used,
// or else the first of tips.
func (r *Repository) ReadMoveHistory(ctx context.Context, tips ...string) (*MoveHistory, error) {
	tips = slices.Compact(slices.DeleteFunc(slices.Concat(r.Base.Commits, tips), func(commit string) bool { return commit == "" }))
	return readMoveHistory(ctx, r.checkout, tips, func() string { return cmp.Or(tips...) })
}

func readMoveHistory(ctx context.Context, checkout *git.Checkout, tips []string, base func() string) (_ *MoveHistory, err error) {
	h := &MoveHistory{checkout: checkout, tips: tips, base: base}
	if h.current, err = checkout.FindFiles(ctx, DirectoryConfigName, movedKey); err != nil {
		return nil, err
	}
	h.versions, err = checkout.FindVersions(ctx, tips, DirectoryConfigName, movedKey, historyMax)
	return h, err
}

// findReviewBase returns the commit before the change under review, which is usually the merge base. On the base branch
// itself it returns HEAD if stacks have uncommitted edits, and otherwise the parent of HEAD.
func (c Config) findReviewBase(ctx context.Context, checkout *git.Checkout, ref string, event git.Event) string {
	head, _ := checkout.Head(ctx) // "" before the first commit
	base, err := checkout.Base(ctx, ref, event)
	if err == nil && base.Commits[0] != head {
		return base.Commits[0]
	}
	changes, err := checkout.Changes(ctx, git.Base{Commits: []string{head}})
	isEdit := func(name string) bool {
		// init writes the lock file, so a change to it does not count as an edit
		return path.Base(name) != ".terraform.lock.hcl" && c.declaresStack(path.Dir(name), name)
	}
	if err != nil || slices.ContainsFunc(changes.Paths, isEdit) {
		return head
	}
	parents, _ := checkout.ListBeforeEdits(ctx, head, 1)
	return cmp.Or(append(parents, head)...)
}

// IsEmpty reports whether the repository is known to have no moved entry, now or in its history.
func (h *MoveHistory) IsEmpty() bool {
	return h.checkout != nil && len(h.current)+len(h.versions)+len(h.Applied) == 0
}

// HasBase reports whether there is a commit to compare the work tree with.
func (h *MoveHistory) HasBase() bool { return h.base() != "" }
