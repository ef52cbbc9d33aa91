package repo

import (
	"context"
	"os"
	"slices"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// This file finds the secrets that a unit has stopped using (docs/reference/terragrunt.md#secrets).
// Git is the only record of them, so a history that cannot be read gives none.

// editsMax limits how many recent commits are searched for earlier versions of a unit.
const editsMax = 20

// FormerSecretInputs is [Repository.FormerSecretInputs] for the unit in dir.
func (c Config) FormerSecretInputs(ctx context.Context, dir string) []string {
	checkout := git.At(c.Root)
	base, _ := checkout.Base(ctx, "", git.Event{}) // without a base commit, only the recent commits are compared
	return c.findFormerSecrets(ctx, checkout, base.Commits, []string{dir})[dir]
}

// FormerSecretInputs returns, for each unit in dirs, the inputs that received a sensitive output at the base or in a
// recent commit, and no longer do. See also [scan.AnyInput].
func (r *Repository) FormerSecretInputs(ctx context.Context, dirs []string) map[string][]string {
	if len(dirs) == 0 {
		return nil
	}
	return r.Config.findFormerSecrets(ctx, r.checkout, r.Base.Commits, dirs)
}

func (c Config) findFormerSecrets(ctx context.Context, checkout *git.Checkout, bases, dirs []string) map[string][]string {
	head, err := checkout.Head(ctx)
	if err != nil {
		return nil
	}
	h := unitHistory{checkout: checkout, config: c, inputs: map[string][]string{}, edited: map[string][]string{}}
	loader := terragrunt.NewLoader(os.DirFS(c.Root), c.UnitOptions())
	var units []*terragrunt.Unit
	for _, dir := range dirs {
		if u, _ := loader.Load(dir, nil); u != nil {
			units = append(units, u)
		}
	}
	for _, commit := range slices.DeleteFunc(sortedSet(bases), func(commit string) bool { return commit == head }) {
		h.compareUnits(ctx, commit, units, true)
		// An edit of an input shows only that a secret lost in an older commit was applied. A base may be older than
		// the commits that are compared next, so forget its edits.
		clear(h.edited)
	}
	h.compareUnits(ctx, head, units, true)
	edits, _ := checkout.RecentEdits(ctx, editsMax)
	for i, edit := range edits {
		paths := sortedSet(edit.Paths)
		isEdited := func(name string) bool { _, found := slices.BinarySearch(paths, name); return found }
		touched := slices.DeleteFunc(slices.Clone(units), func(u *terragrunt.Unit) bool {
			mayLoseOutput := i == 0 && len(u.Refs()) > 0 // an edit of a dependency can take an output away
			return !mayLoseOutput && !slices.ContainsFunc(u.Files, isEdited)
		})
		h.compareUnits(ctx, edit.Parent, touched, i == 0)
	}
	return h.inputs
}

// A unitHistory compares units with their earlier versions, from the newest to the oldest.
type unitHistory struct {
	checkout *git.Checkout
	config   Config
	inputs   map[string][]string // the result, by directory
	// edited lists the inputs whose value changed again after they stopped receiving a secret. That suggests that the
	// removal of the secret has been applied.
	edited map[string][]string
}

// compareUnits adds the secrets that the units had at a commit and have since lost. It adds [scan.AnyInput], which
// masks a whole plan, only if recent is true.
func (h *unitHistory) compareUnits(ctx context.Context, commit string, units []*terragrunt.Unit, recent bool) {
	if len(units) == 0 {
		return
	}
	tree, err := h.checkout.Tree(ctx, commit)
	if err != nil {
		return
	}
	defer tree.Close()
	former := scan.NewFormerTree(tree, os.DirFS(h.config.Root), h.config.UnitOptions())
	for _, u := range units {
		lost, edited := former.CompareInputs(u)
		isSettled := func(name string) bool {
			return slices.Contains(h.edited[u.Dir], name) || name == scan.AnyInput && (!recent || len(h.edited[u.Dir]) > 0)
		}
		h.inputs[u.Dir] = sortedSet(append(h.inputs[u.Dir], slices.DeleteFunc(lost, isSettled)...))
		h.edited[u.Dir] = append(h.edited[u.Dir], edited...)
	}
}
