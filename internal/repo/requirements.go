package repo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// Requirements are the conditions that files set for applying a stack.
type Requirements struct {
	Written []settings.Written
	Dropped []settings.Written // the mandatory policies and checks that the command would not evaluate
	Lifted  []settings.Written // the requirements, policies and checks that commits have removed since a pipeline's last apply
	Err     error              // the default branch's settings of the stack cannot be read
}

// NeedsApproval reports whether a pipeline applies the stack only after a person's approval.
func (q Requirements) NeedsApproval() bool {
	return len(q.Lifted) > 0 || slices.ContainsFunc(q.Written, func(w settings.Written) bool { return w.Evidence == settings.ByApproval })
}

// A RequirementQuery describes the command that asks for requirements.
type RequirementQuery struct {
	Scan     func() (*Repository, error) // called only for a stack that may have been renamed
	Policies *PolicyOptions              // nil if the command evaluates no policy
	// Since has the commit that a pipeline has last applied to each stack, or "" if its earlier jobs have applied none.
	Since map[stack.Key]string
}

// ReadRequirements returns each stack's requirements. Those of the default branch count too, if Git knows that branch,
// and so do those of a former key, because a change must not lower its own requirements.
func (c Config) ReadRequirements(ctx context.Context, keys []stack.Key, query RequirementQuery) map[stack.Key]Requirements {
	base, baseErr := c.openDefaultBranch(ctx)
	defer base.close()
	names := base.findNames(ctx, keys, query.Scan)
	dropped, lifted := c.listDropped(ctx, base, names, query.Policies), c.listLifted(ctx, keys, query)

	outer := c.listOuterWritten(ctx, base, keys)

	all := map[stack.Key]Requirements{}
	for _, k := range keys {
		own := c.listWritten(k)
		trusted, err := base.listWritten(names[k])
		q := Requirements{Written: addWritten(own, append(trusted, outer[k]...)), Dropped: dropped[k], Lifted: lifted[k]}
		if err := cmp.Or(baseErr, err); err != nil {
			q.Err = fmt.Errorf("the requirements on %s cannot be read: %w", base.name, err)
		}
		all[k] = q
	}
	return all
}

// listOuterWritten returns what the default branch requires of the stacks below a nested assize.yaml that it lacks.
func (c Config) listOuterWritten(ctx context.Context, base branchTip, keys []stack.Key) map[stack.Key][]settings.Written {
	if base.files == nil || len(c.Outer) == 0 {
		return nil
	}
	if _, err := fs.Stat(base.files, ConfigName); err == nil {
		return nil
	}
	all := map[stack.Key][]settings.Written{}
	for _, file := range c.Outer {
		tip, _ := file.openDefaultBranch(ctx) // an invalid outer file declares nothing
		for _, k := range keys {
			written, _ := tip.listWritten([]stack.Key{{Path: path.Join(c.rootFrom(file), k.Path), Instance: k.Instance}})
			all[k] = addWritten(all[k], written)
		}
		tip.close()
	}
	return all
}

func (c Config) listWritten(k stack.Key) []settings.Written {
	own, _ := c.Declared(k) // a stack with invalid settings cannot be opened, and so is never applied
	return c.Settings.ListWritten(own)
}

// addWritten appends the entries of more whose keys are not in all yet.
func addWritten(all, more []settings.Written) []settings.Written {
	for _, w := range more {
		if !slices.ContainsFunc(all, func(other settings.Written) bool { return other.Key == w.Key }) {
			all = append(all, w)
		}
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

// A branchTip is the commit that is, or once was, the newest of a branch.
type branchTip struct {
	name   string
	commit string
	files  *git.Tree // nil if Git does not know the branch
	config Config
}

func (c Config) openDefaultBranch(ctx context.Context) (tip branchTip, err error) {
	checkout, err := git.Open(ctx, c.Root)
	if err != nil {
		return tip, nil // without a repository there is no default branch
	}
	event, _ := git.ReadEvent(os.Getenv) // without the event, Git's own refs name the branch
	commit, name := checkout.DefaultTip(ctx, event)
	if commit == "" {
		return tip, nil
	}
	return c.openTip(ctx, checkout, commit, name)
}

func (c Config) openTip(ctx context.Context, checkout *git.Checkout, commit, name string) (tip branchTip, err error) {
	tip = branchTip{name: name, commit: commit}
	if tip.files, err = checkout.Tree(ctx, commit); err == nil {
		tip.config, err = c.withRootOf(tip.files)
	}
	return tip, err
}

func (b branchTip) close() {
	if b.files != nil {
		_ = b.files.Close() // the files were only read
	}
}

// listWritten returns the requirements of a stack under each of its names. A name that the branch lacks gets those of a new stack.
func (b branchTip) listWritten(names []stack.Key) (all []settings.Written, _ error) {
	if b.config.Settings == nil {
		return nil, nil
	}
	for _, k := range names {
		d, err := directorySettingsIn(b.files, k.Path)
		if err != nil {
			return nil, err
		}
		e, err := settings.Resolve(b.config.Settings, k.Path, d, k.Instance, "")
		if err != nil {
			return nil, err
		}
		for _, w := range b.config.Settings.ListWritten(e) {
			w.At += " on " + b.name
			all = append(all, w)
		}
	}
	return all, nil
}

// findNames returns each stack's key, followed by the keys of the branch's stacks whose place it takes.
func (b branchTip) findNames(ctx context.Context, keys []stack.Key, load func() (*Repository, error)) map[stack.Key][]stack.Key {
	var graph stack.Graph
	var change api.Affected
	if b.config.Settings != nil && slices.ContainsFunc(keys, b.mayLack) {
		if r, err := load(); err == nil { // a failed scan knows of no rename
			compared := *r // work on a copy, so that the command keeps its own selection and warnings
			graph = r.Graph
			change, _ = compared.Affected(ctx, b.commit) // a clone without the merge base knows only the declared renames
		}
	}
	names := map[stack.Key][]stack.Key{}
	for _, k := range keys {
		names[k] = append([]stack.Key{k}, graph.FormerKeys(k, change.Removed)...)
	}
	return names
}

// mayLack reports whether the branch is not certain to have a stack, without a scan.
func (b branchTip) mayLack(k stack.Key) bool {
	d, invalid := directorySettingsIn(b.files, k.Path)
	entries, _ := fs.ReadDir(b.files, k.Path) // none for a new directory
	if invalid != nil || !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return b.config.definesStack(e.Name()) }) {
		return true
	}
	instances, _, _ := settings.Instances(b.config.Settings, k.Path, d, nil) // none after an error
	return !slices.ContainsFunc(instances, func(in settings.Instance) bool { return in.Name == k.Instance })
}
