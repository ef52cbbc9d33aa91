package job

import (
	"cmp"
	"context"
	"crypto/sha256"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// runCheckOnBase runs a check on the base branch's code. The code gets the modules that the plan downloaded, because a
// check cannot run init. It gets no file that a hook wrote, because the pull request can influence hooks.
func (ph *checkPhase) runCheckOnBase(ctx context.Context) checkspec.Result {
	c := ph.check
	c.Dir = cmp.Or(ph.Inputs.FormerDir, c.Dir)
	if err := ph.reinstallForCheck(&c, run.FileBase); err != nil {
		return checkspec.Failure(err)
	}
	entries, _ := fs.ReadDir(ph.tree.FS(), c.Dir)
	// The stack has no files on the base branch, so the pull request adds it, and there is nothing to check.
	if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != dataDir }) {
		return checkspec.Result{}
	}

	if err := replaceCheckFiles(ph.tree, c.Spec); err != nil {
		return checkspec.Failure(err)
	}
	return c.RunWithoutChanges(ctx, ph.privatePath("check"))
}

// revertUnscanned applies to a check whose scans setting lists the files that it examines. Every file that is not listed
// is reset to its version on the base branch.
func (ph *checkPhase) revertUnscanned(spec checkspec.Spec) error {
	if spec.Scans == nil || len(ph.Inputs.Changed) == 0 && !ph.Inputs.Ignores.Unknown {
		return nil
	}
	if ph.Files[run.FileBase] == "" {
		return problem.New(api.Invalid, "the run lacks the base branch's files, which a check with scans needs").WithHint("push a commit to plan again")
	}

	downloads := path.Join(strings.Trim(ph.Directory, "/"), dataDir) + "/"
	isUnscanned := func(name string) bool { return !spec.IsScanned(name) && !strings.HasPrefix(name+"/", downloads) }
	return revertFiles(ph.tree, isUnscanned, func() error { return ph.extractArchive(run.FileBase, ph.tree, isUnscanned) })
}

// revertFiles removes the selected files and calls restore to write their replacements. It fails if this changes what
// an unselected symbolic link, or any link to a directory, points to or contains.
func revertFiles(tree *os.Root, selects func(name string) bool, restore func() error) error {
	var selected []string
	links := map[string][sha256.Size]byte{}
	err := fs.WalkDir(tree.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if selects(name) {
			selected = append(selected, name)
		}
		if entry.Type() == fs.ModeSymlink && (!selects(name) || isDirectory(tree, name)) {
			links[name] = digestLink(tree, name)
		}
		return nil
	})
	if err != nil {
		return err
	}

	for _, name := range selected {
		if err := tree.Remove(name); err != nil {
			return err
		}
	}
	if err := restore(); err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(links)) {
		if digestLink(tree, name) != links[name] {
			return problem.New(api.Invalid, "the symbolic link %.200q or its target differs from the base branch, and is not scanned", name).
				WithHint("add both to the check's scans on the default branch")
		}
	}
	return nil
}

func digestLink(tree *os.Root, name string) [sha256.Size]byte {
	target, _ := tree.Readlink(name)   // the target is "" if the symbolic link has been removed
	content, _ := readFile(tree, name) // the content is nil if the link points to a directory
	return sha256.Sum256(append([]byte(target+"\x00"), content...))
}
