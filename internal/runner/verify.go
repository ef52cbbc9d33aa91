package runner

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/run"
)

// Verify initialises the directory and returns its current inputs, or a
// [run.RefusedError] if they differ from the plan's. Files are compared first, because
// a different tool or lock file must not be run at all (docs/concepts/warrant.md#apply-steps).
func (s *Stack) Verify(ctx context.Context, planned api.Binding, planDigest string, from api.Provenance) (api.Binding, error) {
	query := planned
	query.Plan = planDigest
	query.Document = ""
	query.Provenance = from

	if err := s.runHooksFirst(ctx, planned, query); err != nil {
		return api.Binding{}, err
	}
	now, err := s.Binder.HashInputs(query)
	if err != nil {
		return now, err
	}
	early := gate.CompareWithoutTool(planned, now)
	if gate.Unsafe(early) {
		return now, run.Refuse(early)
	}
	if err = s.prepareFor(ctx, planned); err == nil {
		// The address is verified before the state is read, because a read at another address may create a state.
		err = s.Binder.VerifyAddress(planned)
	}
	if refused, ok := errors.AsType[*run.RefusedError](err); ok {
		return now, run.Refuse(append(early, refused.Refusals...))
	}
	if err == nil {
		var observed api.Binding
		if observed, err = s.Observe(ctx, query); err == nil {
			refusals := gate.Compare(planned, observed)
			// If there are apply hooks, the providers' clusters and projects are compared only after the hooks, because
			// a hook may still log in to them.
			if !s.hasApplyHooks() {
				refusals = append(refusals, gate.CompareTargets(planned.Targets, observed.Targets)...)
			}
			return observed, s.explainRefusal(run.Refuse(refusals), planned, observed, s.UnitDetails.AtCommand())
		}
	}
	// If init failed and an input has changed since the plan, the change is reported, because it is the more useful
	// explanation.
	early = append(early, gate.CompareConfiguration(planned, now)...)
	if len(early) > 0 && ctx.Err() == nil {
		return now, run.Refuse(early)
	}
	return now, s.Variables.ExplainEncrypted(err)
}

// hasApplyHooks reports whether a hook may run between the verification of a plan and its apply.
func (s *Stack) hasApplyHooks() bool {
	return s.Hooks.Has("pre-apply") || s.UnitDetails.HasHooks()
}

// VerifyFiles is the part of [Stack.Verify] that needs no variables and runs no hook.
func (s *Stack) VerifyFiles(ctx context.Context, planned api.Binding) (err error) {
	if err := run.Refuse(gate.CheckSaved(planned)); err != nil {
		return err
	}
	if err := s.ResolvePlannedTool(ctx, planned.Tool); err != nil {
		return err
	}
	if s.IsUnit() {
		return s.verifyUnitFiles(ctx, planned)
	}
	now := planned
	if now.Settings, err = s.Binder.SettingsDigest(planned.Salt); err != nil {
		return err
	}
	digest, files, err := s.Binder.HashConfiguration(planned)
	if err != nil {
		return err
	}
	if hasEditedFile(planned.Files, files) {
		now.Configuration = digest
		now.Files = files
	}
	refusal := run.Refuse(append(gate.CompareWithoutTool(planned, now), gate.CompareConfiguration(planned, now)...))
	return s.explainRefusal(refusal, planned, now, false)
}

// hasEditedFile reports whether two lists of file digests differ. It ignores a child
// module's file that only one list has, because init may not have recorded the modules yet.
func hasEditedFile(was, now map[string]string) bool {
	if was == nil || now == nil { // the configuration has too many files to list
		return false
	}
	return slices.ContainsFunc(slices.AppendSeq(slices.Collect(maps.Keys(was)), maps.Keys(now)), func(name string) bool {
		inBoth := was[name] != "" && now[name] != ""
		return was[name] != now[name] && (inBoth || path.Dir(name) == ".")
	})
}

// Recheck compares the current inputs with the planned inputs again, without running the
// tool. The tool's version and the state are taken from observed.
func (s *Stack) Recheck(planned, observed api.Binding) error {
	now, err := s.Binder.HashInputs(planned)
	if err != nil {
		return err
	}
	now.Tool.Version = observed.Tool.Version
	now.State = observed.State
	now.StateDigest = observed.StateDigest
	return run.Refuse(gate.Compare(planned, now))
}

// VerifyPreviewAddress refuses a preview whose apply would reach another backend, cluster or project than its plan did,
// as far as that is certain before the upstreams are applied. It ignores any other failure, which the apply reports.
func (s *Stack) VerifyPreviewAddress(ctx context.Context, planned api.Binding, stored rootmodule.Values) error {
	needsUpstream := s.IsUnit() || len(s.Work.Settings.Inputs) > 0
	if needsUpstream || s.RestoreVariables(planned, stored) != nil {
		return nil
	}
	now, err := s.Binder.HashInputs(planned)
	if err != nil || gate.Unsafe(gate.CompareWithoutTool(planned, now)) {
		return nil
	}

	if err = s.prepareFor(ctx, planned); err == nil {
		err = s.Binder.VerifyAddress(planned)
	}
	if err == nil && !s.hasApplyHooks() {
		err = s.Binder.VerifyTargets(planned)
	}
	if _, refused := errors.AsType[*run.RefusedError](err); refused {
		return err
	}
	return nil
}
