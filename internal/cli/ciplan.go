package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const ciPlanHelp = `In a pull request, plan the merge result under the policies of its base. After a
merge, plan the stacks that have changed since their last apply, and save the plans
for assize ci apply. A destroy that no merged pull request showed holds its stack.
In a merge queue or train, the job fails on such a destroy, and writes no comment.

Named stacks are planned even if they have not changed, unless --affected is given.`

// outputsFile has the step outputs of a plan job, for services other than GitHub.
const outputsFile = "outputs.txt"

func newCIPlanCmd(g *globals) *cobra.Command {
	c := &ciCommand{g: g}
	var accept string
	cmd := &cobra.Command{
		Use:     "plan [STACK...]",
		Short:   "Plan a pull request or a merge",
		Long:    ciPlanHelp + "\n\n" + ciHelp,
		Example: "  assize ci plan\n  assize ci plan --environment dev\n  assize ci plan --target main",
		RunE: func(cmd *cobra.Command, args []string) error {
			c.choice.args = args
			c.report.Stage = ci.Planned
			c.applyCommand = ciApplyCommandLine(cmd, args)
			c.stacks = cmp.Or(c.stacks, os.Getenv(ci.StacksVariable))
			c.holds.Accepted = splitList(strings.ReplaceAll(cmp.Or(accept, os.Getenv(ci.AcceptVariable)), ",", " "))
			// By default, take no state lock: the plan job's credentials may be read-only, and the apply checks the
			// state.
			if !cmd.Flags().Changed("lock") {
				_ = cmd.Flags().Set("lock", "false") // cannot fail: false is a valid value for the flag
			}
			if err := cmp.Or(os.RemoveAll(filepath.Join(c.out, ci.PlansName)), os.RemoveAll(filepath.Join(c.out, outputsFile))); err != nil {
				return err
			}
			return c.run(cmd.Context(), "Plan failed", func(ctx context.Context) error {
				if c.job.Branch == "" {
					return c.planPullRequest(ctx)
				}
				return c.withRollout(ctx, c.planMerge)
			})
		},
	}
	c.addRolloutFlags(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&c.choice.all, "all", false, "plan every selected stack, changed or not")
	flags.StringVar(&c.stacks, "stacks", "", "of the selection, plan only the space-separated `STACKS`, changed or not (default $"+ci.StacksVariable+")")
	flags.StringVar(&accept, "accept", "", "accept the unreviewed destroys and variables for which a job printed these `CODES` (default $"+ci.AcceptVariable+")")
	flags.BoolVar(&c.holds.RequireReview, "require-review", true, "hold the destroys of commits without a recorded review; =false applies them")
	flags.BoolVar(&c.holds.AllowLocalState, "allow-local-state", false, "allow states on the runner, which the pipeline must then save itself")
	flags.StringVar(&c.job.Target, "target", "", "plan a change that is to be merged into `BRANCH`")
	flags.IntVar(&c.job.PullRequest, "pull-request", 0, "`NUMBER` of the pull request to comment on")
	return cmd
}

// ciApplyCommandLine returns the apply command for a plan command. Options that may hold secrets are named without
// their values.
func ciApplyCommandLine(cmd *cobra.Command, stacks []string) string {
	line := "assize ci apply" + quoteAll(stacks...)
	line += repeatFlags(cmd, []string{"environment", "skip", "chdir", "out", "branch", "forge", "api-url", "repository"})

	var options []string
	for _, name := range []string{"var", "var-file", "backend-config"} {
		if cmd.Flags().Changed(name) {
			options = append(options, "--"+name)
		}
	}
	if len(options) > 0 {
		line += ", with the same " + strings.Join(options, " and ")
	}
	return line
}

func (c *ciCommand) planMerge(ctx context.Context, r *rolloutCommand) error {
	h, err := c.job.ReadHistory(ctx)
	if err := cmp.Or(err, c.plans.CheckKey()); err != nil {
		return err
	}
	if err := c.assignEnvironments(ctx, r.Repository, nil, h.Record); err != nil {
		return err
	}
	s, err := c.selectStacks(r.Repository, h.Record.Keys(), h.Record)
	if err != nil {
		return err
	}
	if err := h.CheckOrder(keyNames(slices.Concat(s.selected, s.deleted))); err != nil {
		c.silent = true
		return err
	}
	if len(s.deleted) > 0 {
		return c.planDestroy(ctx, r.Repository, h, s)
	}
	before, err := ci.StampFiles(os.DirFS(c.job.Top), ".")
	if err != nil {
		return err
	}
	r.Repository.ReadsDeletedStates = h.Record.Stacks != nil // the branch records that the earliest releases wrote list no stacks
	keys, awaited, err := c.findDue(ctx, r.Repository, h, s)
	if err != nil {
		return err
	}
	released, left, err := c.reviewDeletions(ctx, r.Repository, h, s, slices.Concat(keys, awaited.Keys))
	if err != nil {
		return err
	}
	if s.forced {
		keys = s.selected
	}

	if c.job.ByHand && len(keys)+len(c.holds.Accepted) == 0 && c.stacks == "" {
		report.Problem(c.g.Err, "note", "a changed variable affects no stack; to apply it, start a manual run with stacks set to the stacks that use it")
	}

	holds := ci.Holds{HoldOptions: c.holds, Job: &c.job, Repository: r.Repository, History: h, Reviews: c.job.NewReviews(r.Repository), Awaited: awaited, Named: s.named}
	holds.Variables = c.variables
	r.Hold = func(k stack.Key, result api.StackResult, state stack.State) error {
		seen := r.overview.stacks[k.String()]
		return holds.Check(ctx, k, result, state, seen.outline, seen.variables)
	}
	r.BaseRef, r.Driver.Named = cmp.Or(c.report.BaseCommit, c.job.Commit), s.named
	c.report.Commit, c.report.NextStep = c.job.Commit, "The pipeline's apply job applies these plans."
	search := ci.NewSecretSearch(c.withheld)
	r.overview.scanPlan = search.ScanPlan
	planned, failure := c.planStacks(ctx, r, keys, planOptions{backUpMoves: true})
	pending := slices.Concat(keys, awaited.Keys)
	if len(s.named) > 0 { // a named stack does not wait for other jobs
		pending = keys
	}
	c.describeEnvironments(r.Repository.Graph, pending)
	if err := c.checkPlaced(r.Repository, awaited.Keys); err != nil {
		c.addRisks(problem.Join(err.Error()+", so no job applies it", problem.Hint(err)))
	}
	c.addRisks(holds.Notes...)
	c.addRisks(left...)
	c.noteUnpreviewed(r.Repository.Graph, planned, awaited.Keys)
	if !onlyStacksFailed(failure) || ctx.Err() != nil {
		return cmp.Or(failure, ctx.Err())
	}

	// Mask now, because the apply job prints these messages again and may lack the secret variables.
	c.report.MaskMessages(c.withheld.ForMessage())
	m := ci.Manifest{Branch: c.job.Branch, Dir: c.job.Dir, Selection: c.job.Selection, Named: s.named, Seen: h.Record, Rollout: c.report.Rollout}
	m.Work = listWork(r.Repository, s, planned)
	m.Withheld = search.Found()
	m.Accepted = c.holds.Accepted
	m.Work.Released = released
	for _, text := range left {
		m.Left = append(m.Left, c.withheld.ForMessage()(text))
	}
	return cmp.Or(c.savePlans(ctx, r, m, c.job.Top, before), failure)
}

// onlyStacksFailed reports whether a rollout ran to its end, so that its results hold all errors.
func onlyStacksFailed(err error) bool {
	exit, ok := errors.AsType[*command.Exit](err)
	return err == nil || ok && exit.Err == nil
}

// findDue returns the pending stacks: those that the job selects, and those that it leaves to others.
func (c *ciCommand) findDue(ctx context.Context, r *repo.Repository, h ci.History, s ciSelection) (due []stack.Key, awaited ci.Awaited, err error) {
	others := keysWhere(s.branch, func(k stack.Key) bool { return !slices.Contains(s.selected, k) })
	if awaited, err = c.job.FindAwaited(ctx, r, h, s.selected, others); err != nil {
		return nil, awaited, err
	}
	if len(awaited.Keys) > 0 {
		report.Problem(c.g.Err, "note", "left to other jobs: "+stack.Abbreviate(keyNames(awaited.Keys), 10))
	}

	due, c.report.BaseCommit, err = c.job.FindPending(ctx, r, h, s.selected)
	c.noteNeverApplied(keysWhere(s.selected, func(k stack.Key) bool { return h.Base(k.String()) == "" }), s.selected)
	return due, awaited, err
}

func (c *ciCommand) noteNeverApplied(keys, selected []stack.Key) {
	text := "no commit of " + cmp.Or(c.job.Branch, c.job.Target) + " is recorded as applied"
	switch len(keys) {
	case 0:
	case len(selected):
		c.addNote(text + ", so every stack is planned")
	default:
		c.addNote(text + " to these stacks, so they are planned: " + stack.Abbreviate(keyNames(keys), 10))
	}
}

// noteUnpreviewed warns about each plan that cannot show the effect of a changing dependency, because another CI job
// plans that dependency.
func (c *ciCommand) noteUnpreviewed(g stack.Graph, planned api.Rollout, elsewhere []stack.Key) {
	for _, k := range g.Dependents(elsewhere...) {
		status := rollout.Find(&planned, k).Status
		if status == "" {
			continue
		}
		first := keysWhere(g.Dependencies(k), func(d stack.Key) bool { return slices.Contains(elsewhere, d) })
		text := fmt.Sprintf("the plan of %s does not show the effect of changes to %s, which another job plans", k, stack.Abbreviate(keyNames(first), 5))
		if status == api.StackFailed {
			text += "; if it needs them, merge and apply those first, or put the stacks into one environment"
		}
		c.addRisks(text)
	}
}

// planStacks plans the stacks, and adds the outcome to the CI job's report.
func (c *ciCommand) planStacks(ctx context.Context, r *rolloutCommand, keys []stack.Key, o planOptions) (api.Rollout, error) {
	if err := r.lockForPolicies(o.policies); err != nil {
		return api.Rollout{}, err
	}
	keys = r.selectUnits(keys)
	if note := ci.DescribeUnenforced(r.Repository.Config, keys); note != "" {
		c.addNote(note)
	}

	o.compared = true
	planned, err := r.planStacks(ctx, keys, o)
	report := &c.report
	report.ID, report.Diagnostics = planned.ID, r.Repository.Diagnostics()
	report.Risks = append(report.Risks, rollout.ListRisks(r.Repository.Notices)...)
	report.Warnings = append(report.Warnings, r.Repository.WarningsFor(keys...)...)
	report.Verdict = "Planned"
	report.HasNotices = len(r.Repository.Notices) > 0 || r.Repository.HasUnplanned
	if !slices.ContainsFunc(planned.Stacks, rollout.Unfinished) {
		report.Verdict, report.NextStep = "No changes", ""
	}
	return planned, err
}

func listWork(r *repo.Repository, s ciSelection, planned api.Rollout) rollout.PipelineWork {
	keys := keysWhere(s.selected, func(k stack.Key) bool { return rollout.Find(&planned, k).Status != "" })
	ready := keysWhere(keys, func(k stack.Key) bool { return rollout.Find(&planned, k).Status.Good() })
	changing := keysWhere(ready, func(k stack.Key) bool { return rollout.Unfinished(rollout.Find(&planned, k)) })
	w := rollout.PipelineWork{
		Branch:     keyNames(s.branch),
		Selected:   keyNames(s.selected),
		Planned:    keyNames(keys),
		Ready:      keyNames(ready),
		Changing:   keyNames(changing),
		Incomplete: len(r.Scan.Problems) > 0,
		Forced:     s.forced,
	}
	if w.Incomplete { // after a problem in the scan, the stacks without a plan may be affected too
		w.Selected = w.Planned
	}
	if r.Config.Settings.Propagate.Dependents.Value {
		w.Outdated = keyNames(keysWhere(r.Graph.Dependents(changing...), func(k stack.Key) bool { return slices.Contains(s.branch, k) }))
	}
	return w
}

// savePlans writes the plan file from the work tree at top.
func (c *ciCommand) savePlans(ctx context.Context, r *rolloutCommand, m ci.Manifest, top string, before ci.Stamps) error {
	if private, _ := filepath.Rel(top, privatedir.Of(top)); !filepath.IsLocal(private) {
		return problem.New(api.Invalid, "the plans are outside the checkout, because a stack reads all of its files").WithHint("narrow that stack's pattern")
	}

	var bound []string
	for _, k := range keysNamed(r.Repository, m.Work.Ready) {
		for _, path := range r.BoundPaths(k) {
			if name, err := filepath.Rel(top, path); err == nil {
				bound = append(bound, filepath.ToSlash(name))
			}
		}
	}
	names, err := ci.ListCarried(os.DirFS(top), before, bound)
	if err != nil {
		return err
	}
	m.Audience = c.report.Audience
	m.Approval = c.job.FindManualApproval(m.Work.Changing, c.report.Shown, len(splitList(c.stacks)) > 0, c.holds.Accepted)
	changing := keysNamed(r.Repository, m.Work.Changing)
	r.Driver.Record = m.Seen
	requirements := r.Driver.ReadRequirements(ctx, r.Repository.Config, changing, nil)
	protected := keysWhere(changing, func(k stack.Key) bool { return requirements[k].NeedsApproval() })
	m.StackApproval = c.job.FindManualApproval(keyNames(protected), c.report.Shown, false, c.holds.Accepted)
	if err := c.plans.Write(m, os.DirFS(top), names); err != nil {
		return err
	}

	next := c.applyCommand
	if ci.InKnownService(os.Getenv) {
		next = "the pipeline's apply job"
	}
	if len(m.Work.Changing) == 0 {
		next += ", which changes nothing and only records the result"
	} else if len(m.Work.Ready) < len(m.Work.Planned) {
		next += ", which applies only " + stack.Abbreviate(m.Work.Changing, 10)
	}
	fmt.Fprintf(c.g.Out, "The plans are saved in %s.\nNext: %s\n", c.plans.Path, next)
	outputs := fmt.Appendf(nil, "saved=true\nhas-changes=%t\n", len(m.Work.Changing) > 0)
	return cmp.Or(os.WriteFile(filepath.Join(c.out, outputsFile), outputs, 0o644), appendStepFile("GITHUB_OUTPUT", "%s", outputs))
}

func keysNamed(r *repo.Repository, names []string) []stack.Key {
	return keysWhere(r.Keys(), func(k stack.Key) bool { return slices.Contains(names, k.String()) })
}
