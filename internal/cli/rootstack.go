package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/stack"
)

// At a root that is itself a stack, a command without arguments runs that stack alone.
// This file names the stacks that it leaves out (docs/reference/rollouts.md#a-stack-at-the-root).

// implicitRoot reports whether the command selects the stack at the repository's root only because the root is the
// working directory.
func (c stackSelection) implicitRoot(cfg repo.Config) bool {
	stackDir, err := cfg.RelativeDir(c.dir)
	return len(c.args) == 0 && c.isSingleStack() && err == nil && stackDir == "."
}

// rootRepository returns the repository if c selects its root stack implicitly, or
// else nil. Errors in its settings are left for the command to report.
func (c stackSelection) rootRepository(ctx context.Context) (*repo.Repository, error) {
	cfg, err := repo.Settings(c.dir)
	if err != nil || !c.implicitRoot(cfg) {
		return nil, nil
	}
	return repo.Load(ctx, cfg)
}

// belowRoot returns the names of the stacks other than the root's.
func belowRoot(keys []stack.Key) []string {
	return keyNames(slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool { return k.Path == "." }))
}

// rootWarning returns the warning about the other stacks, or "" if there are none.
func (c stackSelection) rootWarning(others []string, state, command string) string {
	if len(others) == 0 {
		return ""
	}
	return fmt.Sprintf("only the root stack is selected; %s: %s; run %s%s", state, stack.Abbreviate(others, 100), command, inDir(c.dir))
}

// unplannedWarnings names the stacks that a plan of the root stack leaves out.
func (c stackSelection) unplannedWarnings(ctx context.Context, destroy bool) []string {
	r, err := c.rootRepository(ctx)
	if err != nil {
		return []string{"only the root stack is selected; cannot look for other stacks: " + err.Error()}
	}
	if r == nil {
		return nil
	}
	broken := slices.DeleteFunc(slices.Clone(r.Scan.Broken), func(dir string) bool { return dir == "." })
	warnings := []string{c.rootWarning(broken, "unreadable and not planned", "assize stacks")}
	others := belowRoot(r.Keys())
	if destroy || len(others) == 0 {
		return append(warnings, c.rootWarning(others, "not planned", "assize plan --destroy --all"))
	}
	affected, err := r.AffectedKeys(ctx, "")
	if err != nil { // without a base commit to compare with, any other stack may be affected
		return append(warnings, c.rootWarning(others, "possibly affected but not planned", "assize plan --all"))
	}
	return append(append(warnings, r.Warnings...), c.rootWarning(belowRoot(affected), "affected but not planned", "assize plan --affected"))
}

// unappliedWarning names the planned stacks that an apply of the root stack leaves out.
func (c stackSelection) unappliedWarning(ctx context.Context, owner stack.PlanOwner) string {
	r, err := c.rootRepository(ctx)
	if err != nil {
		return "only the root stack is selected; cannot look for other stacks: " + err.Error()
	}
	if r == nil {
		return ""
	}
	r.Config.PlanOwner = owner
	inRollout, alone := checkout.Unapplied(r)
	command := "assize apply --all"
	if len(belowRoot(alone)) > 0 {
		command = "assize apply" + quoteAll(belowRoot(slices.Concat(inRollout, alone))...)
	}
	return c.rootWarning(belowRoot(slices.Concat(inRollout, alone)), "planned but not applied", command)
}

// warnRootOnly names the stacks that a drift check or destroy of the root stack leaves out.
func (r *rolloutCommand) warnRootOnly(state, command string) {
	if r.choice.implicitRoot(r.Repository.Config) && len(r.Repository.Graph.In(".")) > 0 {
		r.g.printWarnings(r.choice.rootWarning(belowRoot(r.Repository.Keys()), state, command))
	}
}

// printWarnings prints the warnings that are not empty.
func (g *globals) printWarnings(warnings ...string) {
	for _, warning := range warnings {
		if warning != "" {
			report.Problem(g.Err, "warning", g.addOwnerFlag(warning))
		}
	}
}
