package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	grouping "github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// overviewMax limits the overview of changes in the terminal, in bytes. Nothing is lost, because each stack's whole
// plan is printed before the overview.
const overviewMax = 64 << 10

// An overview collects the plans of local jobs, to show them grouped in the terminal and
// in a job summary (docs/reference/rollouts.md#output). Its zero value is empty.
type overview struct {
	inPipeline bool // the plans are saved in a CI job, so the user who reads the output cannot open them

	mu     sync.Mutex
	diffs  grouping.Diffs
	stacks map[string]*overviewStack

	hidesOutput bool // the job's log lacks the plan of a stack

	withheld secret.Catalog        // possibly secret values, which the overview masks although the tool's own output shows them
	scanPlan func(planJSON []byte) // is called with each plan that it records; may be nil
}

type overviewStack struct {
	summaryOnly bool
	changes     v1.ChangeList
	outline     []shown.Change // the changes for the pull request's review record; set only if the changes are published
	variables   []string       // the variables that the plan stores; only if the changes are published
	verdicts    []api.Verdict
}

// watchJob records the findings of a job and, if changes is true, its plan. Call it after setting j.Emit. published
// means that the readers of a pull request will see the recorded data, for example in a job summary.
func (o *overview) watchJob(j *checkout.Job, changes, published bool) {
	s := &overviewStack{summaryOnly: published && j.SummaryOnly()}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.hidesOutput = o.hidesOutput || j.HidesOutput()
	if o.stacks == nil {
		o.diffs, o.stacks = grouping.Diffs{}, map[string]*overviewStack{}
	}
	o.stacks[j.Key.String()] = s
	next := j.Emit
	j.Emit = func(event checkout.Event) error {
		if e, ok := event.(checkout.Planned); ok && changes {
			secrets := e.Plan.ExceptClearText(j.Stack.Secrets.Given()).With(o.withheld)
			masked := e.Plan.WithSecrets(secrets)
			options := review.Options{State: !published, Folds: true, Scrub: plan.Scrubber(secrets, masked)}
			items := review.Items(masked, nil, options)
			if published {
				s.outline = shown.Outline(masked, e.Lineage, options, s.summaryOnly)
				s.variables = ci.ListStored(j.Stack.Work.Module())
			}
			// Code diffs depend on the base commit, so they are added only after the outline for the review record is
			// made.
			if len(e.CodeDiffs) > 0 {
				options.CodeDiffs = e.CodeDiffs
				items = review.Items(masked, nil, options)
			}
			if o.scanPlan != nil {
				o.scanPlan(e.Plan.Raw)
			}
			o.mu.Lock()
			s.changes = o.diffs.Add(items, s.summaryOnly)
			o.mu.Unlock()
		} else if e, ok := event.(checkout.Evaluated); ok {
			s.verdicts = maskVerdicts(e.Verdicts, o.withheld.ForMessage())
		}
		return next(event)
	}
}

// listVariables returns the declared variables of each stack. A stack without a plan has none.
func (o *overview) listVariables(results []api.StackResult) map[string][]string {
	declared := map[string][]string{}
	for _, result := range results {
		declared[result.Stack] = nil
		if s := o.stacks[result.Stack]; s != nil {
			declared[result.Stack] = s.variables
		}
	}
	return declared
}

// maskVerdicts also masks the addresses, because a variable's value may be an instance key.
func maskVerdicts(verdicts []api.Verdict, mask func(string) string) []api.Verdict {
	masked := policy.MaskText(verdicts, mask)
	for _, v := range masked {
		for i, f := range v.Findings {
			v.Findings[i].Address = mask(f.Address)
		}
	}
	return masked
}

// recordedRollout returns a rollout with what the overview has collected about the finished stacks. If messages is
// true, it includes their findings, diagnostics and apply results.
func (o *overview) recordedRollout(results []api.StackResult, messages bool) v1.Rollout {
	r := v1.Rollout{Diffs: o.diffs, Cost: rollout.TotalCost(results)}
	for _, result := range results {
		recorded := cmp.Or(o.stacks[result.Stack], &overviewStack{})
		s := v1.RolloutStack{Key: result.Stack, Status: result.Status, SkipReason: result.SkipReason, Summary: result.Summary, Causes: result.Causes, Moves: result.Moves, Review: &v1.StackReview{Changes: recorded.changes}}
		if messages {
			output := diagnostic.Report{Diagnostics: result.Diagnostics, Omitted: result.DiagnosticsOmitted, Apply: result.Apply, Sections: result.Sections}
			output = output.Redact(o.withheld.ForMessage())
			if recorded.summaryOnly {
				output = output.WithoutValues()
			}
			report.StoreFindings(&s, report.FindingLines(recorded.verdicts))
			s.Diagnostics, s.DiagnosticsOmitted = output.Diagnostics, output.Omitted
			s.Apply = output.Apply
			s.Cost, s.Sections = api.CostOf(recorded.verdicts), output.Sections
		}
		r.Stacks = append(r.Stacks, s)
	}
	return r
}

// printChanges lists the changes of all stacks, if grouping them tells more than their plans did. It leaves
// out the values, because the plans above have shown them.
func (o *overview) printChanges(w io.Writer, look page.Options, results []api.StackResult, dir string) error {
	grouped := grouping.Rollout(o.recordedRollout(results, false))
	if !grouped.Shared() && len(grouped.Moves.Sections) == 0 {
		return nil
	}
	for _, section := range slices.Concat(grouped.Destroys.Sections, grouped.Changes.Sections, grouped.Inherited.Sections, grouped.Drift.Sections) {
		for i, e := range section.Entries {
			section.Entries[i].Diff = v1.Diff{Kinds: e.Kinds, Cause: e.Cause}
		}
	}

	err := comment.Terminal(w, grouped, comment.TerminalOptions{Options: look, Limit: overviewMax, Elsewhere: func(s *v1.RolloutStack) string {
		if s == nil || dir != "." || o.inPipeline {
			return "the plans above"
		}
		return "assize show" + quoteAll(s.Key)
	}})
	fmt.Fprintln(w)
	return err
}

// writeJobSummary adds the recorded stacks to the job summary, if there is one.
func (o *overview) writeJobSummary(g *globals, results []api.StackResult, quiet bool) error {
	const least = 4000 // the bytes needed just to say how much the summary omits
	path, room := summaryPath(), comment.JobSummaryMax
	if info, err := os.Stat(path); err == nil {
		room -= int(info.Size())
	}
	if path == "" {
		return nil
	}
	elsewhere := "this step's log"
	if o.hidesOutput {
		elsewhere = comment.InCheckout
	} else if quiet {
		elsewhere = "this step's log after a run without `--quiet`"
	}
	if room < least {
		return appendStepFile(summaryVariable, "\nThere is no room for the changes; see %s.\n", elsewhere)
	}
	return g.appendSummary(comment.JobSummary(o.recordedRollout(results, true), elsewhere, room) + "\n")
}

// watchAlone records the job of a single-stack command for the GitHub Actions job summary, if there is one. The
// returned function writes the summary, with the status success if the job has not failed.
func (g *globals) watchAlone(j *checkout.Job, success api.StackStatus) func(failure error) {
	if summaryPath() == "" {
		return func(error) {}
	}
	var o overview
	o.watchJob(j, true, true)
	return func(failure error) {
		output, status := j.Stack.Report(), success
		if failure == nil {
			output = output.WithoutErrors()
		} else {
			status = api.StackFailed
			if command.ExitCode(failure) == command.ExitPolicy {
				status = api.StackRefused
			}
		}
		result := api.StackResult{Stack: j.Key.String(), Status: status, Diagnostics: output.Diagnostics, DiagnosticsOmitted: output.Omitted, Apply: output.Apply, Sections: output.Sections}
		fmt.Fprint(g.Err, report.DiagnosticAnnotations(o.recordedRollout([]api.StackResult{result}, true).Stacks[0].Diagnostics))
		err := appendStepFile(summaryVariable, "### Assize: %s %s\n\nThe tool's own output is in this step's log.\n", report.Code(result.Stack), report.StatusName(status))
		if err == nil {
			err = o.writeJobSummary(g, []api.StackResult{result}, false)
		}
		if err != nil {
			report.Problem(g.Err, "warning", "cannot write the job summary: "+err.Error())
		}
	}
}
