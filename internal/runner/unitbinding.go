package runner

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/unitrun"
)

// This file binds a plan to a unit (docs/guides/terragrunt-runs.md#applying). The module, the generated
// files and the inputs are in the working directory and the environment, like those of any stack.

// unitOrigin returns the names of the inputs that a new plan of a unit binds. A hook names its outputs
// as well as its script, so files that Git does not track count only if they are configuration.
func (s *Stack) unitOrigin() *api.BoundUnit {
	if s.unit == nil {
		return nil
	}
	u := s.unit.scanned
	bound := &api.BoundUnit{Files: map[string]string{}, Unknown: slices.Sorted(maps.Keys(s.UnknownInputs())), FormerInputs: s.unit.formerInputs,
		Volatile: s.unit.volatile.Inputs}
	named := slices.DeleteFunc(slices.Clone(u.Files), func(name string) bool {
		return !filepath.IsLocal(name) || name == "." || strings.HasPrefix(u.Dir+"/", name+"/")
	})
	if len(named) == 0 {
		return bound
	}
	tracked, _ := disk.GitFiles(s.root, append([]string{"--cached", "--"}, named...)...)
	for _, name := range tracked {
		if !disk.IsWorkingFile(s.root, name) {
			bound.Files[name] = ""
		}
	}
	return bound
}

// hashUnit returns the current digests of Terragrunt, the unit's configuration and the files in b.
func (s *Stack) hashUnit(b api.Binding) (*api.BoundUnit, error) {
	if s.unit == nil || b.Unit == nil {
		return nil, nil
	}
	u, err := s.Unit()
	if err != nil {
		return nil, err
	}
	now := &api.BoundUnit{Files: map[string]string{}, Unknown: b.Unit.Unknown, FormerInputs: b.Unit.FormerInputs, Volatile: b.Unit.Volatile}
	if now.Terragrunt, err = s.unit.program.Digest(); err != nil {
		return nil, err
	}
	configuration := slices.DeleteFunc(slices.Concat(u.Files, u.Includes), func(name string) bool {
		return path.Ext(strings.TrimSuffix(name, ".json")) != ".hcl" || path.Base(name) == disk.LockFileName || strings.Contains(name, terragrunt.StackDir+"/")
	})
	for _, name := range slices.AppendSeq(configuration, maps.Keys(b.Unit.Files)) {
		digest, err := hashing.File(filepath.Join(s.root, filepath.FromSlash(name)))
		switch {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, disk.ErrIrregular):
		case err != nil:
			return nil, err
		default:
			now.Files[strings.ToValidUTF8(name, "?")] = hashing.Values(b.Salt, digest)
		}
	}
	return now, nil
}

// unitOutputs returns a salted digest of each dependency output that a unit uses, or nil.
func (s *Stack) unitOutputs(salt string) (digests map[string]string) {
	if s.unit == nil {
		return nil
	}
	for name, value := range s.unit.scanned.Used(s.unit.outputs) {
		if digests == nil {
			digests = map[string]string{}
		}
		digests[name] = hashing.Values(salt, value)
	}
	return digests
}

// ResumeUnit starts Terragrunt for a saved plan, if its files are still those of the plan. With
// apply, the dependency outputs must be too; otherwise a replan can follow.
func (s *Stack) ResumeUnit(ctx context.Context, planned api.Binding, apply bool) (err error) {
	if s.unit == nil {
		return nil
	}
	if err := s.verifyUnitFiles(ctx, planned); err != nil {
		return err
	}
	if err := s.StartUnit(ctx, UnitCommand(planned.Flags, apply)); err != nil || !apply {
		return err
	}
	return s.compareUnitOutputs(planned)
}

func (s *Stack) verifyUnitFiles(ctx context.Context, planned api.Binding) (err error) {
	if err := s.findTerragrunt(ctx); err != nil {
		return err
	}
	now := planned
	if now.Unit, err = s.hashUnit(planned); err != nil {
		return err
	}
	if now.Tool.Digest, err = s.Session.Tool.Digest(); err != nil {
		return err
	}
	if now.Settings, err = s.settingsDigest(planned.Salt); err != nil {
		return err
	}
	now.Unit = cmp.Or(now.Unit, &api.BoundUnit{})
	now.Tool.Name = s.Session.Tool.Name
	return run.Refuse(gate.CompareWithoutTool(planned, now))
}

func (s *Stack) compareUnitOutputs(planned api.Binding) error {
	was := maps.Clone(planned.Outputs)
	maps.DeleteFunc(was, func(name, _ string) bool { return !strings.HasPrefix(name, "dependency.") })
	return run.Refuse(gate.CompareOutputs(was, s.unitOutputs(planned.Salt)))
}

// hooksMayRestore reports whether a unit differs from its plan only in what before hooks write or
// select. In a new checkout, those of the plan have not run.
func (s *Stack) hooksMayRestore(planned api.Binding, refusals []problem.Notice) bool {
	pausedAtInit := s.unit != nil && s.unit.run != nil && !s.unit.atCommand
	if !pausedAtInit || len(refusals) == 0 || !s.unit.scanned.HasHooks() {
		return false
	}
	lacksFile := slices.ContainsFunc(slices.Collect(maps.Values(planned.Values)), func(v api.BoundVariable) bool {
		return v.File != "" && !disk.Exists(s.resolvePath(v.File))
	})
	return !slices.ContainsFunc(refusals, func(r problem.Notice) bool {
		return !slices.Contains([]string{"configuration", "file", "workspace"}, r.What) && (r.What != "variables" || !lacksFile)
	})
}

// runHooksFirst runs the before hooks ahead of the verification, if they may restore the plan's inputs.
func (s *Stack) runHooksFirst(ctx context.Context, planned, query api.Binding) error {
	if s.unit == nil || !s.unit.scanned.HasHooks() {
		return nil
	}
	now, err := s.HashInputs(query)
	if err != nil || gate.Unsafe(slices.DeleteFunc(gate.CompareWithoutTool(planned, now), func(r problem.Notice) bool { return r.What == "workspace" })) {
		return err
	}
	if s.Prepare(ctx) != nil { // the verification reports it
		return nil
	}
	if now, err = s.HashInputs(query); err != nil || !s.hooksMayRestore(planned, append(gate.CompareWithoutTool(planned, now), gate.CompareConfiguration(planned, now)...)) {
		return err
	}
	return s.ContinueUnit()
}

// BindRemoteUnit returns what the apply of a remote run compares: the server has bound the files.
func (s *Stack) BindRemoteUnit(salt string) (b api.Binding, err error) {
	b = api.Binding{Salt: salt, Outputs: s.unitOutputs(salt), Values: map[string]api.BoundVariable{}, Unit: &api.BoundUnit{}}
	for name, value := range s.unitInputs() {
		if !slices.Contains(s.unit.volatile.Inputs, name) {
			b.Values[name] = api.BoundVariable{Digest: hashing.Values(salt, name, value)}
		}
	}
	if b.Unit.Terragrunt, err = s.unit.program.Digest(); err != nil {
		return b, err
	}
	b.Configuration, b.Files, err = s.hashConfiguration(b)
	return b, err
}

// unitInputs returns the inputs that Terragrunt has set and that a plan stores.
func (s *Stack) unitInputs() map[string]string {
	variables := s.Module().Variables
	inputs := map[string]string{}
	for _, entry := range s.unit.env {
		name, value, _ := strings.Cut(entry, "=")
		name, isInput := strings.CutPrefix(name, rootmodule.EnvPrefix)
		if v, declared := variables[name]; isInput && declared && !v.Ephemeral {
			inputs[name] = value
		}
	}
	return inputs
}

// CheckRemoteTerragrunt refuses another Terragrunt than that of [Stack.BindRemoteUnit], before it runs.
func (s *Stack) CheckRemoteTerragrunt(ctx context.Context, planned api.Binding) error {
	if err := s.findTerragrunt(ctx); err != nil {
		return err
	}
	digest, err := s.unit.program.Digest()
	if err != nil {
		return err
	}
	return run.Refuse(gate.CompareUnit(planned.Unit, &api.BoundUnit{Terragrunt: digest}))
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
	if s.unit.atCommand || !s.unit.scanned.HasHooks() {
		refusals = append(refusals, gate.CompareConfiguration(planned, now)...)
	}
	if s.unit.atCommand {
		if now.Inputs, err = s.hashFiles(planned); err != nil {
			return err
		}
		refusals = append(refusals, gate.CompareFiles(planned, now)...)
	}
	return s.explainRefusal(run.Refuse(refusals), planned, now, s.unit.atCommand && s.hasApplyHooks())
}

// copyRoot returns the directory with Terragrunt's copy of the source, or "". Its name depends on the checkout's path.
func (s *Stack) copyRoot() string {
	if !s.inTerragruntDir() {
		return ""
	}
	return disk.RealPath(unitrun.CopyRoot(s.unit.dir, s.Session.Dir))
}
