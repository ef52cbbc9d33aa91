package cli

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	grouping "github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/manual"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A markdownReview collects plans for the text of a pull request's comment (docs/reference/report.md#print-a-review-in-markdown).
type markdownReview struct {
	stacks   []v1.RolloutStack
	diffs    grouping.Diffs
	warnings []string
	blockers []problem.Notice
}

func newMarkdownReview() *markdownReview { return &markdownReview{diffs: grouping.Diffs{}} }

// addPlan adds a plan with its verdicts. j is the plan's stack, or nil for a plan that belongs to none.
func (m *markdownReview) addPlan(name string, j *checkout.Job, p *plan.Plan, verdicts []api.Verdict) *v1.RolloutStack {
	s := v1.RolloutStack{Key: name, Status: api.StackPlanned, Summary: new(p.Summary())}
	if j != nil {
		s = j.DescribePlan(p, verdicts, m.diffs)
	} else {
		s.Review = &v1.StackReview{Changes: m.diffs.Add(review.Items(p, nil, review.Options{Folds: true}), false)}
	}
	if len(p.Flags.Targets)+len(p.Flags.Exclude) > 0 {
		m.warnings = append(m.warnings, name+": made with --target or --exclude, so this is not the whole change")
	}
	m.stacks = append(m.stacks, s)
	return &m.stacks[len(m.stacks)-1]
}

// addDenied adds the stack's last plan if a policy has denied it, and reports whether that is so.
func (m *markdownReview) addDenied(j *checkout.Job) bool {
	denied, found := j.ReadDeniedReview()
	if !found || j.HasSavedPlan() {
		return false
	}
	// The IDs of diffs are unique only within the set that gave them.
	listed := denied.Stack.Review.Changes.Listed
	for i, use := range listed {
		listed[i].Diff = denied.Stack.Key + " " + use.Diff
		m.diffs[listed[i].Diff] = denied.Diffs[use.Diff]
	}
	m.stacks = append(m.stacks, denied.Stack)
	return true
}

// addSavedPlan adds the plan or preview that assize plan has saved for a stack.
func (g *globals) addSavedPlan(ctx context.Context, m *markdownReview, j *checkout.Job) error {
	if m.addDenied(j) {
		return nil
	}
	ctx, _, stop := g.attachJob(ctx, j, true)
	defer stop()
	p, preview, err := j.SavedPlan(ctx)
	if err != nil {
		return explainUnshown(j, err)
	}
	verdicts, err := j.SavedVerdicts(preview)
	if err != nil {
		return err
	}

	s := m.addPlan(j.Key.String(), j, p, verdicts)
	if preview {
		s.Status = api.StackConditional
	}
	return nil
}

// showMarkdown prints the review of the stacks' saved plans.
func (g *globals) showMarkdown(ctx context.Context, jobs ...*checkout.Job) error {
	m := newMarkdownReview()
	for _, j := range jobs {
		if err := g.addSavedPlan(ctx, m, j); err != nil {
			return err
		}
	}
	return m.write(g.Out)
}

// addResult adds a stack of a rollout that has no saved plan.
func (m *markdownReview) addResult(result api.StackResult) {
	s := v1.RolloutStack{Key: result.Stack, Status: result.Status, SkipReason: result.SkipReason, Summary: result.Summary, Review: &v1.StackReview{}}
	s.Error = problem.Join(result.Error, result.Hint)
	if result.Via != "" {
		s.Error = "it waits for " + result.Via
	}
	m.stacks = append(m.stacks, s)
}

// addScanProblems fails the review of a plan that could not read every directory. The rollout does not store the errors.
func (m *markdownReview) addScanProblems(ctx context.Context, root string) error {
	r, err := repo.Open(ctx, root)
	if err != nil {
		return err
	}
	m.blockers = append(m.blockers, problem.Notice{Message: incompleteRollout})
	for _, p := range r.Scan.Problems {
		m.blockers = append(m.blockers, problem.Notice{Message: p.Message, Hint: p.Hint})
	}
	return nil
}

// showLastPlan prints the review of every stack that the last plan command has selected.
func (g *globals) showLastPlan(ctx context.Context) error {
	cfg, err := g.loadSettings(".")
	if err != nil {
		return err
	}
	if later, found := checkout.ReadLaterPlan(cfg); found {
		if later.Stack == "" {
			return problem.New(api.NotFound, "the last plan command saved no plan, so there is no review").WithHint("correct what assize plan reports, and run it again")
		}
		return g.showSaved(ctx, stackRef{dir: cfg.Root, key: later.Stack}, showOptions{markdown: true})
	}
	last, err := checkout.LastRollout(cfg)
	if err != nil {
		return problem.New(problem.Code(err), "%w", err).WithHint("run assize plan first, or name a stack with a saved plan")
	}

	m := newMarkdownReview()
	if last.Incomplete {
		if err := m.addScanProblems(ctx, cfg.Root); err != nil {
			return err
		}
	}
	for _, result := range last.Stacks {
		for _, warning := range result.Warnings {
			m.warnings = append(m.warnings, result.Stack+": "+warning)
		}
		hasPlan := result.Status == api.StackPlanned || result.Status == api.StackConditional || result.NeedsOverride
		if !hasPlan && result.Status != api.StackRefused {
			m.addResult(result)
			continue
		}
		j, err := stackRef{dir: cfg.Root, key: result.Stack}.openJob(g, settings.Plan)
		if err != nil {
			return err
		}
		if !hasPlan {
			if !m.addDenied(j) {
				m.addResult(result)
			}
			continue
		}
		j.Stack.Variables.DropUndeclared()
		if err := g.addSavedPlan(ctx, m, j); err != nil {
			return err
		}
		if result.NeedsOverride {
			m.stacks[len(m.stacks)-1].Status = result.Status
		}
	}
	return m.write(g.Out)
}

// write prints the review, within the size of a comment.
func (m *markdownReview) write(w io.Writer) error {
	r := v1.Rollout{Verdict: "Planned", Status: v1.RolloutPlanned, Stacks: m.stacks, Diffs: m.diffs, Warnings: m.warnings, Commit: disk.Commit(".")}
	r.Blockers = problem.Refusals(m.blockers)
	has := func(status api.StackStatus) bool {
		return slices.ContainsFunc(m.stacks, func(s v1.RolloutStack) bool { return s.Status == status })
	}
	switch {
	case has(api.StackFailed), has(api.StackBlocked), len(r.Blockers) > 0:
		r.Verdict, r.Status = "Failed", v1.RolloutFailed
	case has(api.StackRefused):
		r.Verdict, r.Status = "Denied", v1.RolloutFailed
	case has(api.StackSkipped), has(api.StackApplying):
		r.Verdict, r.Status = "Unfinished", v1.RolloutFailed
	case has(api.StackPlanned), has(api.StackConditional), has(api.StackDeferred):
	case has(api.StackApplied):
		r.Verdict, r.Status = "Applied", v1.RolloutApplied
	default:
		r.Verdict = "No changes"
	}

	// The marker would make assize ci take the posted text for its own comment.
	text := strings.TrimPrefix(comment.PullRequest(r), report.StickyMarker+"\n")
	if r.Commit == "" {
		text = strings.TrimSuffix(text, "\n"+report.CommitLine(r)+"\n")
	}
	_, err := io.WriteString(w, manual.WithCommands(text))
	return err
}
