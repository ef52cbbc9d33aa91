// Package binding hashes the inputs of a plan, so that the gate can tell at its apply whether any has
// changed (docs/concepts/warrant.md#bound-inputs).
package binding

import (
	"cmp"
	"crypto/rand"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Binder hashes the inputs of one stack.
type Binder struct {
	// Written returns globs, relative to the root, of the files that the repository's stacks
	// write. It is called only for a plan with watched paths. Written and FirstApply may be nil.
	Written    func() []string
	FirstApply *FirstApply
	Opened     time.Time // a time before any hook ran, or zero

	work    *workdir.Dir
	env     *toolenv.Layers
	sources Sources
}

// Sources are the parts of a stack that hash their own inputs.
type Sources struct {
	Variables interface {
		Hash(api.Binding) (digest string, bound map[string]api.BoundVariable)
	}
	// Passed has the upstream outputs that reach the stack as variables.
	Passed interface {
		Digests(salt string) map[string]string
	}
	// Spec is called only if the stack is a CUE specification.
	Spec interface{ Texts() map[string]string }
	Unit Unit
}

// A Unit knows the files that Terragrunt reads and writes.
type Unit interface {
	Origin() *api.BoundUnit
	Hash(api.Binding) (*api.BoundUnit, error)
	IsVolatileFile(name string) bool
	AddWatched(*scan.Watched)
	OriginalPaths(name string) []string
}

// A Result is a new plan with its binding.
type Result struct {
	Plan     *plan.Plan
	Reads    []plan.StateRead // the other states that the plan has read
	Binding  api.Binding
	Warnings []string
}

// New returns the Binder of the stack in work.
func New(work *workdir.Dir, env *toolenv.Layers, sources Sources) *Binder {
	return &Binder{work: work, env: env, sources: sources}
}

// Origin returns the start of a new plan's binding: the mode, salt, flags and variable
// files. These choices determine which inputs [Binder.HashInputs] hashes.
func (bd *Binder) Origin(flags plan.Flags, salt string, from api.Provenance) api.Binding {
	return api.Binding{
		Mode: string(bd.work.Mode), Salt: cmp.Or(salt, rand.Text()), VarFiles: bd.work.VarFiles(),
		Flags: planflags.Arguments(flags), Options: flags.Options, Provenance: from, Unit: bd.sources.Unit.Origin(), Address: map[string]string{},
	}
}

// HashInputs returns the current inputs that can be read without running the tool. b
// supplies the salt, the identity of the plan, and the files and modules to hash.
func (bd *Binder) HashInputs(b api.Binding) (api.Binding, error) {
	now := api.Binding{
		Plan: b.Plan, Document: b.Document, Mode: b.Mode, Salt: b.Salt, VarFiles: b.VarFiles, Flags: b.Flags, Options: b.Options, Provenance: b.Provenance,
		Tool: api.Tool{Name: bd.work.Tool().Name}, Reads: b.Reads, Watched: b.Watched, Written: b.Written, Generated: b.Generated, Unrefreshed: b.Unrefreshed, Moves: b.Moves,
	}
	var err error
	if now.Tool.Digest, err = bd.work.Tool().Digest(); err != nil {
		return api.Binding{}, err
	}
	if now.Configuration, now.Files, err = bd.HashConfiguration(b); err != nil {
		return api.Binding{}, err
	}
	if now.Inputs, err = bd.HashFiles(b); err != nil {
		return api.Binding{}, err
	}
	if now.Modules, err = bd.hashModules(b); err != nil {
		return api.Binding{}, err
	}
	if now.LockFile, err = bd.lockFile(); err != nil {
		return api.Binding{}, err
	}
	now.Variables, now.Values = bd.sources.Variables.Hash(b)
	if now.Unit, err = bd.sources.Unit.Hash(b); err != nil {
		return api.Binding{}, err
	}
	if now.Address, err = bd.hashAddress(b); err != nil {
		return api.Binding{}, err
	}
	now.Backend = hashing.Values(now.Address)
	now.Targets = bd.hashTargets(b.Salt)
	if now.Settings, err = bd.SettingsDigest(b.Salt); err != nil {
		return api.Binding{}, err
	}
	if now.Workspace, err = bd.work.Session().Workspace(); err != nil {
		return api.Binding{}, err
	}
	return now, nil
}

// Complete adds to a new plan's binding the inputs that only the plan reveals: upstream
// outputs, files and remote modules. It fails if any input has changed since planning started.
func (bd *Binder) Complete(p *Result, started time.Time) (err error) {
	if p.Binding.Outputs, err = bd.HashOutputs(p.Reads, p.Binding.Salt); err != nil {
		return err
	}
	if err := bd.bindFiles(p, started); err != nil {
		return err
	}
	if err := bd.bindModules(p, started); err != nil {
		return err
	}
	now, err := bd.HashInputs(p.Binding)
	if err != nil {
		return err
	}
	if len(gate.CompareUnit(p.Binding.Unit, now.Unit)) > 0 {
		return changedDuringPlan("the Terragrunt unit")
	}
	p.Binding.Inputs = now.Inputs
	p.Binding.Modules = now.Modules
	return cmp.Or(checkInputsUnchanged(p.Binding, now), bd.refuseEditedFiles(p.Binding, started))
}

// checkInputsUnchanged rejects a plan whose inputs changed while it was made.
func checkInputsUnchanged(before, after api.Binding) error {
	for _, c := range []struct{ what, before, after string }{
		{"the configuration", before.Configuration, after.Configuration},
		{"the lock file", before.LockFile, after.LockFile},
		{"a variable file", before.Variables, after.Variables},
		{"the backend", before.Backend, after.Backend},
		{"the workspace", before.Workspace, after.Workspace},
		{"the tool", before.Tool.Digest, after.Tool.Digest},
	} {
		if c.before != c.after {
			return changedDuringPlan(c.what)
		}
	}
	return nil
}

func changedDuringPlan(input string) *problem.Error {
	return problem.New(api.Stale, "%s changed while the plan was being made", input).WithAction(problem.Plan.Action().Between("", ", once nothing else writes here"))
}
