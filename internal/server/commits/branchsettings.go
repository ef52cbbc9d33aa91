package commits

import (
	"context"
	"os"
	"slices"

	"github.com/assize-iac/assize/internal/forge/codeowners"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// branchSettings are what one branch, or the change itself, declares for the stacks of a rollout.
type branchSettings struct {
	config repo.Config
	graph  stack.Graph
	owners codeowners.File

	// mayBeBroken makes a stack with unreadable settings use its last readable settings, so that a pull request can
	// repair them.
	mayBeBroken bool

	// last and lastOwners hold the last settings and code owners of the stacks that the branch does not have.
	last       map[stack.Key]repo.Declaration
	lastOwners map[string]codeowners.File // the CODEOWNERS file at each commit in last
}

// readBranches returns the settings of the default branch and, if the change targets an environment branch, the
// settings of that branch.
func (r *selector) readBranches(ctx context.Context, keys []string) (trusted, environment *branchSettings, err error) {
	trusted = &branchSettings{config: r.base.Config, graph: r.base.Graph}
	if len(keys) > 0 {
		trusted.owners = r.readCodeOwners()
	}
	var absent []stack.Key
	for _, key := range keys {
		if k, err := stack.ParseKey(key); err == nil && !trusted.has(k) {
			absent = append(absent, k)
		}
	}
	if err := r.readHistory(ctx, trusted, r.Trusted, absent); err != nil || r.BranchDir == "" {
		return trusted, nil, err
	}

	environment = &branchSettings{config: r.former.Config, graph: r.former.Graph, mayBeBroken: true}
	// The settings files of the branch's stacks count even if its root settings cannot be read.
	environment.config.Root = r.BranchDir
	if environment.needsOwners() {
		environment.owners = codeowners.Read(os.DirFS(r.BranchDir), r.Forge)
	}
	return trusted, environment, r.readHistory(ctx, environment, r.EnvBranch.Base, slices.DeleteFunc(absent, environment.has))
}

func (r *selector) readHistory(ctx context.Context, b *branchSettings, tip string, absent []stack.Key) (err error) {
	checkout := git.MirrorCheckout(r.BaseDir)
	if b.last, err = b.config.LastDeclared(ctx, checkout, tip, absent); err != nil || !b.needsOwners() {
		return err
	}

	b.lastOwners = map[string]codeowners.File{}
	for _, d := range b.last {
		if _, known := b.lastOwners[d.Commit]; !known {
			read := func(name string) ([]byte, error) { return checkout.ReadThroughLinks(ctx, d.Commit, name) }
			b.lastOwners[d.Commit] = codeowners.ReadWith(read, r.Forge)
		}
	}
	return nil
}

func (b *branchSettings) needsOwners() bool {
	return b.config.Settings.Apply.RequireCodeownerReview.Value
}

func (b *branchSettings) has(k stack.Key) bool {
	_, found := b.graph.Stack(k)
	if found && b.mayBeBroken {
		_, err := b.config.Declared(k)
		return err == nil
	}
	return found
}

// declared returns the branch's newest settings of a stack.
func (b *branchSettings) declared(key string) (settings.Effective, error) {
	k, err := stack.ParseKey(key)
	if last, found := b.last[k]; found || err != nil {
		return last.Effective, err
	}
	return b.config.Declared(k)
}

// describeBranch returns the settings in the form that [require.Choose] reads.
func (r *selector) describeBranch(b *branchSettings) require.Branch {
	tip := func(key string) (require.Set, bool, error) {
		k, _ := stack.ParseKey(key) // b.declared reports an invalid key
		e, err := b.declared(key)
		if b.mayBeBroken {
			err = nil
		}
		return require.From(b.config.Settings, e).Strictest(r.ownersOf(b.owners, k)), b.has(k), err
	}
	last := func(key string) (require.Set, bool, error) {
		k, err := stack.ParseKey(key)
		d, found := b.last[k]
		owners := r.ownersOf(b.owners, k).Strictest(r.ownersOf(b.lastOwners[d.Commit], k))
		return require.From(b.config.Settings, d.Effective).Strictest(owners), found, err
	}
	return require.Branch{Tip: tip, Last: last}
}
