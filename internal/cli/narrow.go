package cli

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// filtersAffected reports whether the arguments only choose among the affected stacks.
func (c stackSelection) filtersAffected() bool { return len(c.args) > 0 && (c.changed || c.base != "") }

// narrows reports whether --skip or --environment is given.
func (c stackSelection) narrows() bool { return len(c.skip)+len(c.environments) > 0 }

// newFilter returns a test for the keys that match --environment and one of only, if there is any, and not --skip.
func (c stackSelection) newFilter(r *repo.Repository, only []string) (func(key string) bool, error) {
	isInEnvironment, err := r.FilterEnvironments(c.environments)
	if err != nil {
		return nil, err
	}
	matches, err := r.Filter(only, c.skip)
	return func(key string) bool { return isInEnvironment(key) && matches(key) }, err
}

// inEnvironments returns the stacks of --environment that the arguments match. Without arguments, in a stack's
// directory, it returns only that directory's instances.
func (c stackSelection) inEnvironments(r *repo.Repository) ([]stack.Key, error) {
	keeps, err := stackSelection{environments: c.environments}.newFilter(r, c.args)
	if err != nil {
		return nil, err
	}
	keys := r.Keys()
	if len(c.args) == 0 && !c.all && holdsConfiguration(c.dir) {
		here, err := r.Config.RelativeDir(c.dir)
		if err != nil {
			return nil, err
		}
		keys = r.Graph.In(here)
	}
	keys = keysWhere(keys, func(k stack.Key) bool { return keeps(k.String()) })
	if len(keys) == 0 {
		return nil, problem.New(api.NotFound, "none of the selected stacks is in the environment %s", strings.Join(c.environments, " or ")).
			WithHint("for all its stacks, use --all without stack arguments")
	}
	return keys, nil
}

// narrow filters keys by --skip and --environment, and by the arguments if they choose among the affected stacks. It names the stacks
// that are left out, so that the user does not assume that the whole change has succeeded.
func (g *globals) narrow(c stackSelection, r *repo.Repository, keys []stack.Key) ([]stack.Key, error) {
	var only []string
	if c.filtersAffected() {
		only = c.args
	}
	keeps, err := c.newFilter(r, only)
	if err != nil {
		return nil, err
	}
	return g.keepStacks(keys, keeps), nil
}

func (g *globals) keepStacks(keys []stack.Key, keeps func(key string) bool) []stack.Key {
	if left := slices.DeleteFunc(keyNames(keys), keeps); len(left) > 0 {
		report.Problem(g.Err, "note", "left out: "+stack.Abbreviate(left, 20))
	}
	return keysWhere(keys, func(k stack.Key) bool { return keeps(k.String()) })
}

// narrowApply refuses to skip a stack whose unapplied changes must precede those of another.
func (r *rolloutCommand) narrowApply(keys []stack.Key) ([]stack.Key, error) {
	kept := keys
	if len(r.choice.environments) > 0 {
		selected, err := r.choice.inEnvironments(r.Repository)
		if err != nil {
			return nil, err
		}
		names := keyNames(selected)
		kept = r.g.keepStacks(keys, func(key string) bool { return slices.Contains(names, key) })
		if len(kept) == 0 {
			return nil, problem.New(api.NotFound, "the last rollout has no plan for the environment %s", strings.Join(r.choice.environments, " or ")).
				WithRefusal("no_plan").
				WithHint("plan it first: assize plan%s%s", r.choice.commandArgs(), inDir(r.choice.dir))
		}
	}
	kept, err := r.g.narrow(r.choice, r.Repository, kept)
	// A destroy needs no check here, because the rollout check already guards its order.
	if err != nil || r.Repository.Config.Destroying {
		return kept, err
	}
	unfinished := slices.DeleteFunc(slices.Clone(kept), func(k stack.Key) bool { return !r.Unfinished(k) })
	for _, k := range r.Repository.Graph.Dependencies(unfinished...) {
		if slices.Contains(keys, k) && r.Unfinished(k) && len(r.choice.environments) > 0 {
			return nil, problem.New(api.Conflict, "%s is not selected, but must be applied before the stacks that depend on it", k).
				WithHint("apply it first: assize apply%s", stackRef{r.choice.dir, k.String()}.commandArgs())
		}
		if slices.Contains(keys, k) && r.Unfinished(k) {
			return nil, problem.New(api.Conflict, "%s is skipped, but must be applied before the stacks that depend on it", k).
				WithHint("skip its dependents too, or apply them by name")
		}
	}
	return kept, nil
}

// checkEarlierEnvironments guards a plan of only some environments, which replaces the last rollout and its order. It refuses if a
// stack of an earlier environment has failed there, and warns if one is not applied. A hotfix names its stacks instead.
func (r *rolloutCommand) checkEarlierEnvironments(keys []stack.Key) error {
	if len(r.choice.environments) == 0 {
		return nil
	}
	last, _ := checkout.LastRollout(r.Repository.Config) // without a last rollout, nothing is known to be unfinished
	if last.Kind == api.RolloutDestroy {
		return nil
	}
	unapplied := map[string]bool{}
	for _, k := range keys {
		for _, earlier := range r.Repository.Graph.Earlier(k) {
			switch result := rollout.Find(&last, earlier); {
			case result.Status == "" || slices.Contains(keys, earlier):
			case result.Status == api.StackFailed:
				return problem.New(api.Refused, "%s comes after %s, which has failed in the last rollout", k, earlier).
					WithRefusal("order").
					WithHint("fix that, and plan its environment too; for a hotfix, name the stack without --environment: assize plan%s", stackRef{r.choice.dir, k.String()}.commandArgs())
			case rollout.Unfinished(result):
				unapplied[earlier.String()] = true
			}
		}
	}
	if len(unapplied) > 0 {
		r.g.printWarnings("these plans do not wait for earlier environments, whose last plans are not applied: " + stack.Abbreviate(slices.Sorted(maps.Keys(unapplied)), 10))
	}
	return nil
}

// openSelected opens the stacks of a command that is no rollout, in dependency order.
func (g *globals) openSelected(ctx context.Context, c stackSelection) (jobs []*checkout.Job, _ error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	if c.isSingleStack() {
		j, err := c.singleStack().openJob(g, settings.Plan)
		return []*checkout.Job{j}, err
	}
	if len(c.args)+len(c.environments) == 0 && !c.all && !c.changed && c.base == "" {
		return nil, problem.New(api.Invalid, "no stack was named").WithHint("assize stacks lists them; --all, --affected or --environment selects several")
	}

	err := g.withRollout(ctx, c, false, func(ctx context.Context, r *rolloutCommand) error {
		keys, err := r.selectToPlan(ctx, false)
		if err != nil {
			return err
		}
		if len(keys) == 0 {
			report.Problem(g.Err, "note", "no stack is selected")
		}
		ordered := slices.Concat(stack.Waves(r.Repository.Graph, keys)...)
		if len(ordered) < len(keys) { // stacks in a dependency cycle have no order, so keep the given order
			ordered = keys
		}
		for _, k := range ordered {
			j, err := r.Driver.Open(r.Repository.Config, k, settings.Plan)
			if err != nil {
				return err
			}
			j.Stack.Variables.DropUndeclared()
			jobs = append(jobs, j)
		}
		return g.finishScan(r.Repository, nil)
	})
	return jobs, err
}

func (r *rolloutCommand) selectToPlan(ctx context.Context, destroy bool) ([]stack.Key, error) {
	c := r.choice
	keys, err := c.toPlan(ctx, r.Repository)
	if err != nil {
		return nil, err
	}
	if (len(c.args) == 0 || c.filtersAffected()) && (c.all || !destroy) {
		keys = r.selectUnits(keys)
	}
	return r.g.narrow(c, r.Repository, keys)
}

// expandStackArguments replaces each stack argument :NAME with the key of that instance in the working directory,
// and each directory that is not a stack with the pattern of the stacks below it.
func (g *globals) expandStackArguments(cmd *cobra.Command, args []string) error {
	switch {
	case cmd.Name() == "exec":
		args = args[:max(cmd.ArgsLenAtDash(), 0)]
	// Skip the address and the resource ID, because an ID can start with a colon like the stack argument :NAME.
	case cmd.Name() == "import":
		args = args[min(2, len(args)):]
	}
	var skip []string
	flag := cmd.Flag("skip")
	if flag != nil {
		skip = flag.Value.(pflag.SliceValue).GetSlice()
	}

	dir := workingDir(cmd)
	if err := cmp.Or(expandInPlace(dir, args), expandInPlace(dir, skip)); err != nil {
		return err
	}
	if g.selectsDirectories(cmd) {
		if err := g.expandDirectories(cmd, args, skip); err != nil {
			return err
		}
	}

	if flag == nil {
		return nil
	}
	return flag.Value.(pflag.SliceValue).Replace(skip)
}

func expandInPlace(dir string, args []string) error {
	for i, arg := range args {
		if !strings.HasPrefix(arg, ":") {
			continue
		}
		if !holdsConfiguration(dir) {
			return problem.New(api.Invalid, "%q names an instance of the working directory, which is not a stack", arg).
				WithHint("for that instance of every stack, use%s", quoteAll("**"+arg))
		}
		cfg, err := repo.Settings(dir)
		if err != nil {
			return nil // the command itself reports invalid settings later
		}
		here, err := cfg.RelativeDir(dir)
		if err != nil {
			return err
		}
		if stack.IsPattern(arg) {
			here = settings.QuoteGlob(here)
		}
		args[i] = here + arg
	}
	return nil
}
