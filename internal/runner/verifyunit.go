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

// ResumeUnit starts Terragrunt for a saved plan, if its files are still those of the plan. With
// apply, the dependency outputs must be too; otherwise a replan can follow.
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

// runHooksFirst runs the before hooks ahead of the verification, if they may restore the plan's inputs.
func (s *Stack) runHooksFirst(ctx context.Context, planned, query api.Binding) error {
	if !s.UnitDetails.HasHooks() {
		return nil
	}
	now, err := s.Binder.HashInputs(query)
	if err != nil || gate.Unsafe(slices.DeleteFunc(gate.CompareWithoutTool(planned, now), func(r problem.Notice) bool { return r.What == "workspace" })) {
		return err
	}
	if s.prepareFor(ctx, planned) != nil { // the verification reports it
		return nil
	}
	if now, err = s.Binder.HashInputs(query); err != nil || !s.Unit.HooksMayRestore(planned, append(gate.CompareWithoutTool(planned, now), gate.CompareConfiguration(planned, now)...)) {
		return err
	}
	return s.Wrapper.Continue()
}

// BindRemoteUnit returns the digests that the apply of a remote unit compares. The server has bound the committed files.
func (s *Stack) BindRemoteUnit(salt string) (b api.Binding, err error) {
	if b, err = s.Unit.BindValues(salt); err != nil {
		return b, err
	}
	b.Configuration, b.Files, err = s.Binder.HashConfiguration(b)
	return b, err
}

// VerifyRemoteUnit compares a unit with [Stack.BindRemoteUnit]. The configuration counts once the
// before hooks have run, because they may write some of it.
func (s *Stack) VerifyRemoteUnit(planned api.Binding) error {
	now, err := s.BindRemoteUnit(planned.Salt)
	if err != nil {
		return err
	}
	for name, v := range planned.Values { // extra_arguments may set one for the plan alone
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
