package repo

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Freshness reports the stacks for which the checkout is behind its base branch
// (docs/reference/rollouts.md#branches-behind-their-base).
type Freshness struct {
	Ref string // the base that was asked for; "" for the default

	Behind   map[string]*api.Behind // by stack key
	Required bool                   // a stack that is behind must not be applied
	Err      error                  // the comparison failed

	insists bool // see [settings.ApplyPolicy.InsistsOnUpdate]
}

// listedCommits limits [api.Behind.Commits].
const listedCommits = 10

// Freshness compares the checkout with ref, or with the default branch if ref is "".
func (r *Repository) Freshness(ctx context.Context, ref string) Freshness {
	return r.Config.checkFreshness(ctx, ref, r)
}

// Freshness is [Repository.Freshness], but scans only if commits are missing.
func (c Config) Freshness(ctx context.Context, ref string) Freshness {
	return c.checkFreshness(ctx, ref, nil)
}

// RefreshBase tries to fetch the branch that [Config.Freshness] compares with.
func (c Config) RefreshBase(ctx context.Context, ref string) {
	event, _ := git.ReadEvent(os.Getenv) // the comparison reports both errors
	if checkout, err := git.Open(ctx, c.Root); err == nil && c.Settings.Apply.RequireUpToDate.Value {
		checkout.RefreshBase(ctx, ref, event)
	}
}

func (c Config) checkFreshness(ctx context.Context, ref string, r *Repository) (f Freshness) {
	f.Ref = ref
	f.insists = slices.ContainsFunc(c.governingConfigs(), func(file Config) bool { return file.Settings.Apply.InsistsOnUpdate() })
	f.Required = f.insists || c.Settings.Apply.RequireUpToDate.Value
	event, eventErr := git.ReadEvent(os.Getenv)
	checkout, err := git.Open(ctx, c.Root)
	if f.Err = cmp.Or(err, eventErr); f.Err != nil {
		return f
	}
	missing, err := checkout.Missing(ctx, ref, event)
	f.Err = err
	if err != nil || len(missing.Paths) == 0 {
		return f
	}
	// The branch may predate apply.require_up_to_date, so read that setting from the base too.
	tip, tipErr := c.withRootAt(ctx, checkout, missing.Tip)
	f.Required = f.Required || tipErr == nil && tip.Settings.Apply.InsistsOnUpdate()
	if r == nil {
		if r, f.Err = Load(ctx, c); f.Err != nil {
			return f
		}
	}
	reconfigured := r.Keys()
	if fork, err := c.withRootAt(ctx, checkout, missing.Fork); err == nil && tipErr == nil && slices.Contains(missing.Paths, ConfigName) {
		before, after := fork.settingsOf(r.Scan.Stacks), tip.settingsOf(r.Scan.Stacks)
		reconfigured = slices.DeleteFunc(r.Keys(), func(k stack.Key) bool { return reflect.DeepEqual(before[k], after[k]) })
	}
	f.Behind, f.Err = r.stacksBehind(missing, reconfigured)
	return f
}

// withRootAt returns c with the assize.yaml of a commit.
func (c Config) withRootAt(ctx context.Context, checkout *git.Checkout, commit string) (Config, error) {
	files, err := checkout.Tree(ctx, commit)
	if err != nil {
		return c, err
	}
	defer files.Close()
	return c.withRootOf(files)
}

// stacksBehind counts a missing change of assize.yaml only for the reconfigured stacks.
func (r *Repository) stacksBehind(missing git.Missing, reconfigured []stack.Key) (map[string]*api.Behind, error) {
	keys, err := r.touchedBy(slices.DeleteFunc(slices.Clone(missing.Paths), func(name string) bool { return name == ConfigName }))
	if slices.Contains(missing.Paths, ConfigName) {
		keys = append(keys, reconfigured...)
	}
	if err != nil || len(keys) == 0 {
		return nil, err
	}
	behind := map[string]*api.Behind{}
	for _, k := range keys {
		behind[k.String()] = &api.Behind{Base: missing.Base, Commits: []api.Commit{}}
	}
	for _, commit := range missing.Commits {
		if keys, err = r.touchedBy(commit.Paths); err != nil {
			return nil, err
		}
		for _, k := range keys {
			if b := behind[k.String()]; b != nil {
				b.Total++
				if b.Total <= listedCommits {
					b.Commits = append(b.Commits, commit.Commit)
				}
			}
		}
	}
	return behind, nil
}

// touchedBy returns the stacks whose own inputs include one of the paths.
func (r *Repository) touchedBy(paths []string) ([]stack.Key, error) {
	switch {
	case len(paths) == 0:
		return nil, nil
	case slices.Contains(paths, ConfigName):
		return r.Keys(), nil
	}
	a, err := stack.Affected(r.Graph, stack.Changes{Paths: paths, Directories: r.filterDirectories(paths), Ignore: r.Config.Ignores, Only: true})
	return r.KeysOf(a), err
}

// Warning describes the commits that a stack is missing, or returns "".
func (f Freshness) Warning(key string) string {
	b := f.Behind[key]
	switch {
	case b == nil && f.insists && f.Err != nil:
		return problem.Join("cannot check whether the branch is up to date (apply.require_up_to_date): "+f.Err.Error(), problem.Hint(f.Err))
	case b == nil:
		return ""
	}
	text := "the branch is behind " + b.Base + " for this stack, so its plan may revert newer changes"
	var commits []string
	for _, c := range b.Commits {
		commits = append(commits, fmt.Sprintf("%.8s %.100q", c.SHA, c.Subject))
	}
	if more := b.Total - len(commits); more > 0 {
		commits = append(commits, fmt.Sprintf("and %d more", more))
	}
	return text + "; missing commits: " + cmp.Or(strings.Join(commits, ", "), "too old to list")
}
