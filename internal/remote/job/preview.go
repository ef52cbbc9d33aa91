package job

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/tofu"
)

const previewDir = "assize-preview"

// mayPreview reports whether the plan can use upstream outputs that are only planned.
func (j *job) mayPreview() bool { return j.Repository != nil && j.Request.PlanOnly }

// pendingOutputs returns the planned outputs that the run previews, if any.
func (j *job) pendingOutputs() (pending preview.Pending, err error) {
	if slices.Contains([]string{"", "null", "{}"}, string(j.Inputs.Upstream)) {
		return nil, nil
	}
	decoder := json.NewDecoder(bytes.NewReader(j.Inputs.Upstream))
	decoder.UseNumber()
	if decoder.Decode(&pending) != nil || !j.mayPreview() {
		return nil, errors.New("invalid upstream outputs: only a plan-only run of a repository stack can preview them")
	}
	return pending, nil
}

// stateReads returns the states that the configuration reads.
func (j *job) stateReads() (scan.Reading, error) {
	if j.stack.IsUnit() {
		_, reading, err := j.stack.Unit.Reads()
		return reading, err
	}
	return scan.Reads(j.tree.FS(), j.stack.Env.ScanSettings(j.dir), j.Tool.Name)
}

// enterPreview moves a stage to a mirror with the planned outputs of upstream stacks (docs/concepts/preview.md).
func (j *job) enterPreview(stage *runner.Stage, pending preview.Pending) error {
	session := j.stack.Session()
	reading, err := j.stateReads()
	if err != nil {
		return err
	}
	dir, warnings, err := preview.Mirror(preview.Mirroring{Root: j.tree.Name(), Into: filepath.Join(j.work, previewDir), Path: j.dir,
		Tool: j.Tool.Name, DataDir: session.DataDir(), Reading: reading, Upstreams: pending.Upstreams(), Inputs: j.stack.Passed.Unknown()})
	if err != nil {
		return err
	}
	j.printWarnings(warnings...)
	session, provider, err := preview.Attach(session)
	if err != nil {
		return err
	}

	var diagnostics fileBuffer
	stage.Session = session.WithDir(dir).WithErr(&diagnostics)
	stage.Preview = true
	stage.Close = func(result error) error {
		defer provider.Close()
		return j.explainPlanFailure(j.concludePreview(result, diagnostics, reading, pending))
	}
	return nil
}

// concludePreview defers a stack whose plan has failed on an unknown output. Otherwise it logs the tool's diagnostics.
func (j *job) concludePreview(err error, diagnostics []byte, reading scan.Reading, pending preview.Pending) error {
	if !j.stack.IsUnit() && len(j.settings.Inputs) == 0 {
		pending = pending.ReadBy(reading)
	}
	if err != nil && pending.Defers(tofu.Errors(string(diagnostics))) {
		j.result.Deferred = true // the tool's advice does not apply
		failures := j.stack.Report().Errors()
		warnings := diagnostic.Report{Diagnostics: pending.DeferralWarnings(failures)}
		j.result.Report = j.result.Report.Merge(warnings.Redact(j.secrets.Text))
		return errors.New(pending.DeferralReason(failures))
	}
	_, _ = j.log.Write(diagnostics)
	if err != nil {
		j.reportOutputUse(j.stack.ClassifyOutputUse(reading, pending))
	}
	return pending.Annotate(err, string(diagnostics))
}

// reportOutputUse tells reviewers, and the server, if no altered output can have failed a preview.
func (j *job) reportOutputUse(use runner.OutputUse) {
	const summary = "The stack uses no existing output that changes"
	switch use {
	case runner.UsesUnchanged:
		j.reportCodedWarning(diagnostic.OutputsUnchanged, summary, "The upstream outputs that the stack uses stay the same.")
	case runner.UsesNew:
		j.reportCodedWarning(diagnostic.OutputsNew, summary, "The upstream outputs that the stack uses are new or stay the same.")
	}
}

// showPlan returns the plan's JSON. Several checks read it, and the tool runs once for all.
func (j *job) showPlan(ctx context.Context) ([]byte, error) {
	if j.planJSON != nil {
		return j.planJSON, nil
	}
	document, err := j.runShow(ctx, j.stack.Session())
	if err != nil {
		return nil, err
	}
	j.planJSON = document
	return j.planJSON, nil
}

// decodePlan returns the plan that [job.showPlan] renders.
func (j *job) decodePlan(ctx context.Context) (*plan.Plan, error) {
	document, err := j.showPlan(ctx)
	if err != nil {
		return nil, err
	}
	return plan.Decode(document)
}

// runShow converts the plan file to JSON, with the marks of a unit's secrets and without the traces of a preview.
func (j *job) runShow(ctx context.Context, session tofu.Session) (document []byte, err error) {
	if j.mayPreview() {
		document, err = preview.Show(ctx, session, j.planFile(), filepath.Join(j.work, previewDir), j.tree.Name())
	} else {
		document, err = session.Show(ctx, j.planFile())
	}
	if err != nil {
		return nil, err
	}
	return j.unit.sensitive.Mark(document), nil
}
