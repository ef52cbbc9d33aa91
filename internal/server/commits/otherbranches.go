package commits

import (
	"context"
	"errors"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// A change can add the key, or use the state, of a stack that only another environment branch has. Because that is
// rare, such a branch is fetched only when the scan asks for it, and the scan is then repeated.

// missingBranches is the error of a scan that needs the tips of these environment branches.
type missingBranches []string

func (missingBranches) Error() string { return "the scan needs further branches" }

// withBranches is like [reader.withMirror], for a function fn that scans a change. If the scan needs other environment
// branches, it fetches them and calls fn again.
func (rd *reader) withBranches(ctx context.Context, fn func(*mirror) error) error {
	rd.otherTips = nil
	err := rd.withMirror(ctx, fn)
	missing, ok := errors.AsType[missingBranches](err)
	if !ok {
		return err
	}

	if rd.otherTips, err = rd.Tips(ctx, missing); err != nil {
		return err
	}
	for _, name := range missing {
		if rd.otherTips[name] == "" { // the branch does not exist yet
			continue
		}
		if rd.otherTips[name], err = rd.FetchRef(ctx, "refs/heads/"+name); err != nil {
			return err
		}
	}
	return rd.withMirror(ctx, fn)
}

// otherBranches maps a stack key to the settings of the other environment branch that has the stack, or once had it.
type otherBranches map[string]*branchSettings

// readOtherBranches looks on other environment branches for the stacks among keys that the default branch does not
// have.
func (r *selector) readOtherBranches(ctx context.Context, keys []string) (otherBranches, error) {
	byBranch := map[string][]stack.Key{}
	for _, key := range keys {
		k, _ := stack.ParseKey(key)
		if _, known := r.base.Graph.Stack(k); known {
			continue
		}
		if name := r.envBranchOf(key); name != "" && name != r.EnvBranch.Name {
			byBranch[name] = append(byBranch[name], k)
		}
	}

	found := otherBranches{}
	for name, absent := range byBranch {
		tip, fetched := r.OtherTips[name]
		if !fetched {
			r.out.MissingBranches = append(r.out.MissingBranches, name)
		}
		if tip == "" {
			continue
		}
		b := &branchSettings{config: repo.Config{Settings: r.readRoot(ctx, tip)}}
		if err := r.readHistory(ctx, b, tip, absent); err != nil {
			return nil, err
		}
		for k := range b.last {
			found[k.String()] = b
		}
	}
	return found, nil
}

// readRoot returns a commit's root settings. If they cannot be read, it returns the default branch's root settings.
func (r *selector) readRoot(ctx context.Context, commit string) *settings.Root {
	if data, err := git.MirrorCheckout(r.BaseDir).ReadThroughLinks(ctx, commit, repo.ConfigName); err == nil {
		if root, err := settings.ParseRoot(repo.ConfigName, data); err == nil {
			return root
		}
	}
	return r.base.Config.Settings
}

func (r *selector) describeOtherBranches(others otherBranches) require.Lookup {
	return func(key string) (require.Set, bool, error) {
		if others[key] == nil {
			return require.Set{}, false, nil
		}
		return r.describeBranch(others[key]).Last(key)
	}
}

// addSharersElsewhere records each of otherKeys as sharing the member's state, if the tip of that key's own environment
// branch still has the stack.
func (r *selector) addSharersElsewhere(m *draft, others otherBranches, otherKeys []string) {
	for _, key := range otherKeys {
		k, _ := stack.ParseKey(key)
		if b := others[key]; b != nil && b.last[k].Commit == r.OtherTips[r.envBranchOf(key)] {
			m.Ties.StateSharers = rollout.Union(m.Ties.StateSharers, []string{key})
		}
	}
}
