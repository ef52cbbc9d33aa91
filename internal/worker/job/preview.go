package job

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

const previewDir = "assize-preview"

// mayPreview reports whether the plan can use upstream outputs that are only planned.
func (w *workspace) mayPreview() bool { return w.Repository != nil && w.Request.PlanOnly }

// pendingOutputs returns the planned but unapplied outputs of upstream stacks that this plan should use, or nil.
func (ph *planPhase) pendingOutputs() (pending preview.Pending, err error) {
	if slices.Contains([]string{"", "null", "{}"}, string(ph.Inputs.Upstream)) {
		return nil, nil
	}
	decoder := json.NewDecoder(bytes.NewReader(ph.Inputs.Upstream))
	decoder.UseNumber()
	if decoder.Decode(&pending) != nil || !ph.mayPreview() {
		return nil, errors.New("invalid upstream outputs: only a plan-only run of a repository stack can preview them")
	}
	return pending, nil
}

// stateReads returns the states that the configuration reads.
func (ph *planPhase) stateReads() (scan.Reading, error) {
	if ph.stack.IsUnit() {
		_, reading, err := ph.stack.Unit.Reads()
		return reading, err
	}
	return scan.Reads(ph.tree.FS(), ph.stack.Env.ScanSettings(ph.dir), ph.Tool.Name)
}

// enterPreview makes the plan run in a mirror of the configuration, in which the stack reads the planned outputs of its
// upstream stacks instead of their current outputs (docs/concepts/preview.md).
func (ph *planPhase) enterPreview(stage *runner.Stage, pending preview.Pending) error {
	session := ph.stack.Session()
	reading, err := ph.stateReads()
	if err != nil {
		return err
	}
	dir, warnings, err := preview.Mirror(preview.Mirroring{Root: ph.tree.Name(), Into: filepath.Join(ph.work, previewDir), Path: ph.dir,
		Tool: ph.Tool.Name, DataDir: session.DataDir(), Reading: reading, Upstreams: pending.Upstreams(), Inputs: ph.stack.Passed.Unknown()})
	if err != nil {
		return err
	}
	ph.printWarnings(warnings...)
	session, provider, err := preview.Attach(session)
	if err != nil {
		return err
	}

	var diagnostics fileBuffer
	stage.Session = session.WithDir(dir).WithErr(&diagnostics)
	stage.Preview = true
	stage.Close = func(result error) error {
		defer provider.Close()
		return ph.explainPlanFailure(ph.concludePreview(result, diagnostics, reading, pending))
	}
	return nil
}

// concludePreview handles the result of a plan against planned upstream outputs. If the plan failed because such an output
// is still unknown, it marks the stack as deferred. Otherwise it logs the tool's diagnostics.
func (ph *planPhase) concludePreview(err error, diagnostics []byte, reading scan.Reading, pending preview.Pending) error {
	if !ph.stack.IsUnit() && len(ph.settings.Inputs) == 0 {
		pending = pending.ReadBy(reading)
	}
	if err != nil && pending.Defers(tofu.Errors(string(diagnostics))) {
		// Defer the stack until its upstream outputs are known. The tool's diagnostics are not logged, because their
		// advice does not apply to this case.
		ph.result.Deferred = true
		failures := ph.stack.Report().Errors()
		warnings := diagnostic.Report{Diagnostics: pending.DeferralWarnings(failures)}
		ph.result.Report = ph.result.Report.Merge(warnings.Redact(ph.secrets.Text))
		return errors.New(pending.DeferralReason(failures))
	}
	_, _ = ph.log.Write(diagnostics)
	if err != nil {
		ph.reportOutputUse(ph.stack.ClassifyOutputUse(reading, pending))
	}
	return pending.Annotate(err, string(diagnostics))
}

// reportOutputUse is called after a plan against the planned outputs of upstream stacks has failed. It adds a warning
// for reviewers and the server if the stack reads only new or unchanged outputs, because then no changed output can
// have caused the failure.
func (ph *planPhase) reportOutputUse(use runner.OutputUse) {
	const summary = "The stack uses no existing output that changes"
	switch use {
	case runner.UsesUnchanged:
		ph.reportCodedWarning(diagnostic.OutputsUnchanged, summary, "The upstream outputs that the stack uses stay the same.")
	case runner.UsesNew:
		ph.reportCodedWarning(diagnostic.OutputsNew, summary, "The upstream outputs that the stack uses are new or stay the same.")
	}
}

// showPlan returns the plan's JSON. It caches the result, so that the tool runs once however many steps read the plan.
func (ph *planPhase) showPlan(ctx context.Context) ([]byte, error) {
	if ph.planJSON != nil {
		return ph.planJSON, nil
	}
	document, err := ph.runShow(ctx, ph.stack.Session())
	if err != nil {
		return nil, err
	}
	ph.planJSON = document
	return ph.planJSON, nil
}

// decodePlan returns the plan that [planPhase.showPlan] renders.
func (ph *planPhase) decodePlan(ctx context.Context) (*plan.Plan, error) {
	document, err := ph.showPlan(ctx)
	if err != nil {
		return nil, err
	}
	return plan.Decode(document)
}

// runShow converts the plan file to JSON. It marks the values that come from sensitive outputs of a Terragrunt unit's
// dependencies. If the plan used planned upstream outputs, it ran in a mirror of the configuration, and runShow removes
// the traces of that directory.
func (w *workspace) runShow(ctx context.Context, session tofu.Session) (document []byte, err error) {
	if w.mayPreview() {
		document, err = preview.Show(ctx, session, w.planFile(), filepath.Join(w.work, previewDir), w.tree.Name())
	} else {
		document, err = session.Show(ctx, w.planFile())
	}
	if err != nil {
		return nil, err
	}
	return w.sensitive.Mark(document), nil
}
