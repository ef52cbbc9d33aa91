package unit

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// This file runs the hooks that follow the tool, and reports the failures of Terragrunt.

// explainTerragrunt records the end of a failed Terragrunt's output as a diagnostic.
func (u *Unit) explainTerragrunt(err error) error {
	failure, ok := errors.AsType[*unitrun.Failure](err)
	if r := u.work.Session().Recorder(); ok && r != nil && !errors.Is(err, tofu.ErrInterrupted) {
		r.Report.Diagnostics = append(r.Report.Diagnostics, u.diagnoseFailure(failure))
	}
	return err
}

// diagnoseFailure returns a failure of Terragrunt as a redacted error.
func (u *Unit) diagnoseFailure(failure *unitrun.Failure) api.Diagnostic {
	summary := "The " + describeFailure(failure)
	output := u.work.Session().Secrets().Text(failure.Output)
	if r := u.work.Session().Recorder(); r != nil {
		output = r.Secrets().Text(output)
	}
	code := ""
	if len(failure.Hooks) == 0 {
		code = diagnostic.UnitFailed
		output = unitrun.DropConsequences(strings.ReplaceAll(output, u.work.Root+"/", ""))
		summary = strings.TrimSuffix("Terragrunt failed: "+unitrun.FindCause(output), ": ")
		output = unitrun.TrimCause(output)
	}
	return api.Diagnostic{Code: code, Severity: api.SeverityError, Step: diagnostic.StepInit, Summary: summary, Detail: output}
}

// describeFailure returns a phrase such as "Terragrunt hook lint failed". The caller adds the article.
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

// FinishPlan runs the after hooks of a successful plan. A hook may be a check, so its failure fails the plan.
func (u *Unit) FinishPlan(planFile string) error {
	if u.run == nil {
		return nil
	}
	defer u.Stop()
	if file := u.planCopy; file != "" {
		data, err := disk.ReadRegular(planFile)
		if err == nil {
			err = disk.WriteFile(u.work.ResolvePath(file), data)
		}
		if err != nil {
			return err
		}
	}
	return u.explainTerragrunt(u.run.Finish())
}

// Finish reports the tool's result to Terragrunt, which then runs its after and error hooks. A hook that fails
// after the tool has succeeded does not undo the success, so [Unit.LateHookError] reports that failure separately.
func (u *Unit) Finish(ctx context.Context, result error) {
	if u.run == nil {
		return
	}
	defer u.Stop()
	switch {
	case ctx.Err() != nil:
	case result != nil:
		if u.scanned.HandlesErrors() {
			fmt.Fprintln(u.work.Session().Err(), "Warning: the unit's errors block neither retries nor ignores a failed apply or import under Assize; plan and apply again")
		}
		u.run.Fail(u.printed.take(result))
	default:
		u.lateFailure, _ = errors.AsType[*unitrun.Failure](u.run.Finish())
	}
}

// LateHookError records and returns the failure of a hook that ran after the tool had
// succeeded, or returns nil. prefix starts the message, and names the step that succeeded.
func (u *Unit) LateHookError(prefix, hint string) error {
	if u.lateFailure == nil {
		return nil
	}
	failure := u.lateFailure
	u.lateFailure = nil
	if r := u.work.Session().Recorder(); r != nil {
		output, _, _ := strings.Cut("\n"+failure.Output, "\nterragrunt: Hook ") // after this line, Terragrunt repeats the hook's output
		r.Report.Diagnostics = append(r.Report.Diagnostics, api.Diagnostic{Severity: api.SeverityError, Step: "post-apply",
			Summary: "The " + describeFailure(failure), Detail: r.Secrets().Text(u.work.Session().Secrets().Text(strings.TrimSpace(output)))})
		u.secrets.RedactReport()
	}
	return &problem.Error{Code: api.Unavailable, Message: prefix + "the " + describeFailure(failure), Hint: hint, Cause: failure.Err}
}
