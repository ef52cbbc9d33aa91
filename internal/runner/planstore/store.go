// Package planstore keeps the saved plans of a checkout with their warrants, and lets each be applied
// once (docs/concepts/warrant.md#files).
package planstore

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Store holds the saved plans of one stack.
type Store struct {
	work *workdir.Dir
}

// New returns the Store of the stack in work.
func New(work *workdir.Dir) *Store {
	return &Store{work: work}
}

// DefaultFile is the default plan file of a stack without an instance.
const DefaultFile = disk.PrivateName + "/" + PlanName

// PlanName is the name of a plan file in a private directory.
const PlanName = "plan.tfplan"

const warrantName = "plan.warrant.json"

// DefaultFile returns this stack's default plan file. It is relative to the stack's directory,
// unless the private directory was relocated.
func (s *Store) DefaultFile() string {
	file := PlanFile(s.work.Own(), s.work.Settings.Instance, s.work.PlanOwner)
	if rel, err := filepath.Rel(s.work.Own(), file); err == nil && filepath.IsLocal(rel) {
		return filepath.ToSlash(rel)
	}
	return file
}

// PlanFile returns the default plan file of the stack in dir, for an instance that may be "".
func PlanFile(dir, instance string, owner stack.PlanOwner) string {
	if instance != "" {
		return filepath.Join(privatedir.Of(dir), workdir.InstancesName, instance, owner.FileName(PlanName))
	}
	return filepath.Join(privatedir.Of(dir), owner.FileName(PlanName))
}

// PlannedInstances returns the instances of the stack in dir that have a default plan file.
func PlannedInstances(dir string, owner stack.PlanOwner) (names []string) {
	entries, _ := os.ReadDir(filepath.Join(privatedir.Of(dir), workdir.InstancesName)) // most stacks have no instances
	for _, entry := range entries {
		if disk.Exists(PlanFile(dir, entry.Name(), owner)) {
			names = append(names, entry.Name())
		}
	}
	return names
}

// Files returns the paths of a saved plan and of its warrant. file is relative to the stack,
// or "" for the default plan file.
func (s *Store) Files(file string) (plan, warrant string) {
	if plan = s.work.OwnerFile(PlanName); file == "" || s.work.DisplayPath(file) == plan {
		return plan, s.work.OwnerFile(warrantName)
	}
	plan = s.work.DisplayPath(file)
	return plan, plan + ".warrant.json"
}

// OverrideFile returns the path of the file with a saved plan's policy overrides, next to
// its warrant. file is as in [Store.Files].
func (s *Store) OverrideFile(file string) string {
	_, warrant := s.Files(file)
	return overrideBeside(warrant)
}

// companionFiles lists the files that belong to a saved plan besides its warrant, such as
// its overrides, check results and cached JSON.
func (s *Store) companionFiles(file string) []string {
	plan, warrant := s.Files(file)
	names := []string{overrideBeside(warrant), checksBeside(warrant), s.work.OwnerFile(RenderedName)}
	if plan == s.work.OwnerFile(PlanName) {
		names = append(names, s.evaluatedPlanFile())
	}
	return names
}

func overrideBeside(warrant string) string {
	return strings.TrimSuffix(warrant, ".warrant.json") + ".override.json"
}

// SaveOverride writes an overrides document, readable only by the owner.
func (s *Store) SaveOverride(path string, doc []byte) error {
	return disk.WriteFrom(bytes.NewReader(doc), s.work.DisplayPath(path))
}

// Void removes the plan that is saved in file, and reports whether there was a plan. It runs before each new
// plan, whatever that plan's outcome, so that a refused plan leaves no older plan that could be applied by
// accident (docs/concepts/warrant.md#files). A file without a matching warrant is not Assize's and is left alone.
func (s *Store) Void(file string) (bool, error) {
	if err := s.work.RefuseLinks(); err != nil {
		return false, err
	}
	s.work.MakeUnitDir()
	if err := s.checkSavable(file); err != nil {
		return false, err
	}
	plan, warrant := s.Files(file)
	privatedir.SweepBeside(warrant)
	_, err := os.Lstat(plan)
	hasPlan := err == nil
	_, err = os.Lstat(warrant)
	hasWarrant := err == nil
	if hasPlan && !hasWarrant && filepath.Dir(plan) != s.work.Home() {
		return false, problem.New(api.Conflict, "%s exists and is not a plan saved by assize", plan).
			WithHint("name another file with --out, or remove it")
	}
	for _, path := range append([]string{warrant, plan}, s.companionFiles(file)...) {
		// The warrant is removed first, so that a partly removed plan can no longer be applied.
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return false, disk.WriteError(path, err)
		}
	}
	return hasPlan && hasWarrant, nil
}

// Save copies the plan at the path from to file, and writes its warrant. The warrant is
// written last, because it makes the plan applicable.
func (s *Store) Save(from, file string, warrant []byte) error {
	planPath, warrantPath := s.Files(file)
	f, err := os.Open(from)
	if err != nil {
		return disk.ReadError(from, err)
	}
	defer f.Close()
	if err := disk.WriteFrom(f, planPath); err != nil {
		return err
	}
	if err := disk.WriteFrom(bytes.NewReader(warrant), warrantPath); err != nil {
		_ = os.Remove(planPath) // the plan holds secrets and is useless without its warrant
		return err
	}
	return nil
}

// checksBeside returns the file in which the results of a saved plan's checks are kept.
func checksBeside(warrant string) string {
	return strings.TrimSuffix(warrant, ".warrant.json") + ".checks.json"
}

// SaveChecks stores the results of checks beside the plan in file.
func (s *Store) SaveChecks(file string, results []byte) error {
	_, warrant := s.Files(file)
	return disk.WriteFile(checksBeside(warrant), results)
}

// SavedRunID returns the run ID in the warrant beside [PlanFile], or "". It verifies nothing, so use it only to list plans.
func SavedRunID(dir, instance string, owner stack.PlanOwner) string {
	var warrant struct{ Run string }
	data, err := disk.ReadRegular(filepath.Join(filepath.Dir(PlanFile(dir, instance, owner)), owner.FileName(warrantName)))
	if err != nil || json.Unmarshal(data, &warrant) != nil {
		return ""
	}
	return warrant.Run
}

// reserved lists names that a saved plan may not have, because the tools or warrants use them.
var reserved = []string{"*.warrant.json", ".gitignore", "*.tf", "*.tofu", "*.tf.json", "*.tofu.json", "*.tfvars", "*.tfvars.json", "*.tfstate", "*.tfstate.*", tfconfig.LockFileName}

// checkSavable rejects an unusable --out file before the plan is created.
func (s *Store) checkSavable(file string) error {
	if file == "" {
		return nil
	}
	if strings.HasPrefix(file, "-") {
		return problem.New(api.Invalid, "--out %s looks like a flag", file).WithHint("write ./%s", file)
	}
	plan, _ := s.Files(file)
	name := strings.ToLower(filepath.Base(plan)) // some file systems ignore case
	for _, pattern := range reserved {
		if ok, _ := path.Match(pattern, name); ok {
			return problem.New(api.Invalid, "--out %s: a plan cannot have the name of a %s file", file, strings.TrimPrefix(pattern, "*")).
				WithHint("such as --out review.tfplan")
		}
	}
	dir := filepath.Dir(plan)
	// Assize's own directories need not exist yet, because they are created on demand.
	if dir == s.work.Home() || dir == s.work.PrivateDir() {
		return nil
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return problem.New(api.NotFound, "--out %s: there is no directory %s", file, dir).WithHint("create it first")
	}
	return nil
}
