package repo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// Requirements are the conditions that files set for applying a stack.
type Requirements struct {
	Written []settings.Written
	Err     error // the default branch's settings of the stack cannot be read
}

// NeedsApproval reports whether a pipeline applies the stack only after a person's approval.
func (q Requirements) NeedsApproval() bool {
	return slices.ContainsFunc(q.Written, func(w settings.Written) bool { return w.Evidence == settings.ByApproval })
}

// ReadRequirements returns each stack's requirements. Those of the default branch count too, if Git knows that branch,
// because a change must not lower its own requirements.
func (c Config) ReadRequirements(ctx context.Context, keys []stack.Key) map[stack.Key]Requirements {
	base, baseErr := c.openDefaultBranch(ctx)
	defer base.close()
	all := map[stack.Key]Requirements{}
	for _, k := range keys {
		own, _ := c.Declared(k) // a stack with invalid settings cannot be opened, and so is never applied
		q := Requirements{Written: c.Settings.ListWritten(own)}
		trusted, err := base.listWritten(k)
		if err := cmp.Or(baseErr, err); err != nil {
			q.Err = fmt.Errorf("the requirements on %s cannot be read: %w", base.name, err)
		}
		for _, w := range trusted {
			if !slices.ContainsFunc(q.Written, func(own settings.Written) bool { return own.Key == w.Key }) {
				w.At += " on " + base.name
				q.Written = append(q.Written, w)
			}
		}
		all[k] = q
	}
	return all
}

// IsDeleted reports whether the default branch is known to lack a stack.
func (c Config) IsDeleted(ctx context.Context, k stack.Key) bool {
	base, err := c.openDefaultBranch(ctx)
	defer base.close()
	if err != nil || base.files == nil {
		return false
	}
	if _, err := fs.Stat(base.files, k.Path); err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	stacks, broken, err := base.config.scanBase(base.files, []stack.Key{k})
	return err == nil && len(broken) == 0 && !slices.ContainsFunc(stacks, func(s stack.Stack) bool { return s.Key == k })
}

// A branchTip is the newest commit of a branch.
type branchTip struct {
	name   string
	files  *git.Tree // nil if Git does not know the branch
	config Config
}

func (c Config) openDefaultBranch(ctx context.Context) (tip branchTip, err error) {
	checkout, err := git.Open(ctx, c.Root)
	if err != nil {
		return tip, nil // without a repository there is no default branch
	}
	event, _ := git.ReadEvent(os.Getenv) // without the event, Git's own refs name the branch
	var commit string
	if commit, tip.name = checkout.DefaultTip(ctx, event); commit == "" {
		return tip, nil
	}
	files, err := checkout.Tree(ctx, commit)
	if err != nil {
		return tip, err
	}
	tip.files = files
	tip.config, err = c.withRootOf(files)
	return tip, err
}

func (b branchTip) close() {
	if b.files != nil {
		_ = b.files.Close() // the files were only read
	}
}

// listWritten returns a stack's requirements. A stack that the branch lacks gets those of a new stack.
func (b branchTip) listWritten(k stack.Key) ([]settings.Written, error) {
	if b.config.Settings == nil {
		return nil, nil
	}
	d, err := directorySettingsIn(b.files, k.Path)
	if err != nil {
		return nil, err
	}
	e, err := settings.Resolve(b.config.Settings, k.Path, d, k.Instance, "")
	return b.config.Settings.ListWritten(e), err
}
