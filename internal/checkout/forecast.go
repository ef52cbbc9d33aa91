package checkout

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
)

// A Forecast finds out whether an approval rule would approve a pull request with the work tree's
// changes. It is only advice, so it gives none if it cannot read something. A nil Forecast does nothing.
type Forecast struct {
	rules  []settings.ApprovalRule
	mu     sync.Mutex
	change approvalrule.Change
	inputs func(*Job) approvalrule.Inputs

	otherState bool // a pull request would be planned with another state; see [Forecast.NoteOtherState]
}

// NewForecast returns a Forecast, or nil if no approval rule of the base commit concerns an affected stack. It returns
// nil at once if the work tree has no approval rules.
func NewForecast(ctx context.Context, cfg repo.Config, base string) *Forecast {
	if len(cfg.Settings.ApprovalRules.Value) == 0 {
		return nil
	}
	r, err := repo.Load(ctx, cfg)
	if err != nil {
		return nil
	}
	affected, err := r.Affected(ctx, base)
	if err != nil {
		return nil
	}
	f := &Forecast{change: approvalrule.Change{Hypothetical: true, WithoutBase: true}}
	describe := r.RuleInputs()
	f.inputs = func(j *Job) approvalrule.Inputs {
		var via []api.Via
		if i := slices.IndexFunc(affected.Stacks, func(a api.AffectedStack) bool { return a.Key == j.Key.String() }); i >= 0 {
			via = affected.Stacks[i].Via
		}
		return describe(j.Key, j.settings, via)
	}
	for _, gone := range affected.Removed {
		f.change.Removed = append(f.change.Removed, gone.Key)
	}
	for _, k := range r.KeysOf(affected) {
		s, _ := r.Graph.Stack(k)
		onlyDepends := slices.ContainsFunc(affected.Stacks, func(a api.AffectedStack) bool {
			return a.Key == k.String() && !slices.ContainsFunc(a.Reasons, func(why api.Reason) bool { return why != api.ReasonReadsState && why != api.ReasonDependent })
		})
		f.change.Stacks = append(f.change.Stacks, approvalrule.Stack{Key: k.String(), Environment: s.Environment, Edited: !onlyDepends})
	}
	if f.readBase(ctx, cfg.Root, r.Base) != nil || approvalrule.Decide(f.rules, f.change).Outcome == v1.RuleNotCovered {
		return nil
	}
	return f
}

// readBase reads the approval rules of the base commit, and the work tree's changes since that commit.
func (f *Forecast) readBase(ctx context.Context, root string, base git.Base) error {
	checkout, err := git.Open(ctx, root)
	if err != nil {
		return err
	}
	changes, errChanges := checkout.Changes(ctx, base)
	head, errHead := checkout.Head(ctx)
	if err := errors.Join(errChanges, errHead); err != nil {
		return err
	}
	before, err := checkout.Tree(ctx, base.Commits[0])
	if err != nil {
		return err
	}
	defer before.Close()
	committed, err := checkout.Tree(ctx, head)
	if err != nil {
		return err
	}
	defer committed.Close()

	text, err := scan.ReadFile(before, repo.ConfigName)
	if err != nil {
		return err
	}
	declared, err := settings.ParseRoot(repo.ConfigName, text)
	if err != nil {
		return err
	}
	f.rules = declared.ApprovalRules.Value
	f.change.Code = approvalrule.ReadCode(listEditedFiles(changes.Paths, before, committed, os.DirFS(root)))
	return nil
}

// listEditedFiles returns the changed files for evaluating approval rules. It leaves out uncommitted new files that are
// not code, because plans leave such files behind.
func listEditedFiles(names []string, before, committed, after fs.FS) (files []approvalrule.File) {
	has := func(tree fs.FS, name string) bool { _, err := fs.Stat(tree, name); return err == nil }
	for _, name := range names {
		file := approvalrule.File{Name: name}
		if !scan.IsConfigurationOrVariables(name) && !has(before, name) && !has(committed, name) {
			continue
		}
		if approvalrule.IsReadable(name) {
			file.Before, _ = scan.ReadFile(before, name) // nil for a missing file
			file.After, _ = scan.ReadFile(after, name)
		}
		files = append(files, file)
	}
	return files
}

// observe adds the result of a stack's plan to the forecast.
func (f *Forecast) observe(j *Job, result PlanResult, failure error) {
	if f == nil {
		return
	}
	i := slices.IndexFunc(f.change.Stacks, func(s approvalrule.Stack) bool { return s.Key == j.Key.String() })
	if i < 0 {
		return
	}
	var outline *approvalrule.Outline
	if result.Plan != nil {
		planned := *result.Plan
		if sources, err := j.Stack.Work.Sources(); err == nil {
			planned.Supplement.Hidden = supplement.TraceHidden(&planned, sources)
			planned.Supplement.Lookups = supplement.TraceLookups(&planned, sources)
			planned.Flags.Causes = cause.Find(&planned, cause.Decode(result.Warrant.Binding.Causes))
		}
		inputs := f.inputs(j)
		inputs.Local = true
		outline = new(approvalrule.Describe(&planned, j.Key.String(), inputs, f.change.Code))
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.change.Stacks[i].Outline = outline
	if _, denied := errors.AsType[*run.PolicyError](failure); denied || result.Overridden {
		f.change.Stacks[i].Obstacle = approvalrule.Denied
	} else if failure != nil {
		f.change.Stacks[i].Obstacle = approvalrule.Failed
	}
}

// NoteOtherState records that a pull request would be planned with another state than the checkout's, so that the plans prove nothing.
func (f *Forecast) NoteOtherState() {
	if f != nil {
		f.otherState = true
	}
}

// Describe returns the forecast as a sentence, or "". Call it after the plans.
func (f *Forecast) Describe() string {
	if f == nil {
		return ""
	}
	if f.otherState {
		return "Only the pull request can show whether an approval rule approves this change, because the server holds the state."
	}
	d := approvalrule.Decide(f.rules, f.change)
	rule := "The approval rule " + d.Rule.ID
	end := "."
	if d.Reason != "" {
		end = ", " + d.Reason + "."
	}
	switch {
	case d.Approves() && approvalrule.AllowsAnyAuthor(d.Rule):
		return rule + " would approve this change" + end
	case d.Approves():
		return rule + " would approve this change if it came from " + strings.Join(d.Rule.Authors, " or ") + end
	case d.Outcome == v1.RuleNeedsReview:
		return rule + " would not approve this change: " + d.Reason + "."
	case d.Outcome == v1.RuleUndecided:
		return rule + " may approve this change; to find out, plan every affected stack with assize plan --affected."
	}
	return ""
}
