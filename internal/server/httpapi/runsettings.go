package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) runSettings() []endpoint {
	return []endpoint{
		newEndpoint("Get a stack's run settings and approval rule", identity.StackRead, s.showRunSettings),
		newEndpoint("Change a stack's run settings or approval rule", identity.StackAdmin, s.changeRunSettings),
		newEndpoint("Get the launch controls", identity.SiteAdmin, s.showLaunchControls),
		newEndpoint("Pause or resume runs", identity.SiteAdmin, s.setLaunchControls),
		newEndpoint("List the pauses in force", "", s.listPauses),
		newCreateEndpoint("Add a pause", identity.SiteAdmin, s.createPause),
		newEndpoint("End one pause", identity.SiteAdmin, s.endPause),
		newEndpoint("List the changes since a restored server's backup", identity.SiteAdmin, s.control.RestoreStatus),
	}
}

func (s *server) showRunSettings(ctx context.Context, who identity.Principal, in v1.ShowRunSettings) (v1.RunSettings, error) {
	x, rule, err := s.control.RunSettings(ctx, who, in.Stack)
	if err != nil {
		return v1.RunSettings{}, err
	}
	approvals := v1.ApprovalRule{Required: rule.Required, Teams: rule.Teams, NoSelfApproval: rule.NoSelfApproval, AllowSelfApproval: rule.AllowsAuthors()}
	warning, err := s.control.DescribeUnusedSettings(ctx, who, in.Stack, x)
	return v1.RunSettings{ExecutionMode: &x.ExecutionMode, AgentPool: &x.AgentPool, Tool: &x.Tool, ToolVersion: &x.TerraformVersion, WorkingDirectory: &x.WorkingDirectory,
		AutoApply: &x.AutoApply, AllowDestroy: &x.AllowDestroyPlan, DriftChecks: &x.AssessmentsEnabled,
		SpeculativePlans: &x.SpeculativeEnabled, QueueAllRuns: &x.QueueAllRuns,
		SSHKey: &x.SSHKey, AutoApplyTriggered: &x.AutoApplyRunTrigger, Approvals: &approvals, Warning: warning}, err
}

func (s *server) changeRunSettings(ctx context.Context, who identity.Principal, in v1.ChangeRunSettings) (v1.RunSettings, error) {
	var rule *gate.ApprovalRequirement
	if a := in.Approvals; a != nil {
		rule = new(gate.NewApprovalRequirement(a.Required, a.Teams, a.AllowSelfApproval && !a.NoSelfApproval))
	}
	err := s.control.ChangeRunSettings(ctx, who, in.Stack, rule, func(x *run.Settings) {
		if in.ExecutionMode != nil {
			x.ChooseMode(*in.ExecutionMode)
		}
		assignIfSet(&x.AgentPool, in.AgentPool)
		assignIfSet(&x.Tool, in.Tool)
		assignIfSet(&x.TerraformVersion, in.ToolVersion)
		x.VersionFromInit = x.VersionFromInit && in.ToolVersion == nil
		assignIfSet(&x.WorkingDirectory, in.WorkingDirectory)
		assignIfSet(&x.AutoApply, in.AutoApply)
		assignIfSet(&x.AutoApplyRunTrigger, in.AutoApplyTriggered)
		assignIfSet(&x.SpeculativeEnabled, in.SpeculativePlans)
		assignIfSet(&x.QueueAllRuns, in.QueueAllRuns)
		assignIfSet(&x.SSHKey, in.SSHKey)
		assignIfSet(&x.AllowDestroyPlan, in.AllowDestroy)
		assignIfSet(&x.AssessmentsEnabled, in.DriftChecks)
	})
	if err != nil {
		return v1.RunSettings{}, err
	}
	return s.showRunSettings(ctx, who, v1.ShowRunSettings{Stack: in.Stack})
}

func assignIfSet[T any](to, from *T) {
	if from != nil {
		*to = *from
	}
}

func (s *server) showLaunchControls(ctx context.Context, who identity.Principal, _ v1.ShowLaunchControls) (v1.LaunchControls, error) {
	var l postgres.LaunchControls
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		l, err = v.LaunchControls(ctx, who)
		return err
	})
	return v1.LaunchControls(l), err
}

func (s *server) setLaunchControls(ctx context.Context, who identity.Principal, in v1.SetLaunchControls) (v1.LaunchControls, error) {
	return in.LaunchControls, s.control.Update(ctx, func(u *postgres.Update) error {
		return u.SetLaunchControls(ctx, who, postgres.LaunchControls(in.LaunchControls))
	})
}

func (s *server) listPauses(ctx context.Context, who identity.Principal, _ v1.ListPauses) (v1.Pauses, error) {
	pauses, err := s.control.Pauses(ctx, who)
	return v1.Pauses{Items: pauses}, err
}

func (s *server) createPause(ctx context.Context, who identity.Principal, in v1.CreatePause) (created v1.Pause, err error) {
	err = s.control.Update(ctx, func(u *postgres.Update) (err error) {
		created, err = u.CreatePause(ctx, who, in)
		return err
	})
	return created, err
}

func (s *server) endPause(ctx context.Context, who identity.Principal, in v1.EndPause) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.EndPause(ctx, who, in.Pause) })
}
