package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const overrideHelp = `Allow a saved plan to be applied despite soft-mandatory policy failures. An override
is valid for one plan, policy version and set of findings, for at most 24 hours.
Hard-mandatory failures and evaluation errors cannot be overridden.

If no plan of yours needs an override, the override is for the AI assistant's plan.

The actor is taken from the USER environment variable and is not verified.

Exit code: 3 if the plan needs no override or already has one.`

// defaultOverrideLifetime is an override's default lifetime.
const defaultOverrideLifetime = "4h"

type overrideOptions struct {
	at                stackRef
	file, out         string
	justification     string
	results           []string
	lifetime, expires string
}

func newOverrideCmd(g *globals) *cobra.Command {
	var o overrideOptions
	var dir string
	c := stackSelection{parallel: 1}
	cmd := &cobra.Command{
		Use:   "override [FILE [STACK] | STACK...]",
		Short: "Override soft-mandatory policy failures of a saved plan",
		Long:  overrideHelp,
		Example: `  assize override --justification "Approved migration, INFRA-2214" --for 2h
  assize override 'infra/*:dev' --justification INFRA-2214`,
		RunE: func(cmd *cobra.Command, args []string) error {
			namesSeveral := !fileOf(dir, args) && (len(args) > 1 || len(args) == 1 && stack.IsPattern(args[0]))
			if namesSeveral || len(c.environments) > 0 {
				c.dir = dir
				c.args = args
				return overrideMany(cmd, g, c, o)
			}
			o.at, o.file = savedPlan(dir, args)
			return renderReplan(hintFlags(cmd, o.at, o.file), renderAction(problem.Apply, applyCommandLine(o.file, o.at), runOverride(g, o)))
		},
	}
	flags := cmd.Flags()
	flags.StringVarP(&dir, "chdir", "C", ".", "run in the stack directory `DIR`; paths are relative to it")
	flags.StringVar(&o.justification, "justification", "", "reason for the override: `TEXT` of 1 to 2,000 characters")
	flags.StringArrayVar(&o.results, "policy-result", nil, "override only the result with this `DIGEST` (repeatable; default all that need it)")
	flags.StringVar(&o.lifetime, "for", "", "validity `DURATION`, such as 2h30m, at most 24h (default "+defaultOverrideLifetime+")")
	flags.StringVar(&o.expires, "expires", "", "expiry `TIME` in RFC 3339, at most 24 hours from now")
	flags.StringVarP(&o.out, "output", "o", "", "write the override to `FILE` (default beside the plan's warrant)")
	c.addEnvironmentFlag(cmd)
	return cmd
}

func runOverride(g *globals, o overrideOptions) error {
	if j, err := o.at.openQuietly(g, settings.Plan); err == nil && o.file == "" {
		g.chooseOverrideOwner(j.Config, j.Key)
	}
	j, err := o.at.openJob(g, settings.Plan)
	if err != nil {
		return err
	}
	saved, err := j.SavedRun(o.file)
	if problem.Code(err) == api.NotFound && o.file == "" {
		return o.explainMissingPlan(j, err)
	}
	if err != nil {
		return err
	}
	if err := o.writeOverride(g, j, saved); err != nil {
		return err
	}
	next := applyCommandLine(o.file, o.at, o.out)
	if o.out == "" && sharesPendingRollout(j, saved.Warrant) {
		next = cmp.Or(remainingOverrideCommand(j.Config, o.at.dir), "assize apply --all"+inDir(o.at.dir))
	}
	fmt.Fprintf(g.Out, "Next: %s\n", g.addOwnerFlag(next))
	o.printApplyHint(g, j, saved.Warrant)
	return nil
}

// remainingOverrideCommand returns the next step while stacks of the last rollout still need an override, or "".
func remainingOverrideCommand(cfg repo.Config, dir string) string {
	last, _ := checkout.LastRollout(cfg) // without a last rollout, no stack needs an override
	var waiting []string
	for _, result := range last.Stacks {
		if result.NeedsOverride {
			waiting = append(waiting, result.Stack)
		}
	}
	if len(waiting) == 0 || last.Discarded {
		return ""
	}
	return "fix the remaining denials, or accept them with assize override" + quoteAll(waiting...) + inDir(dir) + " --justification TEXT"
}

// sharesPendingRollout reports whether a plan belongs to the last rollout, and another of its stacks is unfinished.
func sharesPendingRollout(j *checkout.Job, w api.Warrant) bool {
	last, _ := checkout.LastRollout(j.Config) // if the last rollout cannot be read, treat it as empty
	own := rollout.Find(&last, j.Key)
	return own.Run == w.Run && slices.ContainsFunc(last.Stacks, func(r api.StackResult) bool { return r.Stack != own.Stack && rollout.Unfinished(r) })
}

// explainMissingPlan adds what the last rollout knows to the error for a stack without a saved plan.
func (o overrideOptions) explainMissingPlan(j *checkout.Job, err error) error {
	last, _ := checkout.LastRollout(j.Config) // without a last rollout, there is nothing to add to the error
	var waiting []string
	for _, result := range last.Stacks {
		if result.Exit == command.ExitPolicy && result.Warrant != "" && len(result.Upstream) == 0 {
			waiting = append(waiting, result.Stack)
		}
	}
	explained := problem.New(api.NotFound, "%w", err)
	switch own := rollout.Find(&last, j.Key); {
	case o.at.key == "" && own.Status == "" && len(waiting) > 0:
		return explained.WithHint("name the stacks: assize override%s%s --justification TEXT", quoteAll(waiting...), inDir(o.at.dir))
	case o.at.requireStack() != nil:
		return o.at.requireStack()
	case own.Exit == command.ExitPolicy && own.Warrant == "":
		return explained.WithHint("its last plan was not saved, and only soft-mandatory failures can be overridden: %s", own.Error)
	case len(own.Upstream) > 0 && rollout.Unfinished(own):
		return explained.WithHint("its plan is a preview; assize apply --all%s makes the plan to override", inDir(o.at.dir))
	case last.Discarded:
		return explained.WithHint("assize plan --destroy%s", o.at.commandArgs())
	}
	return err
}

// overrideMany creates a separate policy override for each selected stack whose saved plan needs one.
func overrideMany(cmd *cobra.Command, g *globals, c stackSelection, o overrideOptions) error {
	if err := errors.Join(c.validate(), refuseFlags(cmd, "output", "policy-result")); err != nil {
		return err
	}
	e, err := repo.Open(cmd.Context(), c.dir)
	if err != nil {
		return err
	}
	keys, err := c.namedOrHere(e)
	if err != nil {
		return err
	}
	g.chooseOverrideOwner(e.Config, keys...)
	e.Config.PlanOwner = g.owner
	done := 0
	var existing error
	for _, k := range keys {
		o.at = stackRef{c.dir, k.String()}
		needed, err := o.overrideNeeded(g, e.Config, k)
		if errors.Is(err, checkout.ErrOverrideExists) {
			g.printWarnings(k.String() + " already has an override, which is unchanged")
			existing = err
			continue
		}
		if err != nil {
			return renderAction(problem.Apply, "assize apply"+inDir(c.dir), renderReplan(o.at.commandArgs(), err))
		}
		if needed {
			done++
		}
	}
	if done == 0 && existing != nil {
		return existing
	}
	if done == 0 {
		return problem.New(api.Refused, "none of these %s has a saved plan that needs an override", problem.Count(len(keys), "stack", "stacks"))
	}
	fmt.Fprintf(g.Out, "Next: %s\n", g.addOwnerFlag(cmp.Or(remainingOverrideCommand(e.Config, c.dir), "assize apply"+inDir(c.dir))))
	return g.finishScan(e, nil)
}

// overrideNeeded overrides the saved plan of a stack, unless there is none or it
// needs no override.
func (o overrideOptions) overrideNeeded(g *globals, cfg repo.Config, k stack.Key) (needed bool, err error) {
	j, err := g.newDriver().Open(cfg, k, settings.Plan)
	if err != nil {
		return false, err
	}
	saved, err := j.SavedRun("")
	if problem.Code(err) == api.NotFound || err == nil && len(saved.SoftFailures()) == 0 {
		return false, nil
	}
	if err == nil {
		err = o.writeOverride(g, j, saved)
	}
	if err == nil {
		o.printApplyHint(g, j, saved.Warrant)
	}
	return true, err
}

// writeOverride writes the override of one saved plan.
func (o overrideOptions) writeOverride(g *globals, j *checkout.Job, saved run.Run) error {
	now := g.Now()
	end, err := o.expiryTime(now)
	if err != nil {
		return err
	}
	overrides, err := j.Override(saved, checkout.OverrideOptions{
		PlanFile: o.file, File: o.out, Results: o.results, Actor: actorName(), Justification: o.justification, Created: now, Expires: end,
	})
	file := o.at.fromHere(j, cmp.Or(o.out, j.OverrideFile(o.file)))
	if errors.Is(err, checkout.ErrOverrideExists) {
		return &problem.Error{
			Code: api.Conflict, Message: file + " already exists, and overrides cannot be edited", Cause: err,
			Hint: "write another with -o FILE, and name each to assize apply with --override; or remove it",
		}
	}
	if err != nil {
		return err
	}
	if err := report.Overridden(g.Out, overrides); err != nil {
		return err
	}
	fmt.Fprintf(g.Out, "The override is saved in %s.\n", file)
	return nil
}

// printApplyHint prints the apply command that evaluates the same policies.
func (o overrideOptions) printApplyHint(g *globals, j *checkout.Job, warrant api.Warrant) {
	if !g.usesConfiguredPolicies(j.Stack.Dir(), warrant) {
		fmt.Fprintln(g.Out, "Add the flags of assize plan that configure policies, such as --data: without them the override does not match.")
	}
}

// usesConfiguredPolicies reports whether assize.yaml alone selects every policy that evaluated the
// plan, with the same settings. Warrants do not store the plan's flags, because users should not
// run unreviewed arguments from a file.
func (g *globals) usesConfiguredPolicies(dir string, w api.Warrant) bool {
	s, err := repo.LoadPolicies(dir, repo.PolicyOptions{})
	if err != nil {
		return false
	}
	configured := map[string]bool{}
	s.Engines = g.Engines
	for _, p := range slices.Concat(s.Link(context.Background()).Policies, s.Checks) {
		configured[p.Source.Path+" "+p.Source.Digest()] = true
	}
	for _, f := range s.Exceptions {
		configured[f.Path+" "+f.Digest] = true
	}
	return !slices.ContainsFunc(w.Verdicts, func(v api.Verdict) bool { return !configured[v.Path+" "+v.Digest] })
}

// expiryTime returns the time given by --for or --expires. The gate checks the maximum duration.
func (o overrideOptions) expiryTime(now time.Time) (time.Time, error) {
	if o.lifetime != "" && o.expires != "" {
		return time.Time{}, problem.New(api.Invalid, "--for and --expires cannot be used together").WithHint("set only one of them")
	}
	if o.expires != "" {
		end, err := time.Parse(time.RFC3339, o.expires)
		if err == nil && end.After(now) {
			return end, nil
		}
		why := "is in the past"
		if err != nil {
			why = "is not an RFC 3339 time"
		}
		return end, problem.New(api.Invalid, "--expires %q %s", o.expires, why).WithHint("such as --expires %s", now.UTC().Add(4*time.Hour).Format(time.RFC3339))
	}
	long, err := time.ParseDuration(cmp.Or(o.lifetime, defaultOverrideLifetime))
	if err != nil || long <= 0 {
		return time.Time{}, problem.New(api.Invalid, "invalid --for %q: must be a positive duration", o.lifetime).WithHint("such as --for 2h30m; the maximum is 24h")
	}
	return now.Truncate(time.Second).Add(long), nil
}

// actorName returns the local user's name, to record who made an override. The name is unverified: anyone who can write
// the plan can set $USER.
func actorName() string {
	if name := os.Getenv("USER"); name != "" {
		return name
	}
	if account, err := user.Current(); err == nil {
		return account.Username
	}
	return "unknown"
}

// explainOverrides adds missing overrides to a policy violation, with complete commands
// as hints.
func (o applyOptions) explainOverrides(err error) error {
	if violation, ok := errors.AsType[*run.PolicyError](err); ok && violation.Err == nil {
		violation.Err = run.Refuse(missingOverrides(violation.Refusals, o))
	}
	return renderAction(problem.Override, overrideCommandLine(o.file, o.at), err)
}

// missingOverrides returns the refusals that policy findings do not explain, with ready-to-run
// commands as hints.
func missingOverrides(refusals []problem.Notice, o applyOptions) []problem.Notice {
	var missing []problem.Notice
	for _, r := range refusals {
		if r.What != "override" {
			continue
		}
		switch {
		case r.Action.Verb == problem.Override:
			r = r.WithHint(overrideCommandLine(o.file, o.at))
		case r.Action.Verb == problem.Apply && o.policies.Explicit():
			r = r.WithHint(applyCommandLine(o.file, o.at, o.override...))
		case r.Action.Verb == problem.Apply: // the plan was made under the policies in assize.yaml, which have since changed
			r = r.WithAction(problem.Plan.Action().Between("list it in "+repo.ConfigName+" again, or run ", ""))
		}
		missing = append(missing, r)
	}
	return missing
}

// printSoft prints the overrides that a saved plan still needs, and how to give them.
func printSoft(g *globals, failures []api.Result, file string, o planOptions) error {
	var b bytes.Buffer
	fmt.Fprintf(&b, "\nThe plan is saved in %s. These soft-mandatory failures need an override:\n", file)
	if err := report.Results(&b, failures); err != nil {
		return err
	}
	if o.apply != inDir(o.at.dir) { // assize override cannot repeat the plan's flags in its hint, so print them here
		fmt.Fprintf(&b, "The apply of this plan needs the same flags:%s\n", o.apply)
	}
	fmt.Fprintf(&b, "Next: fix the failures and plan again, or accept them with %s\n", g.addOwnerFlag(overrideCommandLine(o.out, o.at)))
	_, err := g.Err.Write(b.Bytes())
	return err
}
