package runner

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/applyresult"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Record makes the stack collect the diagnostics of its commands for [Stack.Report].
func (s *Stack) Record() {
	s.Console.Recorder = &diagnostic.Recorder{
		Secrets: func() *redact.Set { return s.Secrets.Given().ForLog() },
		Locate:  s.Locate,
	}
}

// Report returns the diagnostics, the apply's result and the timings so far. Positions in a
// compiled specification refer to its CUE source.
func (s *Stack) Report() diagnostic.Report {
	if s.Console.Recorder == nil {
		return diagnostic.Report{}
	}
	// Merge returns a copy, so the edits below leave the recorder unchanged.
	r := s.Console.Recorder.Report.Merge(diagnostic.Report{Timings: s.Console.Stopwatch.Timings()})
	for i, d := range r.Diagnostics {
		if position := s.Spec.Positions()[d.Address]; position.File != "" {
			r.Diagnostics[i].File = diagnostic.Relative(s.Work.Root, s.Dir())(position.File)
			r.Diagnostics[i].Line = position.Line
		}
	}
	return r.Limit(diagnostic.RunBytes)
}

// RecordPlanScope warns of the options that leave changes out of a plan. They can come from a
// file or an environment that the reviewer does not see.
func (s *Stack) RecordPlanScope(flags plan.Flags) {
	r := s.Console.Recorder
	if r == nil {
		return
	}
	warn := func(summary, detail string) {
		r.Report.Diagnostics = append(r.Report.Diagnostics,
			api.Diagnostic{Severity: api.SeverityWarning, Step: diagnostic.StepPlan, Summary: summary, Detail: detail})
	}
	if len(flags.Targets) > 0 {
		warn("The plan is incomplete", "It is limited to "+strings.Join(flags.Targets, ", ")+" and their dependencies.")
	}
	if len(flags.Exclude) > 0 {
		warn("The plan is incomplete", "It leaves out "+strings.Join(flags.Exclude, ", ")+" and their dependents.")
	}
	fromEnvironment, _ := s.Session().EnvironmentOptions("plan") // the plan has already accepted these options
	if flags.RefreshOnly && fromEnvironment.Enabled("-refresh-only", false) {
		warn("The plan only refreshes the state", "TF_CLI_ARGS has -refresh-only, so changes to the configuration are not planned.")
	}
	if flags.Unrefreshed > 0 {
		warn(flags.DescribeUnrefreshed(), "A minimal refresh reads only the objects that the changes depend on. A drift check covers the others.")
	}
	if flags.SkipRefresh {
		warn("The state was not refreshed", "The plan does not show changes that were made outside the configuration.")
	}
}

// RecordApply adds the result of applying p to the report, unless the tool never started. If the result needs
// the state and [Stack.Apply] has not read it, RecordApply reads it, provided that mayReadState is true.
func (s *Stack) RecordApply(ctx context.Context, v *Saved, p *plan.Plan, applyErr error, mayReadState bool) {
	r := s.Console.Recorder
	if r == nil || !v.started || v.detached {
		return
	}
	p = s.Secrets.Complete(p)
	result := applyresult.Facts{Plan: p, Progress: &r.Progress, Failed: applyErr != nil, Blamed: map[string]bool{}}
	for _, d := range r.Report.Errors() {
		result.Blamed[d.Address] = true
	}
	needsState := result.Failed || result.NeedsOutputs() || p.MayCreateSecrets() || s.Hooks.Has("post-apply")
	if needsState && mayReadState && !v.stateRead {
		_, _ = s.stateAfterApply(ctx, v) // if the read fails, the result reports the state as unknown
	}
	result.State = v.state.ExceptPublic(p.IsPublic)
	s.Secrets.NoteApply(p, result.State)
	s.noteCreatedSecrets(ctx, v, p, applyErr)
	s.Secrets.RedactReport()
	if result.Failed && len(p.Invocations) > 0 {
		r.Report.Diagnostics = append(r.Report.Diagnostics, api.Diagnostic{Severity: api.SeverityWarning, Step: diagnostic.StepApply,
			Summary: "Some of the plan's actions may not have run",
			Detail:  "A new plan does not repeat the action of a resource whose change is complete. Check the log, and run it with assize plan --invoke ADDRESS in a checkout."})
	}
	r.Report.Apply = result.Result()
	v.untouched = mayReadState && result.ChangedNothing(r.Report.Apply, r.Report.Errors())
	r.Report = r.Report.Redact(r.Secrets().Text).Limit(diagnostic.RunBytes)
}

// noteCreatedSecrets learns the secrets that an apply of p has created.
func (s *Stack) noteCreatedSecrets(ctx context.Context, v *Saved, p *plan.Plan, applyErr error) {
	startedNothing := applyErr != nil && s.Console.Recorder.Progress.Empty()
	if startedNothing || !p.MayCreateSecrets() {
		return
	}
	for _, state := range s.newestStates(ctx, v) {
		s.Secrets.NoteCreated(state.ExceptPublic(p.IsPublic))
	}
	if v.crashed { // no state has the newest objects
		s.Secrets.NoteCreated(nil)
	}
}

// newestStates returns the states in which the objects of an apply may be. An element is nil if its state cannot be read.
func (s *Stack) newestStates(ctx context.Context, v *Saved) []*statediff.Contents {
	if !slices.ContainsFunc(s.Console.Recorder.Report.Errors(), diagnostic.IsUnsavedState) {
		if v.stateRead {
			return []*statediff.Contents{v.state}
		}
		_, raw, err := s.Work.ReadState(ctx, s.Session().WithoutDiagnostics())
		return []*statediff.Contents{decodeState(raw, err)}
	}

	var states []*statediff.Contents
	for _, file := range s.UnsavedStates() {
		states = append(states, decodeState(disk.ReadRegular(file)))
	}
	if len(states) == 0 { // the tool could not write errored.tfstate either
		return []*statediff.Contents{nil}
	}
	return states
}

// decodeState returns nil if a state could not be read, is empty as after a write to a full disk, or has an unknown format.
func decodeState(raw []byte, readErr error) *statediff.Contents {
	if readErr != nil || len(raw) == 0 {
		return nil
	}
	state, _ := statediff.Read(raw)
	return state
}

// Locate converts a path in the tool's output to a path from the root. A file in a unit's working
// directory gets the path of its original, if the repository has that original.
func (s *Stack) Locate(file string) string {
	located := diagnostic.Relative(s.Work.Root, s.Work.ToolDir())(file)
	if !s.Work.InTerragruntDir() {
		return located
	}
	return s.Unit.FindOriginal(located)
}

// LockWasHeld reports whether the tool failed because another process held the state's lock, before it changed anything.
func (s *Stack) LockWasHeld() bool {
	r := s.Console.Recorder
	return r != nil && r.Progress.Empty() && slices.ContainsFunc(r.Report.Errors(), diagnostic.IsLockConflict)
}
