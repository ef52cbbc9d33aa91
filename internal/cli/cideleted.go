package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file reports and destroys the resources of deleted stacks (docs/reference/ci.md#deleted-stacks).

func (c *ciCommand) newDeletions(r *repo.Repository, h ci.History, pending []stack.Key) *ci.Deletions {
	pullState := func(ctx context.Context, cfg repo.Config, k stack.Key) ([]byte, error) {
		return c.g.newDriver().PullState(ctx, cfg, k) // use a new driver each time, because a driver serves only one work tree
	}
	return &ci.Deletions{Job: &c.job, Repository: r, History: h, Pending: pending, Selects: c.selects, PullState: pullState}
}

// answersFor reports whether a stack belongs to the CI job's selection and branch. It ignores which stacks a manual run
// names.
func (c *ciCommand) answersFor(k stack.Key) bool {
	return c.selects(k.String()) && c.job.OtherBranch(k) == ""
}

// noteProposedDeletions warns of the stacks that a pull request deletes with their resources, and returns those whose
// state it could read. unapplied lists the stacks that the target branch's pipeline has yet to apply.
func (c *ciCommand) noteProposedDeletions(ctx context.Context, d *ci.Deletions, base *repo.Repository, unapplied []stack.Key) (left []stack.Key, _ error) {
	if len(d.Repository.Scan.Problems) > 0 { // a stack that cannot be read would look deleted, so warn of nothing
		return nil, nil
	}
	for _, k := range keysWhere(base.Keys(), c.answersFor) {
		if isDeleted, err := d.IsDeleted(k); err != nil {
			return nil, err
		} else if !isDeleted {
			continue
		}
		remains := d.Examine(ctx, base, k)
		if remains.Resources > 0 {
			left = append(left, k)
		}
		switch {
		case !remains.AreLeft():
		case slices.Contains(unapplied, k):
			c.addRisks(fmt.Sprintf("the newest commit of %s is not applied to %s, which this change deletes, and %s; "+
				"let that pipeline apply before you merge, or destroy them afterwards with a manual run%s", c.job.Target, k, remains, remains.AdviseMove()))
		default:
			c.addRisks(fmt.Sprintf("this change deletes %s, and %s; the merge does not destroy them, "+
				"so start a manual run with stacks set to %[1]s afterwards%[3]s", k, remains, remains.AdviseMove()))
		}
	}
	return left, nil
}

// showDestroys adds the destroy of the stacks that a pull request deletes to its review, so that the manual run after
// the merge needs no code. The merge destroys nothing, so a destroy that fails or is denied is only a warning.
func (c *ciCommand) showDestroys(ctx context.Context, base *repo.Repository, deleted []stack.Key) {
	if len(deleted) == 0 || len(c.job.Queued) > 0 || ctx.Err() != nil {
		return
	}
	fmt.Fprintf(c.g.Out, "\nThe destroy of the deleted %s, which only a manual run applies:\n", page.Visible(stack.Abbreviate(keyNames(deleted), 10)))
	former := *c
	former.report = ci.Report{}
	former.choice.dir = base.Config.Root
	var o planOptions
	var failure error
	o.flags.Destroy = true
	if o.policies, failure = former.enterFormer(ci.Former{Repository: base}); failure == nil {
		failure = former.withRollout(ctx, func(ctx context.Context, r *rolloutCommand) error {
			r.BaseRef = c.job.Tip
			r.Driver.IgnoreDependents = true // the manual run checks the dependents that are left then
			_, err := former.planStacks(ctx, r, deleted, o)
			return err
		})
	}
	former.describeEnvironments(base.Graph, nil)

	shownKeys := c.report.AddDestroys(former.report)
	if failure != nil {
		others := keysWhere(deleted, func(k stack.Key) bool { return !slices.Contains(shownKeys, k.String()) })
		c.addRisks("the destroy of " + stack.Abbreviate(keyNames(others), 10) + " fails or is denied, so it is not part of this review; the job's log has the reason")
	}
	if len(shownKeys) > 0 && (c.report.NextStep == "" || c.report.NextStep == reviewStep) {
		c.report.Verdict = "Planned"
		c.report.NextStep = reviewStep + " To destroy the deleted stacks, then start a manual run with stacks set to " + report.Code(strings.Join(shownKeys, " ")) + "."
	}
}

// reviewDeletions is [ci.Deletions.Review] for the pipeline of a merge.
func (c *ciCommand) reviewDeletions(ctx context.Context, r *repo.Repository, h ci.History, s ciSelection, pending []stack.Key) (released, left []string, _ error) {
	if len(splitList(c.stacks)) > 0 { // a manual run that names stacks does not review deleted stacks
		return nil, nil, nil
	}
	d := c.newDeletions(r, h, pending)
	released, left, err := d.Review(ctx, keyNames(s.branch), c.holds.Accepted)
	for _, k := range d.Kept {
		c.addNote("this run keeps the resources of the deleted " + k.String() + ", and no later pipeline warns of them")
		if commit, err := d.FindLastCommit(ctx, k); err == nil { // otherwise only the log has the note
			c.report.Audience.BeforeDeletions = append(c.report.Audience.BeforeDeletions, commit)
		}
	}
	return released, left, err
}

const missingFilesNote = "the files that the pipeline's own steps write are missing from the deleted stack's commit; " +
	"if a variable lacks its value, add TF_VAR_NAME to the environment's variables or secrets, and start the manual run again; " +
	"for any other file, restore the stack in a pull request, and remove its resources there"

// planDestroy plans the destroy of the deleted stacks that a manual run names. It saves all their plans or none.
func (c *ciCommand) planDestroy(ctx context.Context, current *repo.Repository, h ci.History, s ciSelection) error {
	c.nextStep = "Follow the hint, and start a manual run again."
	if len(s.selected) > 0 {
		return problem.New(api.Invalid, "a run cannot both destroy the deleted %s and apply %s", s.deleted[0], s.selected[0]).
			WithHint("start a manual run for each")
	}
	pending, _, err := c.job.FindPending(ctx, current, h, s.branch)
	if err != nil {
		return err
	}
	pending, _ = current.WithoutSkipped(pending)
	deletions := c.newDeletions(current, h, pending)
	commit, err := deletions.ChooseDestroyCommit(ctx, s.deleted)
	if err != nil {
		return err
	}
	c.report.Audience.BeforeDeletions = []string{commit}

	former, err := c.job.CheckOutFormer(ctx, commit)
	if err != nil {
		return err
	}
	defer former.Remove()
	before, err := ci.StampFiles(os.DirFS(former.Top), ".")
	if err != nil {
		return err
	}
	if err := deletions.CheckDestroy(ctx, former.Repository, commit, s.deleted); err != nil {
		return err
	}
	var o planOptions
	o.flags.Destroy = true
	if o.policies, err = c.enterFormer(former); err != nil {
		return err
	}

	c.addNote(fmt.Sprintf("this run destroys the deleted %s, as configured in commit %.8s", stack.Abbreviate(keyNames(s.deleted), 10), commit))
	c.report.Commit, c.report.NextStep = c.job.Commit, "The pipeline's apply job applies these plans."
	return c.withRollout(ctx, func(ctx context.Context, r *rolloutCommand) error {
		r.BaseRef = commit
		r.Driver.IgnoreDependents = true // the earlier commit's dependents are not the current ones, so do not check them
		search := ci.NewSecretSearch(c.withheld)
		r.overview.scanPlan = search.ScanPlan
		planned, err := c.planStacks(ctx, r, s.deleted, o)
		if slices.ContainsFunc(planned.Stacks, func(s api.StackResult) bool { return s.Status == api.StackFailed }) {
			c.addNote(missingFilesNote)
		}
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}

		c.report.MaskMessages(c.withheld.ForMessage())
		m := ci.Manifest{Branch: c.job.Branch, Dir: c.job.Dir, Selection: c.job.Selection, Seen: h.Record, Rollout: c.report.Rollout, Withheld: search.Found()}
		m.Work = listWork(r.Repository, ciSelection{branch: s.branch, selected: s.deleted}, planned)
		m.Work.DestroyAt, m.Work.Outdated, m.Work.Incomplete = commit, nil, false
		if err := deletions.CheckDestroyReviewed(ctx, m.Work, c.report.Shown, c.holds.Accepted); err != nil {
			return err
		}
		return c.savePlans(ctx, r, m, former.Top, before)
	})
}

// enterFormer makes the CI job's next rollout a destroy, run in the work tree of an earlier commit that still has the
// deleted stacks. It returns the policies of the job's own commit.
func (c *ciCommand) enterFormer(former ci.Former) (policies command.PolicyFlags, _ error) {
	current, err := repo.Settings(c.choice.dir)
	if err != nil {
		return policies, &command.Exit{Code: command.ExitPolicy, Err: err}
	}
	policies.Trusted = &current
	c.choice.dir = former.Repository.Config.Root
	c.choice.destroys = func(repo.Config) bool { return true }
	return policies, nil
}
