package masking

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// RedactWithoutPlan masks the report of a plan that has failed, because a provider's error can quote
// any sensitive value. show returns the JSON of the plan file, if the tool has left that file.
func (s *Secrets) RedactWithoutPlan(ctx context.Context, file string, show func(context.Context) ([]byte, error)) {
	r := s.work.Session().Recorder()
	if r == nil || len(r.Report.Diagnostics)+len(r.Report.Sections) == 0 {
		return
	}
	s.redactPartialPlan(ctx, file, show)
	s.LookUp(ctx, nil) // for a plan that has left no file
	secrets := s.SensitiveVariables()
	if ctx.Err() == nil {
		secrets = secrets.With(s.OfState(ctx))
	}
	s.found = s.found.With(secrets)
	s.maskMarked()
	s.RedactReport()
	if secrets.Incomplete {
		r.Report = r.Report.WithoutValues()
	}
}

// redactPartialPlan collects the secrets in the partial plan file that a failed plan has left.
// It also withholds the diagnostics about sensitive arguments, whose values that file may lack.
func (s *Secrets) redactPartialPlan(ctx context.Context, file string, show func(context.Context) ([]byte, error)) {
	r := s.work.Session().Recorder()
	if len(r.Report.Errors()) == 0 {
		return
	}
	unread := disk.Exists(file) // a plan that fails before it reads any resource writes no plan file
	if unread {
		document, _ := show(ctx)
		reads, _ := plan.StateReads(document) // ReadSecrets fails for such a document too
		s.LookUp(ctx, reads)
		if secrets, err := plan.ReadSecrets(document, s.Declarations); err == nil {
			s.found = s.found.With(secrets)
			unread = false
		}
	}
	tracer := rootmodule.NewSecretTracer(s.work.ToolDir(), s.work.Session().DataDir(), s.work.Tool().Name, unread)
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
		// An error without an address or position is hidden too, because some providers repeat their error in that
		// form.
		if aboutSecret(d) || (d.Severity == api.SeverityError && d.Address+d.File+d.Snippet == "") {
			r.Report.Diagnostics[i] = diagnostic.WithoutMessage(d)
		}
	}
}
