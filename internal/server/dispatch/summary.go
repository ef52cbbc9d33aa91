package dispatch

import (
	"context"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// jobSummary returns a run's changes, findings, diagnostics and apply result in Markdown.
func (e *Executor) jobSummary(ctx context.Context, id string, summaryOnly bool) (string, error) {
	r, err := e.Control.Run(ctx, postgres.Server(), id)
	if err != nil {
		return "", err
	}
	reason, output := r.Published(summaryOnly, comment.JobSummaryMax)
	s := v1.RolloutStack{Key: r.Rollout.Key, RunURL: e.Control.RunURL(r), Error: reason, Review: &v1.StackReview{},
		Diagnostics: output.Diagnostics, DiagnosticsOmitted: output.Omitted, Apply: output.Apply, Sections: output.Sections}
	if r.Stage == run.StageApplied {
		s.Status = api.StackApplied
	}
	if r.Rollout.Deferred {
		s.Error = ""
	}
	diffs := group.Diffs{}
	if r.Files[run.FileResults] != "" {
		if err := e.addPlan(ctx, r, &s, diffs, summaryOnly); err != nil {
			return "", err
		}
	}
	return comment.JobSummary(v1.Rollout{Stacks: []v1.RolloutStack{s}, Diffs: diffs}, "[the run]("+s.RunURL+")", comment.JobSummaryMax), nil
}

func (e *Executor) addPlan(ctx context.Context, r *postgres.Run, s *v1.RolloutStack, diffs group.Diffs, summaryOnly bool) error {
	release, err := e.Control.Heavy(ctx)
	if err != nil {
		return err
	}
	defer release()
	planned, err := e.Control.ForgePlan(ctx, r)
	if err != nil {
		return err
	}
	verdicts, err := e.Control.RunResults(ctx, r)
	if err != nil {
		return err
	}
	items := planned.Items(verdicts)
	report.StoreFindings(s, report.FindingLines(verdicts))
	s.Review.Changes = diffs.Add(items, summaryOnly)
	s.Cost = api.CostOf(verdicts)
	if r.HasChanges || r.UpdatesState {
		s.Summary = &r.Warrant.Summary
	}
	if !summaryOnly && !review.MasksCopies(items) {
		s.Review.ToolText, err = e.Control.ToolText(ctx, r.ID, comment.JobSummaryMax)
	}
	return err
}
