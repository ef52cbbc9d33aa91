package tfc

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

type runDoc struct {
	ID            string            `jsonapi:"primary,runs"`
	Status        string            `jsonapi:"attr,status"`
	Timestamps    map[string]string `jsonapi:"attr,status-timestamps"`
	CreatedAt     time.Time         `jsonapi:"attr,created-at,iso8601"`
	CanceledAt    time.Time         `jsonapi:"attr,canceled-at,iso8601"`
	ForceCancelAt time.Time         `jsonapi:"attr,force-cancel-available-at,iso8601"`
	HasChanges    bool              `jsonapi:"attr,has-changes"`
	Source        string            `jsonapi:"attr,source"`
	TriggerReason string            `jsonapi:"attr,trigger-reason"`
	Position      int               `jsonapi:"attr,position-in-queue,omitempty"`
	Actions       runActions        `jsonapi:"attr,actions"`
	Permissions   runPermissions    `jsonapi:"attr,permissions"`
	Options       runOptions        `jsonapi:"attr,*"`
	Plan          *planDoc          `jsonapi:"relation,plan"`
	Apply         *applyDoc         `jsonapi:"relation,apply"`
	Configuration *configurationDoc `jsonapi:"relation,configuration-version"`
	Workspace     *workspaceDoc     `jsonapi:"relation,workspace"`
	CreatedBy     *lockingUser      `jsonapi:"relation,created-by"`
	ConfirmedBy   *lockingUser      `jsonapi:"relation,confirmed-by,omitempty"`
	PolicyChecks  []*policyCheckRef `jsonapi:"relation,policy-checks"`
	Events        []*runEventDoc    `jsonapi:"relation,run-events"`
	Comments      []*commentDoc     `jsonapi:"relation,comments"`
}

type runActions struct {
	Cancelable      bool `json:"is-cancelable"`
	Confirmable     bool `json:"is-confirmable"`
	Discardable     bool `json:"is-discardable"`
	ForceCancelable bool `json:"is-force-cancelable"`
}

type runPermissions struct {
	Apply        bool `json:"can-apply"`
	Cancel       bool `json:"can-cancel"`
	Comment      bool `json:"can-comment"`
	Discard      bool `json:"can-discard"`
	ForceCancel  bool `json:"can-force-cancel"`
	ForceExecute bool `json:"can-force-execute"`
	Override     bool `json:"can-override-policy-check"`
}

var runSources = map[run.Source]struct{ name, reason string }{
	run.FromUI:      {"tfe-ui", "manual"},
	run.FromAPI:     {"tfe-api", "manual"},
	run.FromCLI:     {"terraform", "manual"},
	run.FromUpload:  {"tfe-configuration-version", "manual"},
	run.FromTrigger: {"tfe-run-trigger", "run_trigger"},
	run.FromRollout: {"tfe-configuration-version", "matched"},
	run.FromPush:    {"tfe-configuration-version", "matched"},
	run.FromDrift:   {"tfe-assessment", "scheduled"},
}

// cancelGrace is how long clients are advised to wait before they force a cancellation.
const cancelGrace = time.Minute

// newRunDoc returns a run's document with only the IDs of its workspace and configuration.
func (r *request) newRunDoc(x *postgres.Run) *runDoc {
	q, mayStop := x.Request, x.May(control.StopPermission(r.who, x))
	d := &runDoc{ID: publicID("run", x.ID), Status: r.clientStatus(x), Timestamps: runTimestamps(x), CreatedAt: x.Time("created"),
		HasChanges: clientSeesChanges(x), Source: runSources[q.Source].name, TriggerReason: runSources[q.Source].reason,
		Actions: runActions{
			Cancelable:      !x.Stage.Final() && x.Stage != run.StageUncertain && !x.CancelRequested(),
			Confirmable:     x.Stage == run.StageNeedsApproval,
			Discardable:     x.Stage.Reviewable() || x.Stage == run.StageQueued,
			ForceCancelable: x.Stopping(),
		},
		Permissions: runPermissions{Apply: x.May(identity.RunApply), Cancel: mayStop, Discard: mayStop, Comment: x.May(identity.RunPlan),
			ForceCancel: x.May(identity.StateForceUnlock), ForceExecute: x.May(identity.StackAdmin), Override: x.May(identity.PolicyOverrideSoft)},
		Options: runOptions{Message: cmp.Or(q.Message, "Triggered via "+strings.ToUpper(string(q.Source))),
			Destroy: q.Destroy, Refresh: !q.SkipRefresh, RefreshOnly: q.RefreshOnly, PlanOnly: q.PlanOnly,
			SavePlan: q.SavePlan, AllowEmptyApply: q.AllowEmptyApply, GenerateConfig: q.GenerateConfig, AutoApply: &x.AutoApply,
			Targets: q.Targets, Replace: q.Replace, ToolVersion: x.Tool.Version},
		Plan: newPlanDoc(x), Apply: newApplyDoc(x), Configuration: &configurationDoc{ID: q.Configuration}, Workspace: &workspaceDoc{ID: x.Stack.ID},
		CreatedBy: newActorDoc(x.Creator), PolicyChecks: policyCheckRefs(&x.Remote), Events: newRunEventDocs(x)}
	d.Comments = commentsOf(d.Events)
	if x.CancelRequested() {
		d.CanceledAt = x.Time("cancel_requested")
		d.ForceCancelAt = d.CanceledAt.Add(cancelGrace)
	}
	if n := len(x.Approvals); n > 0 && wasConfirmed(x) {
		d.ConfirmedBy = newActorDoc(x.Approvals[n-1].By)
	}
	return d
}

// clientSeesChanges returns a run's has-changes attribute. If it is false, the CLIs stop following an apply after its
// plan. For a saved plan, the attribute decides -detailed-exitcode instead, and the apply ignores it.
func clientSeesChanges(x *postgres.Run) bool {
	return x.HasChanges || x.UpdatesState && !x.Request.SavePlan
}

// includesRelation reports whether the client asked for a relation, or for one of its relations.
func (r *request) includesRelation(relation string) bool {
	return slices.ContainsFunc(r.includedRelations(), func(path string) bool { return strings.HasPrefix(path+".", relation+".") })
}

// runDoc returns a run's document with the relations that the client asked for.
func (r *request) runDoc(x *postgres.Run) (d *runDoc, err error) {
	d = r.newRunDoc(x)
	for phase, a := range map[run.Phase]*phaseAttributes{run.PhasePlan: &d.Plan.Attributes, run.PhaseApply: &d.Apply.Attributes} {
		if err == nil && r.includesRelation(string(phase)) {
			a.LogURL, err = r.logURL(x, phase)
		}
	}
	if err == nil && r.includesRelation("workspace") {
		err = r.view(func(v *postgres.View) error {
			s, err := v.Stack(r.Context(), r.who, x.Stack.ID)
			if err == nil {
				d.Workspace, err = r.workspaceDoc(v, s)
			}
			return err
		})
	}
	if err == nil && r.includesRelation("workspace") && r.cliName() != "" {
		// If structured run output is enabled, tofu and terraform render the plan themselves, so the log must then omit
		// it.
		d.Workspace.Settings.StructuredRunOutputEnabled = r.usesCloudBlock() && clientRendersPlan(x)
	}
	if err == nil && r.includesRelation("configuration_version") {
		d.Workspace.Configuration = nil // the encoder could include this reference instead of the document
		err = r.view(func(v *postgres.View) error { return r.includeConfiguration(v, d) })
	}
	return d, err
}

func (r *request) includeConfiguration(v *postgres.View, d *runDoc) error {
	c, err := v.Configuration(r.Context(), r.who, d.Configuration.ID)
	if err == nil {
		d.Configuration = newConfigurationDoc(c)
	}
	return err
}

// runDocWithVariables also reads the run's variables, except for the CLIs, which poll and never use them.
func (r *request) runDocWithVariables(x *postgres.Run) (*runDoc, error) {
	d, err := r.runDoc(x)
	if err != nil || r.cliName() != "" {
		return d, err
	}
	variables, err := r.control.RunVariables(r.Context(), r.who, x)
	for _, v := range variables {
		d.Options.Variables = append(d.Options.Variables, runVariable{v.Key, v.Value})
	}
	return d, err
}
