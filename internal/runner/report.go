package runner

import (
	"context"

	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/redact"
)

// Record makes the stack collect the diagnostics of its commands for [Stack.Report].
func (s *Stack) Record() {
	s.Session.Recorder = &diagnostic.Recorder{
		Secrets: func() *redact.Set { return redact.New(s.Secrets()) },
		Locate:  func(file string) string { return diagnostic.Relative(s.root, s.Session.Dir)(file) },
	}
}

// Report returns the diagnostics and the apply's result so far. Positions in a compiled
// specification refer to its CUE source.
func (s *Stack) Report() diagnostic.Report {
	if s.Session.Recorder == nil {
		return diagnostic.Report{}
	}
	r := s.Session.Recorder.Report.Merge(diagnostic.Report{}) // a copy
	for i, d := range r.Diagnostics {
		if place := s.places[d.Address]; place.File != "" {
			r.Diagnostics[i].File, r.Diagnostics[i].Line = diagnostic.Relative(s.root, s.Dir())(place.File), place.Line
		}
	}
	return r.Limit(diagnostic.RunBytes)
}

// redactReport removes a plan's secrets, of which the tool quotes unmarked copies.
func (s *Stack) redactReport(p *plan.Plan) {
	if r := s.Session.Recorder; r != nil {
		r.Report = r.Report.Redact(p.Redact)
	}
}

// RecordApply adds the result of applying p to the report, unless the tool never started.
// It reads the state if it needs to and may, and if [Stack.Apply] has not done so.
func (s *Stack) RecordApply(ctx context.Context, v *Saved, p *plan.Plan, applyErr error, mayReadState bool) {
	r := s.Session.Recorder
	if r == nil || !v.started || v.detached {
		return
	}
	result := applyResult{plan: p, progress: &r.Progress, failed: applyErr != nil, blamed: map[string]bool{}}
	for _, d := range r.Report.Errors() {
		result.blamed[d.Address] = true
	}
	if !v.stateRead && mayReadState && (result.failed || result.needsOutputs()) {
		_, _ = s.stateAfterApply(ctx, v) // without it, the result says what is unknown
	}
	result.state = v.state
	if s.redactReport(p); result.state != nil {
		r.Report = r.Report.Redact(result.state.Redactor())
	}
	r.Report.Apply = result.summarise()
	r.Report = r.Report.Redact(r.Secrets().Text).Limit(diagnostic.RunBytes)
}
