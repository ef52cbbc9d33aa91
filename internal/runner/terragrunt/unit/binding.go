package unit

import (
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
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file hashes the inputs that are specific to a Terragrunt unit
// (docs/reference/terragrunt.md#applying). The module, the generated files and the input variables
// are in the working directory and the environment, so they are hashed as for any other stack.

// Origin returns the names of the files and variables that a new plan of the unit is bound
// to, without their digests. A hook's arguments name its output files as well as its script,
// so a file that Git does not track counts only if it is Terragrunt configuration.
func (u *Unit) Origin() *api.BoundUnit {
	bound := &api.BoundUnit{Files: map[string]string{}, Unknown: slices.Sorted(maps.Keys(u.Unknown())), FormerInputs: u.formerInputs,
		Volatile: u.volatile.Inputs}
	named := slices.DeleteFunc(slices.Clone(u.scanned.Files), func(name string) bool {
		return !filepath.IsLocal(name) || name == "." || strings.HasPrefix(u.scanned.Dir+"/", name+"/")
	})
	if len(named) == 0 {
		return bound
	}
	tracked, _ := disk.GitFiles(u.work.Root, append([]string{"--cached", "--"}, named...)...)
	for _, name := range tracked {
		if !disk.IsWorkingFile(u.work.Root, name) {
			bound.Files[name] = ""
		}
	}
	return bound
}

// Hash returns the current digests of Terragrunt, the unit's configuration and the files in b.
func (u *Unit) Hash(b api.Binding) (*api.BoundUnit, error) {
	if b.Unit == nil {
		return nil, nil
	}
	scanned, err := u.Scan()
	if err != nil {
		return nil, err
	}
	now := &api.BoundUnit{Files: map[string]string{}, Unknown: b.Unit.Unknown, FormerInputs: b.Unit.FormerInputs, Volatile: b.Unit.Volatile}
	if now.Terragrunt, err = u.program.Digest(); err != nil {
		return nil, err
	}
	configuration := slices.DeleteFunc(slices.Concat(scanned.Files, scanned.Includes), func(name string) bool {
		return path.Ext(strings.TrimSuffix(name, ".json")) != ".hcl" || path.Base(name) == tfconfig.LockFileName || strings.Contains(name, terragrunt.StackDir+"/")
	})
	for _, name := range slices.AppendSeq(configuration, maps.Keys(b.Unit.Files)) {
		digest, err := hashing.File(filepath.Join(u.work.Root, filepath.FromSlash(name)))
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

// Digests returns a salted digest of each dependency output that a unit uses, or nil.
func (u *Unit) Digests(salt string) (digests map[string]string) {
	for name, value := range u.scanned.Used(u.outputs) {
		if digests == nil {
			digests = map[string]string{}
		}
		digests[name] = hashing.Values(salt, value)
	}
	return digests
}

// CompareOutputs refuses a plan that was made with other outputs of the dependencies.
func (u *Unit) CompareOutputs(planned api.Binding) error {
	was := maps.Clone(planned.Outputs)
	maps.DeleteFunc(was, func(name, _ string) bool { return !strings.HasPrefix(name, "dependency.") })
	return run.Refuse(gate.CompareOutputs(was, u.Digests(planned.Salt)))
}

// HooksMayRestore reports whether a unit differs from its plan only in files or a workspace that its before
// hooks could write or select. That happens in a new checkout, where the hooks of the plan have never run.
func (u *Unit) HooksMayRestore(planned api.Binding, refusals []problem.Notice) bool {
	pausedAtInit := u.run != nil && !u.atCommand
	if !pausedAtInit || len(refusals) == 0 || !u.scanned.HasHooks() {
		return false
	}
	lacksFile := slices.ContainsFunc(slices.Collect(maps.Values(planned.Values)), func(v api.BoundVariable) bool {
		return v.File != "" && !disk.Exists(u.work.ResolvePath(v.File))
	})
	return !slices.ContainsFunc(refusals, func(r problem.Notice) bool {
		return !slices.Contains([]string{"configuration", "file", "workspace"}, r.What) && (r.What != "variables" || !lacksFile)
	})
}

// BindValues returns the digests of the Terragrunt program, and of the dependency outputs
// and inputs that Terragrunt has passed to the tool.
func (u *Unit) BindValues(salt string) (b api.Binding, err error) {
	b = api.Binding{Salt: salt, Outputs: u.Digests(salt), Values: map[string]api.BoundVariable{}, Unit: &api.BoundUnit{}}
	for name, value := range u.storedInputs() {
		if !slices.Contains(u.volatile.Inputs, name) {
			b.Values[name] = api.BoundVariable{Digest: hashing.Values(salt, name, value)}
		}
	}
	b.Unit.Terragrunt, err = u.program.Digest()
	return b, err
}

// storedInputs returns the inputs that Terragrunt has set and that a plan stores.
func (u *Unit) storedInputs() map[string]string {
	variables := u.work.Module().Variables
	inputs := map[string]string{}
	for _, entry := range u.env.UnitEntries() {
		name, value, _ := strings.Cut(entry, "=")
		name, isInput := strings.CutPrefix(name, rootmodule.EnvPrefix)
		if v, declared := variables[name]; isInput && declared && !v.Ephemeral {
			inputs[name] = value
		}
	}
	return inputs
}

// CheckRemoteTerragrunt refuses a Terragrunt program whose digest differs from the one that
// [Unit.BindValues] recorded for the plan. It does so without running the program.
func (u *Unit) CheckRemoteTerragrunt(ctx context.Context, planned api.Binding) error {
	if err := u.FindTerragrunt(ctx); err != nil {
		return err
	}
	digest, err := u.program.Digest()
	if err != nil {
		return err
	}
	return run.Refuse(gate.CompareUnit(planned.Unit, &api.BoundUnit{Terragrunt: digest}))
}

// AddWatched adds the paths that the unit's configuration names.
func (u *Unit) AddWatched(w *scan.Watched) { w.AddUnit(disk.RealPath(u.work.Root), u.scanned.Unit) }

// UsedNames returns the names of the outputs that the unit uses from the stack with the
// given key. all is true if the unit may use any output.
func (u *Unit) UsedNames(key string) (names []string, all bool) {
	dir, _, _ := strings.Cut(key, ":")
	return u.scanned.UsedNames(dir)
}

// OriginalPaths returns the repository paths from which Terragrunt may have copied a file in
// its cache. For a file outside the cache, it returns the file's own name.
func (u *Unit) OriginalPaths(name string) (originals []string) {
	if root := u.work.CopyRoot(); root == "" || !disk.IsInside(root, name) {
		return []string{name}
	}

	origins := [][2]string{{disk.RealPath(u.work.ToolDir()), u.scanned.Dir}, {u.work.CopyRoot(), u.scanned.Source.Copied}}
	if u.scanned.Generated != nil {
		origins[0][1] = u.scanned.Generated.Template
	}
	for _, origin := range origins {
		if rel, _ := filepath.Rel(origin[0], name); filepath.IsLocal(rel) && origin[1] != "" {
			originals = append(originals, filepath.Join(disk.RealPath(u.work.Root), origin[1], rel))
		}
	}
	return originals
}

// FindRegeneratedFile returns a file that Terragrunt has generated differently than for the plan, or "".
func (u *Unit) FindRegeneratedFile(planned, now api.Binding) string {
	names, _ := u.scanned.GeneratedNames()
	for _, name := range names {
		if planned.Files[name] != now.Files[name] {
			return name
		}
	}
	return ""
}
