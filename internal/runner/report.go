package runner

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/redact"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/applyresult"
	"github.com/assize-iac/assize/internal/runner/disk"
)

// Record makes the stack collect the diagnostics of its commands for [Stack.Report].
func (s *Stack) Record() {
	s.Session.Recorder = &diagnostic.Recorder{
		Secrets: func() *redact.Set { return s.Secrets().ForLog() },
		Locate:  s.Locate,
	}
}

// Report returns the diagnostics, the apply's result and the timings so far. Positions in a
// compiled specification refer to its CUE source.
func (s *Stack) Report() diagnostic.Report {
	if s.Session.Recorder == nil {
		return diagnostic.Report{}
	}
	r := s.Session.Recorder.Report.Merge(diagnostic.Report{Timings: s.Session.Stopwatch.Timings()}) // a copy
	for i, d := range r.Diagnostics {
		if position := s.positions[d.Address]; position.File != "" {
			r.Diagnostics[i].File = diagnostic.Relative(s.root, s.Dir())(position.File)
			r.Diagnostics[i].Line = position.Line
		}
	}
	return r.Limit(diagnostic.RunBytes)
}

// RedactWithoutPlan masks the report of a plan that has Failed: a provider's error
// can quote any sensitive value. show returns the JSON of the plan file, if the tool left one.
func (s *Stack) RedactWithoutPlan(ctx context.Context, file string, show func(context.Context) ([]byte, error)) {
	r := s.Session.Recorder
	if r == nil || len(r.Report.Diagnostics)+len(r.Report.Sections) == 0 {
		return
	}
	s.redactPartialPlan(ctx, file, show)
	secrets := s.SensitiveVariables()
	if ctx.Err() == nil {
		secrets = secrets.With(s.stateSecrets(ctx))
	}
	s.found = s.found.With(secrets)
	s.redactReport()
	if secrets.Incomplete {
		r.Report = r.Report.WithoutValues()
	}
}

// redactPartialPlan notes the secrets that a failed plan had read, and withholds the messages
// about arguments whose secrets it does not record.
func (s *Stack) redactPartialPlan(ctx context.Context, file string, show func(context.Context) ([]byte, error)) {
	r := s.Session.Recorder
	if len(r.Report.Errors()) == 0 {
		return
	}
	unread := disk.Exists(file) // a plan that fails before it reads anything leaves none
	if unread {
		document, _ := show(ctx)
		if secrets, err := plan.ReadSecrets(document, s.SensitiveReads); err == nil {
			s.found = s.found.With(secrets)
			unread = false
		}
	}
	tracer := rootmodule.NewSecretTracer(s.Session.Dir, s.Session.DataDir(), s.Session.Tool.Name, unread)
	for i, d := range r.Report.Diagnostics {
		isFile := func(path string) bool { return r.Locate != nil && r.Locate(path) == d.File }
		if d.File != "" && !r.IsFromProvider(d) && tracer.HasSecretExpression(isFile, d.Line) {
			r.Report.Diagnostics[i] = diagnostic.WithoutQuotedValues(d)
		}
	}
	aboutSecret := func(d api.Diagnostic) bool { return r.IsFromProvider(d) && tracer.HasSecretArgument(d.Address, d.Line) }
	if !slices.ContainsFunc(r.Report.Diagnostics, aboutSecret) {
		return
	}
	for i, d := range r.Report.Diagnostics {
		// Some providers repeat their error without a position.
		if aboutSecret(d) || (d.Severity == api.SeverityError && d.Address+d.File+d.Snippet == "") {
			r.Report.Diagnostics[i] = diagnostic.WithoutMessage(d)
		}
	}
}

// RecordPlanScope warns of the options that leave changes out of a plan. They can come from a
// file or an environment that the reviewer does not see.
func (s *Stack) RecordPlanScope(flags plan.Flags) {
	r := s.Session.Recorder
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
	fromEnvironment, _ := s.Session.EnvironmentOptions("plan") // the plan was made with them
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

// RecordApply adds the result of applying p to the report, unless the tool never started.
// It reads the state if it needs to and may, and if [Stack.Apply] has not done so.
func (s *Stack) RecordApply(ctx context.Context, v *Saved, p *plan.Plan, applyErr error, mayReadState bool) {
	r := s.Session.Recorder
	if r == nil || !v.started || v.detached {
		return
	}
	p = p.WithSensitiveReads(s.SensitiveReads)
	result := applyresult.Facts{Plan: p, Progress: &r.Progress, Failed: applyErr != nil, Blamed: map[string]bool{}}
	for _, d := range r.Report.Errors() {
		result.Blamed[d.Address] = true
	}
	needsState := result.Failed || result.NeedsOutputs() || s.HasHook("post-apply")
	if needsState && mayReadState && !v.stateRead {
		_, _ = s.stateAfterApply(ctx, v) // on failure, the result reports it as unknown
	}
	result.State = v.state
	s.found = p.Secrets().With(v.state.Secrets().Distinctive())
	s.redactReport()
	if result.Failed && len(p.Invocations) > 0 {
		r.Report.Diagnostics = append(r.Report.Diagnostics, api.Diagnostic{Severity: api.SeverityWarning, Step: diagnostic.StepApply,
			Summary: "Some of the plan's actions may not have run",
			Detail:  "A new plan does not repeat the action of a resource whose change is complete. Check the log, and run it with -invoke."})
	}
	r.Report.Apply = result.Result()
	v.untouched = mayReadState && result.ChangedNothing(r.Report.Apply, r.Report.Errors())
	r.Report = r.Report.Redact(r.Secrets().Text).Limit(diagnostic.RunBytes)
}

// Untouched reports whether the tool never started the apply, or [Stack.RecordApply] found that it changed nothing.
func (v *Saved) Untouched() bool { return !v.started || v.untouched }
