package repo

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"

	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
)

// ReadFormerCode returns the earlier content of the source files that the work tree changes, from the base for ref; see
// [git.Checkout.Base]. If ref is "" and that base is HEAD itself, as on the default branch, it uses the commit named by
// applied instead, unless applied is "".
func (c Config) ReadFormerCode(ctx context.Context, ref, applied string) (codeedit.Former, error) {
	change, err := c.readChange(ctx, ref, applied)
	return change.Former, err
}

// A Change is what the work tree changes in its base.
type Change struct {
	Former codeedit.Former
	// Files leaves out the uncommitted new files that are no source, because plans leave such files behind.
	Files []string
}

// ReadChange compares the work tree with the base for ref; see [git.Checkout.Base].
func (c Config) ReadChange(ctx context.Context, ref string) (Change, error) {
	return c.readChange(ctx, ref, "")
}

func (c Config) readChange(ctx context.Context, ref, applied string) (Change, error) {
	event, eventErr := git.ReadEvent(os.Getenv)
	checkout, err := git.Open(ctx, c.Root)
	if err := cmp.Or(err, eventErr); err != nil {
		return Change{}, err
	}
	base, err := checkout.Base(ctx, ref, event)
	if err != nil {
		return Change{}, err
	}
	head, _ := checkout.Head(ctx) // Base has read it
	if ref == "" && applied != "" && base.Commits[0] == head {
		if earlier, err := checkout.Base(ctx, applied, event); err == nil { // the clone may no longer have the applied commit
			base = earlier
		}
	}
	changes, err := checkout.SettledChanges(ctx, base)
	if err != nil || len(changes.Paths) == 0 {
		return Change{}, err
	}
	tree, err := checkout.Tree(ctx, base.Commits[0])
	if err != nil {
		return Change{}, err
	}
	defer tree.Close()

	committed, err := checkout.Tree(ctx, head)
	if err != nil {
		return Change{}, err
	}
	defer committed.Close()

	change := Change{Former: codeedit.Former{}}
	for _, name := range changes.Paths {
		if codeedit.IsSource(name) {
			if content, err := scan.ReadFile(tree, name); err == nil || errors.Is(err, fs.ErrNotExist) {
				change.Former[name] = content
			}
		} else if !hasFile(tree, name) && !hasFile(committed, name) {
			continue
		}
		change.Files = append(change.Files, name)
	}
	return change, nil
}

func hasFile(tree fs.FS, name string) bool {
	_, err := fs.Stat(tree, name)
	return err == nil
}
