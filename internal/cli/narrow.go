package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// filtersAffected reports whether the arguments only choose among the affected stacks.
func (c stackSelection) filtersAffected() bool { return len(c.args) > 0 && (c.changed || c.base != "") }

// narrow filters keys by --skip, and by the arguments if they choose among the affected stacks. It names the stacks
// that are left out, so that the user does not assume that the whole change has succeeded.
func (g *globals) narrow(c stackSelection, r *repo.Repository, keys []stack.Key) ([]stack.Key, error) {
	var only []string
	if c.filtersAffected() {
		only = c.args
	}
	kept, left, err := r.Narrow(keys, only, c.skip)
	if len(left) > 0 {
		report.Problem(g.Err, "note", "left out: "+stack.Abbreviate(keyNames(left), 20))
	}
	return kept, err
}

// narrowApply refuses to skip a stack whose unapplied changes must precede those of another.
func (r *rolloutCommand) narrowApply(keys []stack.Key) ([]stack.Key, error) {
	kept, err := r.g.narrow(r.choice, r.Repository, keys)
	// A destroy needs no check here, because the rollout check already guards its order.
	if err != nil || r.Repository.Config.Destroying {
		return kept, err
	}
	unfinished := slices.DeleteFunc(slices.Clone(kept), func(k stack.Key) bool { return !r.Unfinished(k) })
	for _, k := range r.Repository.Graph.Dependencies(unfinished...) {
		if slices.Contains(keys, k) && r.Unfinished(k) {
			return nil, problem.New(api.Conflict, "%s is skipped, but must be applied before the stacks that depend on it", k).
				WithHint("skip its dependents too, or apply them by name")
		}
	}
	return kept, nil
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
	if len(c.args) == 0 && !c.all && !c.changed && c.base == "" {
		return nil, problem.New(api.Invalid, "no stack was named").WithHint("assize stacks lists them; --all or --affected selects several")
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
			here = globEscaper.Replace(here)
		}
		args[i] = here + arg
	}
	return nil
}
