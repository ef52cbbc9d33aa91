package runner

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/unitrun"
)

// This file runs the hooks that follow the tool, and reports the failures of Terragrunt.

// explainTerragrunt records the end of a failed Terragrunt's output as a diagnostic.
func (s *Stack) explainTerragrunt(err error) error {
	failure, ok := errors.AsType[*unitrun.Failure](err)
	if r := s.Session.Recorder; ok && r != nil && !errors.Is(err, tofu.ErrInterrupted) {
		r.Report.Diagnostics = append(r.Report.Diagnostics, s.diagnoseFailure(failure))
	}
	return err
}

// diagnoseFailure returns a failure of Terragrunt as a redacted error.
func (s *Stack) diagnoseFailure(failure *unitrun.Failure) api.Diagnostic {
	summary := "The " + describeFailure(failure)
	output := s.Session.Secrets.Text(failure.Output)
	if r := s.Session.Recorder; r != nil {
		output = r.Secrets().Text(output)
	}
	code := ""
	if len(failure.Hooks) == 0 {
		code = diagnostic.UnitFailed
		output = unitrun.DropConsequences(strings.ReplaceAll(output, s.root+"/", ""))
		summary = strings.TrimSuffix("Terragrunt failed: "+unitrun.FindCause(output), ": ")
		output = unitrun.TrimCause(output)
	}
	return api.Diagnostic{Code: code, Severity: api.SeverityError, Step: diagnostic.StepInit, Summary: summary, Detail: output}
}

// describeFailure names the hooks that have failed, without an article.
func describeFailure(failure *unitrun.Failure) string {
	switch names := strings.Join(failure.Hooks, ", "); len(failure.Hooks) {
	case 0:
		return "Terragrunt command failed"
	case 1:
		return "Terragrunt hook " + names + " failed"
	default:
		return "Terragrunt hooks " + names + " failed"
	}
}

// FinishPlan runs the after hooks of a successful plan. If one fails, so does the plan: it may be a check.
func (s *Stack) FinishPlan(planFile string) error {
	if s.unit == nil || s.unit.run == nil {
		return nil
	}
	defer s.StopUnit()
	if file := s.unit.planCopy; file != "" {
		data, err := disk.ReadRegular(planFile)
		if err == nil {
			err = disk.WriteFile(s.resolvePath(file), data)
		}
		if err != nil {
			return err
		}
	}
	return s.explainTerragrunt(s.unit.run.Finish())
}

// FinishUnit reports the tool's result to Terragrunt, which runs its after and error hooks. A hook
// that fails after a success does not undo that, so [Stack.PostApply] reports it.
func (s *Stack) FinishUnit(ctx context.Context, result error) {
	u := s.unit
	if u == nil || u.run == nil {
		return
	}
	defer s.StopUnit()
	switch {
	case ctx.Err() != nil:
	case result != nil:
		if u.scanned.HandlesErrors() {
			fmt.Fprintln(s.Session.Err, "Warning: the unit's errors block neither retries nor ignores a failed apply or import under Assize; plan and apply again")
		}
		u.run.Fail(u.printed.take(result))
	default:
		u.lateFailure, _ = errors.AsType[*unitrun.Failure](u.run.Finish())
	}
}

// lateHookError records and returns the failure of a hook that followed the tool's success, or returns
// nil. prefix names the step that succeeded.
func (s *Stack) lateHookError(prefix, hint string) error {
	if s.unit == nil || s.unit.lateFailure == nil {
		return nil
	}
	failure := s.unit.lateFailure
	s.unit.lateFailure = nil
	if r := s.Session.Recorder; r != nil {
		output, _, _ := strings.Cut("\n"+failure.Output, "\nterragrunt: Hook ") // Terragrunt repeats it there
		r.Report.Diagnostics = append(r.Report.Diagnostics, api.Diagnostic{Severity: api.SeverityError, Step: "post-apply",
			Summary: "The " + describeFailure(failure), Detail: r.Secrets().Text(s.Session.Secrets.Text(strings.TrimSpace(output)))})
		s.redactReport()
	}
	return &problem.Error{Code: api.Unavailable, Message: prefix + "the " + describeFailure(failure), Hint: hint, Cause: failure.Err}
}
