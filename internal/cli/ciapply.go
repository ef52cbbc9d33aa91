package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const ciApplyHelp = `Apply the plans of assize ci plan, and record the commit for each stack. Stacks that
failed or were held there are left out, and the job then fails. So are those that would
start near the job's time limit, which GitLab or $` + ci.MinutesVariable + ` gives.

A stack that another job has applied since the plan is skipped. One that a job has changed
in part is planned again, and applied only if its saved plan covers the new one.

Exits 3, before anything runs, if the plans are for another commit, or if they include a
stack outside this job's selection.`

// errAlreadyApplied ends a rerun of an apply job whose plans were already applied.
var errAlreadyApplied = errors.New("the plans have been applied")

func newCIApplyCmd(g *globals) *cobra.Command {
	c := &ciApply{ciCommand: ciCommand{g: g}}
	cmd := &cobra.Command{
		Use:     "apply [STACK...]",
		Short:   "Apply the plans of a merge",
		Long:    ciApplyHelp + "\n\n" + ciHelp,
		Example: "  assize ci apply\n  assize ci apply --branch main",
		RunE: func(cmd *cobra.Command, args []string) error {
			c.choice.args = args
			c.stacks = os.Getenv(ci.StacksVariable)
			c.report.Stage = ci.Done
			return c.run(cmd.Context(), "Not fully applied", c.applyMerge)
		},
	}
	c.addRolloutFlags(cmd)
	cmd.Flags().StringVar(&c.approvalFor, "require-approval", "", "change nothing unless a reviewer of the GitHub `ENVIRONMENT`, or a manual run, has approved the job")
	cmd.Flags().BoolVar(&c.job.RecordInBranch, "record-in-branch", false, "create the record of applied commits as a branch, for a host that accepts no other refs")
	return cmd
}

// A ciApply is the apply job of a pipeline.
type ciApply struct {
	ciCommand
	manifest ci.Manifest
	limit    ci.TimeLimit
	next     rollout.Continuation // what is left of the manifest's work
	skipped  []string             // the stacks in next.Applied that another pipeline has finished

	approvalFor string // the forge's environment whose approval the job needs, or ""

	mu      sync.Mutex // guards history while stacks run
	history ci.History
}

func (c *ciApply) applyMerge(ctx context.Context) error {
	if err := c.requireBranch(); err != nil {
		c.silent = true
		return err
	}
	if err := c.readPlans(ctx); err != nil {
		return err
	}
	m := c.manifest
	m.Rollout.Verdict, m.Rollout.NextStep = "Applied", ""
	if len(m.Work.Changing) == 0 {
		m.Rollout.Verdict = "No changes"
	}
	c.report.Rollout, c.job.Selection = m.Rollout, m.Selection
	c.report.Audience = m.Audience
	if err := c.checkApproval(ctx); err != nil {
		return err
	}
	if err := c.recordStart(ctx); errors.Is(err, errAlreadyApplied) {
		c.silent = true
		fmt.Fprintln(c.g.Out, "These plans have been applied; there is nothing left to do.")
		return nil
	} else if err != nil {
		return err
	}

	c.reportContinuation()
	finished, failure := c.applyReady(ctx)
	c.reportSkipped()
	err := c.job.UpdateRecord(context.WithoutCancel(ctx), &c.history, func() (rollout.PipelineRecord, error) {
		return c.history.Record.FinishWork(c.job.Commit, c.next.Work, finished), nil
	})
	if err != nil {
		return fmt.Errorf("the apply has ended, but the job %w", err)
	}
	return c.reportLeft(finished, failure)
}

func (c *ciApply) checkApproval(ctx context.Context) error {
	m := c.manifest
	if c.approvalFor == "" || len(m.Work.Changing) == 0 {
		return nil
	}
	warning, err := c.job.CheckApproval(ctx, c.approvalFor, m.Approval)
	c.g.printWarnings(warning)
	if err != nil {
		c.nextStep = "Approve these plans with a manual run that has accept set to " + report.Code(m.Approval.Accept) + "."
	}
	return err
}

// describeRequest must be called after checkApproval, which ends a job with changes that --require-approval does not pass.
func (c *ciApply) describeRequest() rollout.ApplyRequest {
	m := c.manifest
	byReviewer := len(m.Work.Changing) > 0 && (c.approvalFor != "" || c.job.FollowsManualJob())
	return rollout.ApplyRequest{
		From:       rollout.Pipeline,
		Approved:   byReviewer || m.Approval.Given || m.StackApproval.Given,
		AcceptCode: cmp.Or(m.StackApproval.Accept, m.Approval.Accept),
	}
}

func (c *ciApply) readPlans(ctx context.Context) (err error) {
	if err := c.plans.CheckKey(); err != nil {
		return err
	}
	if c.limit, err = ci.ReadTimeLimit(os.Getenv, c.g.Now()); err != nil {
		return err
	}
	if c.manifest, err = c.plans.Verify(&c.job); err != nil {
		return err
	}
	if c.history, err = c.job.ReadHistory(ctx); err != nil {
		return err
	}
	if len(c.choice.environments) > 0 {
		r, err := repo.Open(ctx, c.choice.dir)
		if err != nil {
			return err
		}
		if err := c.assignEnvironments(ctx, r, nil, c.history.Record); err != nil {
			return err
		}
	}
	if others := slices.DeleteFunc(slices.Clone(c.manifest.Work.Changing), c.selects); len(others) > 0 {
		return problem.New(api.Refused, "the plans include %s, which this job does not select", stack.Abbreviate(others, 10)).
			WithRefusal("plan_artifact").
			WithHint("give the plan job and the apply job the same selection")
	}
	return nil
}

// recordStart writes the start of the apply to the branch's record. It runs before the first change, so that a later
// pipeline also catches up after a job that was killed.
func (c *ciApply) recordStart(ctx context.Context) error {
	return c.job.UpdateRecord(ctx, &c.history, func() (record rollout.PipelineRecord, _ error) {
		m := c.manifest
		facts, err := c.job.ReadContinuation(ctx, c.history, m)
		if err != nil {
			return record, err
		}
		if facts.IsDone() {
			return record, errAlreadyApplied
		}
		if c.next, err = facts.Continue(); err != nil {
			return record, err
		}
		c.skipped = slices.DeleteFunc(slices.Clone(c.next.Applied), func(key string) bool { return facts.Record.Of(key).Rollout == facts.ID })
		m.Work = c.next.Work
		return c.history.Start(m.Rollout.ID, m.Seen, m.Work), nil
	})
}

// reportContinuation reports the stacks that the job leaves out because of what other jobs have done.
func (c *ciApply) reportContinuation() {
	own := slices.DeleteFunc(slices.Clone(c.next.Applied), func(key string) bool { return slices.Contains(c.skipped, key) })
	note := func(text string, keys []string) {
		if len(keys) > 0 {
			c.addNote(text + ": " + stack.Abbreviate(keys, 10))
		}
	}
	note("skipped, because they have been applied since the plan", own)
	note("skipped, because another pipeline has left nothing to do for them", c.skipped)
	note("planned again, because a job has changed them or their dependencies since the approved plan", c.next.Replan)
	r := &c.report
	for _, key := range slices.Sorted(maps.Keys(c.next.Held)) {
		if !slices.ContainsFunc(r.Stacks, func(s v1.RolloutStack) bool { return s.Key == key }) {
			r.Stacks = append(r.Stacks, v1.RolloutStack{Key: key})
		}
	}
	for i := range r.Stacks {
		s := &r.Stacks[i]
		if err := c.next.Held[s.Key]; err != nil {
			s.Status, s.GateRefused = api.StackFailed, true
			s.Error = problem.Join(err.Error(), problem.Hint(err))
		} else if slices.Contains(c.next.Applied, s.Key) {
			s.Status, s.GateRefused, s.Error = api.StackApplied, false, ""
		}
	}
}

// reportSkipped takes the plans that another pipeline has made needless out of the report. That pipeline may have
// applied other changes, or after a revert none.
func (c *ciApply) reportSkipped() {
	r := &c.report
	r.Stacks = slices.DeleteFunc(slices.Clone(r.Stacks), func(s v1.RolloutStack) bool { return slices.Contains(c.skipped, s.Key) })
	isOwn := func(key string) bool { return !slices.Contains(c.skipped, key) }
	if changing := c.manifest.Work.Changing; len(changing) > 0 && !slices.ContainsFunc(changing, isOwn) {
		r.Verdict = "Nothing left to apply"
	}
}

// applyReady applies the plans that are ready, and returns the stacks that have nothing left to do. If no plan has
// changes it runs nothing, and so needs neither approval nor credentials.
func (c *ciApply) applyReady(ctx context.Context) (finished []string, _ error) {
	work := c.manifest.Work
	if len(c.next.Work.Changing)+len(c.next.Replan) == 0 {
		return c.next.Work.Ready, nil
	}
	top := c.job.Top
	var options applyOptions
	if work.DestroyAt != "" {
		former, err := c.job.CheckOutFormer(ctx, work.DestroyAt)
		if err != nil {
			return nil, err
		}
		defer former.Remove()
		top = former.Top
		if options.policies, err = c.enterFormer(former); err != nil {
			return nil, err
		}
	}
	if err := c.plans.Extract(top); err != nil {
		return nil, err
	}

	// Also mask the plan job's secret values that this job lacks, because the CI service masks only this job's own
	// variables in its log.
	own := c.withheld.Texts()
	lacking := slices.DeleteFunc(slices.Clone(c.manifest.Withheld), func(value string) bool { return slices.Contains(own, value) })
	c.withheld = c.withheld.With(secret.Given(lacking...))

	err := c.withRollout(ctx, func(ctx context.Context, r *rolloutCommand) error {
		r.secrets = append(r.secrets, lacking...)
		if err := r.lockForPolicies(options.policies); err != nil {
			return err
		}
		if _, err := r.Resume(nil); err != nil {
			return err
		}
		r.Driver.Request = c.describeRequest()
		r.Driver.Record = c.manifest.Seen
		r.Driver.Named = c.manifest.Named
		r.Driver.LossesReviewed = true
		r.Continuation = c.next
		// [ci.Deletions.CheckDestroy] checks the dependents of deleted stacks instead.
		r.Driver.IgnoreDependents = work.DestroyAt != ""
		r.CheckStart = func() error { return c.limit.CheckStart(c.g.Now()) }
		r.explain = func(j *checkout.Job, result *api.StackResult, err error) error {
			explained := explainInPipeline(j, result, err)
			if len(problem.Actions(err)) > 0 && command.ExitCode(err) == command.ExitError {
				explained = adviseRepeat(err)
			}
			return c.concludeStack(ctx, j, explained)
		}

		keys := keysNamed(r.Repository, work.Ready)
		err := r.finishRollout(r.Apply(ctx, keys, options.toLocal()))
		left := keysWhere(keys, r.Unfinished)
		if work.DestroyAt == "" {
			left = append(left, r.Repository.Graph.Dependents(left...)...)
		}
		finished = keyNames(keysWhere(keys, func(k stack.Key) bool { return !slices.Contains(left, k) }))
		return err
	})
	// The rollout does not have an applied stack whose plan had failed in the plan job.
	unplanned := slices.DeleteFunc(slices.Clone(c.next.Applied), func(key string) bool { return slices.Contains(work.Ready, key) })
	return append(finished, unplanned...), err
}

// adviseRepeat is [adviseRerun] for a failed apply, which a repetition of the job continues.
func adviseRepeat(err error) error {
	if advice := problem.Advice(err); advice != "" {
		return replaceHint(err, advice+"; then run the failed job again")
	}
	return replaceHint(err, "run the failed job again")
}

// concludeStack handles a stack's failed apply. It saves any state that the tool could not write to its backend, before
// the CI runner is gone, and replaces the hints that would work only in this job's clone.
func (c *ciApply) concludeStack(ctx context.Context, j *checkout.Job, failure error) error {
	if failure == nil {
		return nil
	}
	files := j.Stack.UnsavedStates()
	copied := "this job's " + c.out + "/unsaved-*.age"
	rescued := j.Stack.RescuedState()
	if rescued != nil {
		files, copied = []string{j.Key.String()}, "this job's log"
	}
	if len(files) == 0 {
		if command.ExitCode(failure) == command.ExitRefused {
			return adviseRerun(failure)
		}
		return failure
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	var err error
	for _, file := range files {
		err = errors.Join(err, c.unsavedStates(&c.history).Keep(context.WithoutCancel(ctx), c.manifest.Rollout.ID, j.Key.String(), file, rescued))
	}
	if err != nil {
		return replaceHint(fmt.Errorf("%w; cannot keep that state on origin: %w", failure, err),
			"before any other pipeline runs, restore it from "+copied+" (docs/reference/ci.md#unsaved-states)")
	}
	return replaceHint(failure, "the unsaved state is kept on origin, encrypted; "+c.job.RecoverHint(j.Key.String()))
}

// reportLeft prints which commit the CI job has recorded as applied and which work remains, and returns the job's
// error.
func (c *ciApply) reportLeft(finished []string, failure error) error {
	work := c.next.Work
	if later := slices.DeleteFunc(slices.Clone(work.Outdated), func(key string) bool { return slices.Contains(work.Planned, key) }); len(later) > 0 {
		c.addNote("the next job that selects these dependents plans them: " + stack.Abbreviate(later, 10))
	}
	isLeft := func(key string) bool { return !slices.Contains(finished, key) }
	isComplete := failure == nil && !slices.ContainsFunc(work.Planned, isLeft) && len(c.next.Held) == 0 && !work.Incomplete
	if isComplete && len(work.Selected) == 0 && len(c.manifest.Work.Selected) > 0 {
		fmt.Fprintln(c.g.Out, "The pipeline of a newer commit has taken over these stacks, so this job has nothing left to do.")
	} else if isComplete {
		fmt.Fprintf(c.g.Out, "Recorded commit %.8s of %s as applied to %s.\n", c.job.Commit, c.job.Branch, problem.Count(len(work.Selected), "stack", "stacks"))
	}
	for _, text := range c.manifest.Left {
		fmt.Fprintln(c.g.Out, page.Visible("Not destroyed: "+text))
	}
	switch {
	case isComplete && len(c.manifest.Left) == 0:
		return nil
	case isComplete:
		c.report.Verdict += ", but deleted stacks have resources"
		c.report.NextStep = "Destroy or keep the resources of the deleted stacks with a manual run."
		fmt.Fprintln(c.g.Out, "Next: destroy or keep them with a manual run.")
		return nil
	case work.DestroyAt != "":
		c.nextStep = "Follow the hints, and start the manual run again."
		fmt.Fprintln(c.g.Out, "Next: follow the hints above, and start the manual run again. It plans what is left.")
		return cmp.Or[error](failure, &command.Exit{Code: command.ExitError})
	}

	for _, s := range c.report.Stacks {
		if !slices.Contains(work.Ready, s.Key) && !slices.Contains(c.next.Applied, s.Key) {
			fmt.Fprintln(c.g.Out, page.Visible("Not applied: "+s.Key+": "+cmp.Or(s.Error, report.StackStatusName(s)+" in the plan job")))
		}
	}
	if work.Incomplete {
		fmt.Fprintln(c.g.Out, "Not applied: the configuration that the plan job could not read")
	}
	if failure == nil && len(c.next.Held) > 0 {
		failure = &command.Exit{Code: command.ExitRefused}
	}
	isRefused := command.ExitCode(failure) == command.ExitRefused
	if failure != nil && !isRefused && len(c.next.Held) == 0 && len(work.Ready) == len(work.Planned) && !work.Incomplete {
		c.nextStep = "Follow the hints, and run the failed job again, which continues; or merge a fix."
		fmt.Fprintln(c.g.Out, "Next: follow the hints above, and run the failed job again, which continues; or merge a fix.")
		return failure
	}
	fmt.Fprintln(c.g.Out, "Next: follow the hints above, run the whole pipeline again, or merge a fix. The next pipeline plans what is left.")
	return cmp.Or[error](failure, &command.Exit{Code: command.ExitError})
}
