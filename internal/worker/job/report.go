package job

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// locateFile converts a path in the tool's output to a path from the root of the configuration.
func (w *workspace) locateFile(file string) string {
	if w.stack.IsUnit() {
		return w.stack.Locate(file)
	}
	return diagnostic.Relative(w.tree.Name(), filepath.Join(w.tree.Name(), w.dir))(file)
}

// recordApply adds the result of an apply to the report. After an uncertain apply, the
// stored state may be outdated, so it is not read.
func (ph *applyPhase) recordApply(ctx context.Context, saved *runner.Saved, document []byte, applyErr error) {
	// Decoding should not fail, because the server has already decoded the same plan.
	if p, err := plan.Decode(document); err == nil {
		ph.stack.RecordApply(ctx, saved, p, applyErr, !errors.As(applyErr, new(uncertainError)))
	}
}

// reportWarning adds a warning to the log and to the report, which pull requests show.
func (j *job) reportWarning(summary, detail string) { j.reportCodedWarning("", summary, detail) }

func (j *job) reportCodedWarning(code, summary, detail string) {
	j.printWarnings(summary + ". " + detail)
	warning := api.Diagnostic{Code: code, Severity: "warning", Step: "plan", Summary: summary, Detail: j.secrets.Text(detail)}
	j.result.Report.Diagnostics = append(j.result.Report.Diagnostics, warning)
}

// explainDefaultTool adds a warning that names the tool that ran, if the plan had errors and the repository selects no
// tool. The configuration may be written for Terraform and have run with OpenTofu, or the reverse.
func (ph *planPhase) explainDefaultTool() {
	if ph.Repository != nil && ph.ToolChoice != nil && ph.ToolChoice.Reason == "" && !ph.ToolChoice.Explicit && len(ph.stack.Report().Errors()) > 0 {
		ph.reportWarning("The stack ran with "+selection.Product(ph.Tool.Name)+" "+ph.Tool.Version,
			"Nothing in the repository selects a tool. To use another, set tool and tool_version in assize.yaml.")
	}
}

// noteUploadedPolicies warns of the policies and checks in an uploaded assize.yaml. They apply to the stack in a local
// run, but the server ignores them.
func (ph *planPhase) noteUploadedPolicies() {
	if ph.Repository != nil {
		return
	}
	config, err := ph.uploadedSettings()
	if err != nil { // ignore invalid settings here, because checkUploadedTool reports them
		return
	}
	for _, p := range config.Settings.Policies {
		if p.Binds(ph.dir) {
			ph.printWarnings("the server ignores the policy " + p.Path + " in the uploaded assize.yaml; to enforce it here, use assize policy publish and assize policy attach")
		}
	}
	for _, c := range config.Settings.Checks {
		if c.Binds(ph.dir) {
			ph.printWarnings("the server ignores the check " + c.Name + " in the uploaded assize.yaml; to enforce it here, use assize policy publish and assize policy attach")
		}
	}
}

// addAdvice appends advice to a phase's error, if it is known what the user must change for a new run to succeed.
func (j *job) addAdvice(err error) error {
	if err == nil {
		return nil
	}
	advice := cmp.Or(problem.Advice(err), j.stack.AdviseOnFailure())
	if j.boot.RestrictedNetwork {
		for _, d := range j.stack.Report().Errors() {
			advice = cmp.Or(advice, egress.AdviseOnConnection(diagnostic.Message(d)))
		}
	}
	if advice == "" {
		return err
	}
	return withAdvice(err, "%s", advice)
}
