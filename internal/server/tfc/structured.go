package tfc

import (
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// This file decides which clients get structured run output (docs/reference/protocol.md#logs).

func (r *request) usesCloudBlock() bool { return r.Header.Get("X-Terraform-Integration") == "cloud" }

// structuredOutput reports whether the client reads structured run output and the stack enables it.
func (r *request) structuredOutput(s postgres.Stack) bool {
	settings, err := settingsOf(s)
	return err == nil && settings.StructuredRunOutputEnabled && r.usesCloudBlock() && run.SameOrNewerMinor(r.Header.Get("Terraform-Version"), "1.4")
}

// planRenderer returns the client's version if it should render the plan of a new run.
// A run that applies automatically could fail before the client reads its status, and
// clients render nothing for a failed run.
func (r *request) planRenderer(stack string, q run.Request) (version string, err error) {
	if !r.usesCloudBlock() || q.RefreshOnly {
		return "", nil
	}
	err = r.view(func(v *postgres.View) error {
		s, err := v.Stack(r.Context(), r.who, stack)
		if err != nil {
			return err
		}
		settings, err := s.RunSettings()
		if given := r.Header.Get("Terraform-Version"); r.structuredOutput(s) && !settings.AutoApplies(q) && len(given) <= 64 {
			version = given
		}
		return err
	})
	return version, err
}

// logFormat returns the format in which the client should read the log of a phase.
func (r *request) logFormat(x *postgres.Run, phase run.Phase) logFormat {
	switch {
	case r.usesCloudBlock() && phase == run.PhasePlan && x.Request.Renderer != "":
		return formatRendered
	case r.structuredOutput(x.Stack):
		return formatJSON
	case r.cliName() == "tofu" && !r.usesCloudBlock(): // Terraform's remote backend removes colours itself
		return formatTags
	}
	return formatText
}

// clientRendersPlan reports whether the client displays the plan from json-output-redacted, instead of reading it
// in the log. The result is final once the plan's log is complete.
func clientRendersPlan(x *postgres.Run) bool {
	if !x.Request.RendersPlan(x.Tool) || x.Files[run.FileSchemas] == "" || !x.May(identity.StateRead) ||
		firstEntered(x, run.StageNeedsOverride, run.StageNeedsApproval, run.StageFinished).IsZero() {
		return false
	}
	// The client renders only plans that change resources and invoke no actions. A plan without such changes has no
	// "Plan:" line to mark the end of its text, and the redacted plan JSON omits actions.
	s := x.Warrant.Summary
	return s.Create+s.Update+s.Destroy+s.Import > 0 && s.Invoke == 0
}
