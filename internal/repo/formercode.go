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
	event, eventErr := git.ReadEvent(os.Getenv)
	checkout, err := git.Open(ctx, c.Root)
	if err := cmp.Or(err, eventErr); err != nil {
		return nil, err
	}
	base, err := checkout.Base(ctx, ref, event)
	if err != nil {
		return nil, err
	}
	if head, _ := checkout.Head(ctx); ref == "" && applied != "" && base.Commits[0] == head {
		if earlier, err := checkout.Base(ctx, applied, event); err == nil { // the clone may no longer have the applied commit
			base = earlier
		}
	}
	changes, err := checkout.Changes(ctx, base)
	if err != nil || len(changes.Paths) == 0 {
		return nil, err
	}
	tree, err := checkout.Tree(ctx, base.Commits[0])
	if err != nil {
		return nil, err
	}
	defer tree.Close()

	former := codeedit.Former{}
	for _, name := range changes.Paths {
		if !codeedit.IsSource(name) {
			continue
		}
		if content, err := scan.ReadFile(tree, name); err == nil || errors.Is(err, fs.ErrNotExist) {
			former[name] = content
		}
	}
	return former, nil
}
