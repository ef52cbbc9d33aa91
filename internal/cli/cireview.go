package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

const reviewStep = "Review and merge."

// planPullRequest plans the result of the merge, under the policies of the target branch.
func (c *ciCommand) planPullRequest(ctx context.Context) error {
	if len(c.job.Queued) > 0 {
		if err := c.job.ReadQueue(ctx); err != nil {
			return err
		}
	}
	dir, remove, err := c.job.Checkout.AddWorkTree(ctx, c.job.Tip)
	if err != nil {
		return err
	}
	defer remove()

	dir = filepath.Join(dir, c.job.Dir)
	if err := os.MkdirAll(dir, 0o700); err != nil { // the base commit lacks the directory if the pull request adds it
		return err
	}
	base, err := repo.Open(ctx, dir)
	if err != nil {
		return &command.Exit{Code: command.ExitPolicy, Err: fmt.Errorf("on %s: %w", c.job.Target, err)}
	}

	restore, err := c.job.Checkout.CheckOutMerge(ctx, c.job.Tip)
	if err != nil {
		return err
	}
	defer func() {
		if err := restore(); err != nil {
			c.g.printWarnings("the clone stays at the merge result: " + err.Error())
		}
	}()

	c.report.NextStep = reviewStep
	return c.withRollout(ctx, func(ctx context.Context, r *rolloutCommand) error { return c.planProposed(ctx, r, base) })
}

func (c *ciCommand) planProposed(ctx context.Context, r *rolloutCommand, base *repo.Repository) error {
	r.BaseRef = "refs/remotes/origin/" + c.job.Target
	r.Repository.ReadsDeletedStates = true
	affected, err := r.Repository.AffectedUnder(ctx, base, r.BaseRef)
	if err != nil {
		return err
	}
	h, errHistory := c.job.ReadHistory(ctx)
	if err := c.assignEnvironments(ctx, r.Repository, base, h.Record); err != nil {
		return err
	}
	if err := c.checkPlaced(r.Repository, r.Repository.KeysOf(affected)); err != nil {
		return err
	}
	s, err := c.selectStacks(r.Repository, keyNames(base.Keys()), h.Record)
	if err != nil {
		return err
	}

	due := r.Repository.KeysOf(affected)
	var unapplied []stack.Key
	if err = errHistory; err == nil {
		due = append(due, c.findNeverApplied(h, s.selected)...)
		unapplied, err = c.job.FindUnapplied(ctx, base, h, keysWhere(base.Keys(), c.answersFor))
	}
	if err != nil {
		c.addNote(err.Error())
	} else {
		r.Driver.Histories = describeHistories(h, s.selected, unapplied)
	}
	if behind := keysWhere(unapplied, func(k stack.Key) bool { return slices.Contains(s.selected, k) }); len(behind) > 0 {
		c.addNote(fmt.Sprintf("the newest commit of %s is not applied to %s yet; the pipeline after the merge also applies the rest", c.job.Target, stack.Abbreviate(keyNames(behind), 5)))
	}
	deleted, err := c.noteProposedDeletions(ctx, c.newDeletions(r.Repository, h, due), base, unapplied)
	if err != nil {
		return err
	}
	keys := keysWhere(s.selected, func(k stack.Key) bool { return s.forced || slices.Contains(due, k) })
	var o planOptions
	o.policies.Trusted = &base.Config
	planned, err := c.planStacks(ctx, r, keys, o)
	c.describeEnvironments(r.Repository.Graph, due)
	c.noteUnpreviewed(r.Repository.Graph, planned, keysWhere(r.Repository.KeysOf(affected), func(k stack.Key) bool { return !slices.Contains(s.selected, k) }))

	for _, k := range keys {
		risk := c.job.DescribeLocalState(r.Repository.Graph, k)
		if risk != "" && !c.holds.AllowLocalState && rollout.Unfinished(rollout.Find(&planned, k)) {
			c.addRisks(risk)
		}
	}
	c.showDestroys(ctx, base, deleted)
	if err != nil || len(c.job.Queued) == 0 {
		return err
	}
	return c.checkQueued(ctx, r, h, keys, planned)
}

// checkQueued fails a merge queue or merge train job if its plans destroy objects whose destruction no pull request
// showed for review.
func (c *ciCommand) checkQueued(ctx context.Context, r *rolloutCommand, h ci.History, keys []stack.Key, planned api.Rollout) error {
	holds := ci.Holds{HoldOptions: c.holds, Job: &c.job, Repository: r.Repository, History: h, Reviews: c.job.NewReviews(r.Repository)}
	for _, k := range keys {
		if err := holds.CheckQueued(ctx, k, rollout.Find(&planned, k), c.report.Shown[k.String()]); err != nil {
			return err
		}
	}
	return nil
}

// findNeverApplied returns the selected stacks that have no recorded apply, and that the pipeline after the merge will
// therefore plan.
func (c *ciCommand) findNeverApplied(h ci.History, selected []stack.Key) []stack.Key {
	keys := keysWhere(selected, func(k stack.Key) bool { return h.Record.Of(k.String()).Applied == "" && !c.job.Stacked })
	c.noteNeverApplied(keys, selected)
	return keys
}

// describeHistories says whether the target branch is applied, for each stack that a pipeline has applied before.
func describeHistories(h ci.History, keys, unapplied []stack.Key) map[stack.Key]cause.History {
	histories := map[stack.Key]cause.History{}
	for _, k := range keys {
		if h.Base(k.String()) != "" {
			histories[k] = cause.History{Known: true, BaseUnapplied: slices.Contains(unapplied, k)}
		}
	}
	return histories
}
