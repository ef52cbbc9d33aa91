package repo

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Freshness reports the stacks for which the checkout is behind its base branch
// (docs/reference/rollouts.md#branches-behind-their-base).
type Freshness struct {
	Ref string // the base that was asked for; "" for the default

	Behind   map[string]*api.Behind // by stack key
	Required bool                   // apply.require_up_to_date is set, in the checkout or on the base branch
	Err      error                  // the comparison failed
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

func (c Config) checkFreshness(ctx context.Context, ref string, r *Repository) (f Freshness) {
	f.Ref = ref
	f.Required = slices.ContainsFunc(c.governingConfigs(), func(file Config) bool { return file.Settings.Apply.RequireUpToDate.Value })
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
	if data, err := checkout.ReadAt(ctx, missing.Tip, ConfigName); err == nil {
		if base, err := settings.ParseRoot(ConfigName, data); err == nil && base.Apply.RequireUpToDate.Value {
			f.Required = true
		}
	}
	if r == nil {
		if r, f.Err = Load(ctx, c); f.Err != nil {
			return f
		}
	}
	f.Behind, f.Err = r.stacksBehind(missing)
	return f
}

func (r *Repository) stacksBehind(missing git.Missing) (map[string]*api.Behind, error) {
	keys, err := r.touchedBy(missing.Paths)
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
	case b == nil && f.Required && f.Err != nil:
		return "cannot check whether the branch is up to date (apply.require_up_to_date): " + f.Err.Error()
	case b == nil:
		return ""
	}
	text := "the branch is behind " + b.Base + " for this stack, so its plan may revert newer changes"
	if f.Required {
		text += " and cannot be applied (apply.require_up_to_date)"
	}
	var commits []string
	for _, c := range b.Commits {
		commits = append(commits, fmt.Sprintf("%.8s %.100q", c.SHA, c.Subject))
	}
	if more := b.Total - len(commits); more > 0 {
		commits = append(commits, fmt.Sprintf("and %d more", more))
	}
	return text + "; missing commits: " + cmp.Or(strings.Join(commits, ", "), "too old to list")
}

// Refusals returns the reason why a stack must not be applied, if the settings require it to be up to date with the
// base branch and it may not be.
func (f Freshness) Refusals(key string) []problem.Notice {
	message := f.Warning(key)
	if !f.Required || message == "" {
		return nil
	}
	refusal := problem.Notice{What: "branch", Message: message, Hint: problem.Hint(f.Err)}
	if refusal.Hint == "" {
		refusal = refusal.WithAction(problem.Plan.Action().Between("merge or rebase onto the base branch, then run ", ""))
	}
	return []problem.Notice{refusal}
}
