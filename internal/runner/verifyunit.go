package runner

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unit"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ResumeUnit starts Terragrunt for a saved plan, if the unit's files have not changed since the plan. If apply is
// true, the outputs of the dependencies must be unchanged too. If it is false, Terragrunt is started for a new plan.
func (s *Stack) ResumeUnit(ctx context.Context, planned api.Binding, apply bool) (err error) {
	if !s.IsUnit() {
		return nil
	}
	if err := s.verifyUnitFiles(ctx, planned); err != nil {
		return err
	}
	if err := s.Wrapper.Start(ctx, unit.Command(planned.Flags, apply)); err != nil || !apply {
		return err
	}
	return s.Unit.CompareOutputs(planned)
}

func (s *Stack) verifyUnitFiles(ctx context.Context, planned api.Binding) (err error) {
	if err := s.Unit.FindTerragrunt(ctx); err != nil {
		return err
	}
	now := planned
	if now.Unit, err = s.Unit.Hash(planned); err != nil {
		return err
	}
	if now.Tool.Digest, err = s.Work.Tool().Digest(); err != nil {
		return err
	}
	if now.Settings, err = s.Binder.SettingsDigest(planned.Salt); err != nil {
		return err
	}
	now.Unit = cmp.Or(now.Unit, &api.BoundUnit{})
	now.Tool.Name = s.Work.Tool().Name
	return run.Refuse(gate.CompareWithoutTool(planned, now))
}

// runHooksFirst runs a Terragrunt unit's before hooks ahead of the plan's verification, if
// the inputs differ only in files or a workspace that those hooks may restore.
func (s *Stack) runHooksFirst(ctx context.Context, planned, query api.Binding) error {
	if !s.UnitDetails.HasHooks() {
		return nil
	}
	now, err := s.Binder.HashInputs(query)
	if err != nil || gate.Unsafe(slices.DeleteFunc(gate.CompareWithoutTool(planned, now), func(r problem.Notice) bool { return r.What == "workspace" })) {
		return err
	}
	if s.prepareFor(ctx, planned) != nil { // the verification reports this error
		return nil
	}
	if now, err = s.Binder.HashInputs(query); err != nil || !s.Unit.HooksMayRestore(planned, append(gate.CompareWithoutTool(planned, now), gate.CompareConfiguration(planned, now)...)) {
		return err
	}
	return s.Wrapper.Continue()
}

// BindRemoteUnit returns the digests of a Terragrunt unit that a remote apply compares with
// those of its plan. The server has already tied the plan to the committed files.
func (s *Stack) BindRemoteUnit(salt string) (b api.Binding, err error) {
	if b, err = s.Unit.BindValues(salt); err != nil {
		return b, err
	}
	b.Configuration, b.Files, err = s.Binder.HashConfiguration(b)
	return b, err
}

// VerifyRemoteUnit refuses a unit whose digests differ from those that [Stack.BindRemoteUnit] returned for the plan.
// The configuration is compared only after the before hooks have run, because they may write some of its files.
func (s *Stack) VerifyRemoteUnit(planned api.Binding) error {
	now, err := s.BindRemoteUnit(planned.Salt)
	if err != nil {
		return err
	}
	for name, v := range planned.Values { // extra_arguments may set a variable for the plan alone
		now.Values[name] = cmp.Or(now.Values[name], v)
	}
	refusals := append(gate.CompareOutputs(planned.Outputs, now.Outputs), gate.CompareInputs(planned, now)...)
	if s.UnitDetails.AtCommand() || !s.UnitDetails.HasHooks() {
		refusals = append(refusals, gate.CompareConfiguration(planned, now)...)
	}
	if s.UnitDetails.AtCommand() {
		if now.Inputs, err = s.Binder.HashFiles(planned); err != nil {
			return err
		}
		refusals = append(refusals, gate.CompareFiles(planned, now)...)
	}
	return s.explainRefusal(run.Refuse(refusals), planned, now, s.UnitDetails.AtCommand() && s.hasApplyHooks())
}
