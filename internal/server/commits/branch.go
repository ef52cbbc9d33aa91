package commits

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

func (rd *reader) Compare(ctx context.Context, chosen hosted.Selection, defaultBranch string, claims Claims) (found Result, err error) {
	external, err := rd.externalInputs(ctx)
	if err != nil {
		return found, err
	}
	err = rd.withBranches(ctx, func(m *mirror) error {
		if err := rd.checkoutBase(ctx, m, chosen.Trusted); err != nil {
			return err
		}
		branchDir, err := rd.checkoutEnvBranch(ctx, m, chosen.EnvBranch)
		if err != nil {
			return err
		}
		// Missing submodules and LFS files are ignored here, because the rollout reports them.
		snapshot, _, err := rd.fetchSnapshot(ctx, m, chosen.Commit)
		if err != nil {
			return err
		}
		head, err := m.Checkout(ctx, "head", snapshot)
		if err != nil {
			return err
		}
		found, err = rd.scanRepository(ctx, m, scanRequest{Selection: chosen, BranchDir: branchDir,
			HeadDir: head.Dir(), Skipped: snapshot.Skipped, External: external, Tip: chosen.Commit, DefaultBranch: defaultBranch, Claims: claims})
		if err == nil && found.BaseError != nil {
			return found.BaseError
		}
		return err
	})
	return found, err
}

// A Branch is the scan of a default branch.
type Branch struct {
	Graph         api.Graph
	States        map[string]stack.State // the state address of each stack, by key
	DriftSchedule string
	Missing       error // explains absent submodules and LFS files, without which the graph is incomplete
}

func (rd *reader) ScanBranch(ctx context.Context, commit string, claims Claims) (b Branch, err error) {
	err = rd.withMirror(ctx, func(m *mirror) error {
		if err := rd.checkoutBase(ctx, m, commit); err != nil {
			return err
		}
		found, err := rd.scanRepository(ctx, m, scanRequest{Selection: hosted.Selection{Trusted: commit}, Claims: claims})
		if err != nil {
			return err
		}

		b = Branch{Graph: *found.Graph, States: found.States, DriftSchedule: m.base.Settings.Drift.Schedule.Value, Missing: m.baseMissing}
		if b.Missing != nil {
			return nil
		}
		return rd.warmHead(ctx, m, commit)
	})
	return b, err
}

// warmHead checks out the default branch, so that the next pull request writes few files.
func (rd *reader) warmHead(ctx context.Context, m *mirror, commit string) error {
	snapshot, _, err := rd.fetchSnapshot(ctx, m, commit)
	if err == nil {
		_, err = m.Checkout(ctx, "head", snapshot)
	}
	return err
}

func (rd *reader) Rules(ctx context.Context, commit string) (rules hosted.Rules, err error) {
	err = rd.withMirror(ctx, func(m *mirror) error {
		_, err := rd.checkoutTrusted(ctx, m, hosted.Selection{Trusted: commit, Diff: true})
		if err == nil {
			rules = rulesOf(m.base.Settings)
		}
		return err
	})
	return rules, err
}

func (rd *reader) FindAlias(ctx context.Context, commit, alias string, keys []string) (found []string, err error) {
	err = rd.withMirror(ctx, func(m *mirror) error {
		if _, err := rd.checkoutTrusted(ctx, m, hosted.Selection{Trusted: commit, Diff: true}); err != nil {
			return err
		}
		found = slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
			k, err := stack.ParseKey(key)
			if err != nil {
				return true
			}
			declared, err := m.base.Declared(k)
			return err != nil || !slices.Contains(declared.Aliases, alias)
		})
		return nil
	})
	return found, err
}

func (rd *reader) Settings(ctx context.Context, commit string, directories ...string) (all []settings.Effective, err error) {
	err = rd.withMirror(ctx, func(m *mirror) error {
		if err := rd.checkoutBase(ctx, m, commit); err != nil {
			return err
		}
		for _, dir := range directories {
			declared, err := m.base.Declared(stack.Key{Path: dir})
			if err != nil {
				return onDefaultBranch(err)
			}
			all = append(all, declared)
		}
		return nil
	})
	return all, err
}

func (rd *reader) LinkObstacle(ctx context.Context, commit, dir string) (obstacle string, err error) {
	err = rd.withMirror(ctx, func(m *mirror) error {
		if _, err := rd.checkoutTrusted(ctx, m, hosted.Selection{Trusted: commit, Diff: true}); err != nil {
			return err
		}
		written, err := m.base.ListProtections(dir)
		if err != nil {
			return onDefaultBranch(err)
		}
		if len(written) > 0 {
			obstacle = "a link cannot enforce " + settings.DescribeWritten(written) +
				"; unlink the stack, or protect it on the server and list " + dir + " in stacks.exclude"
		}
		return nil
	})
	return obstacle, err
}
