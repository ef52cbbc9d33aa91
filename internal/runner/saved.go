package runner

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/filelock"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planfile"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/state/statediff"
)

// warrantMax limits the size of a warrant file.
const warrantMax = 64 << 20

// DefaultFile is the default plan file of a stack without an instance.
const DefaultFile = disk.PrivateName + "/" + planName

const planName = "plan.tfplan"

// DefaultFile returns this stack's default plan file. It is relative to the stack's directory,
// unless the private directory was relocated.
func (s *Stack) DefaultFile() string {
	file := PlanFile(s.Dir(), s.settings.Instance)
	if rel, err := filepath.Rel(s.Dir(), file); err == nil && filepath.IsLocal(rel) {
		return filepath.ToSlash(rel)
	}
	return file
}

// PlanFile returns the default plan file of the stack in dir, for an instance that may be "".
func PlanFile(dir, instance string) string {
	if instance != "" {
		return filepath.Join(privatedir.Of(dir), instancesName, instance, planName)
	}
	return filepath.Join(privatedir.Of(dir), planName)
}

// PlannedInstances returns the instances of the stack in dir that have a default plan file.
func PlannedInstances(dir string) (names []string) {
	entries, _ := os.ReadDir(filepath.Join(privatedir.Of(dir), instancesName)) // most stacks have none
	for _, entry := range entries {
		if disk.Exists(PlanFile(dir, entry.Name())) {
			names = append(names, entry.Name())
		}
	}
	return names
}

// Files returns the two files of a saved plan; file is relative to the stack, "" for the default.
func (s *Stack) Files(file string) (plan, warrant string) {
	if plan = filepath.Join(s.homeDir(), planName); file == "" || s.displayPath(file) == plan {
		return plan, filepath.Join(filepath.Dir(plan), "plan.warrant.json")
	}
	plan = s.displayPath(file)
	return plan, plan + ".warrant.json"
}

// OverrideFile returns the path of a saved plan's override, next to its warrant; file is as in
// [Stack.Files].
func (s *Stack) OverrideFile(file string) string {
	_, warrant := s.Files(file)
	return overrideBeside(warrant)
}

// companionFiles lists the files that are useless without the warrant of file.
func (s *Stack) companionFiles(file string) []string {
	plan, warrant := s.Files(file)
	names := []string{overrideBeside(warrant), checksBeside(warrant), filepath.Join(s.homeDir(), renderedName)}
	if plan == filepath.Join(s.homeDir(), planName) {
		names = append(names, s.evaluatedPlanFile())
	}
	return names
}

func overrideBeside(warrant string) string {
	return strings.TrimSuffix(warrant, ".warrant.json") + ".override.json"
}

// SaveOverride writes an overrides document, readable only by the owner.
func (s *Stack) SaveOverride(path string, doc []byte) error {
	return disk.WriteFrom(bytes.NewReader(doc), s.displayPath(path))
}

// Void removes the plan that was saved in file before, and reports whether there was one. A new
// plan voids the old one regardless of its own outcome, so that a refused plan leaves nothing that
// could be applied by accident (docs/concepts/warrant.md#files). A file without a matching warrant
// is not Assize's and is left alone.
func (s *Stack) Void(file string) (bool, error) {
	if err := s.refuseLinks(); err != nil {
		return false, err
	}
	s.makeUnitDir()
	if err := s.checkSavable(file); err != nil {
		return false, err
	}
	plan, warrant := s.Files(file)
	privatedir.SweepBeside(warrant)
	_, err := os.Lstat(plan)
	hasPlan := err == nil
	_, err = os.Lstat(warrant)
	hasWarrant := err == nil
	if hasPlan && !hasWarrant && filepath.Dir(plan) != s.homeDir() {
		return false, problem.New(api.Conflict, "%s exists and is not a plan saved by assize", plan).
			WithHint("name another file with --out, or remove it")
	}
	for _, path := range append([]string{warrant, plan}, s.companionFiles(file)...) { // the warrant first: without it the plan cannot be applied
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return false, disk.WriteError(path, err)
		}
	}
	return hasPlan && hasWarrant, nil
}

// Save writes a plan and its warrant. The warrant is last, because it makes the plan applicable.
func (s *Stack) Save(p *Planned, file string, warrant []byte) error {
	if p.Conditional {
		return problem.New(api.Internal, "a conditional plan is never saved")
	}
	planPath, warrantPath := s.Files(file)
	f, err := os.Open(p.file)
	if err != nil {
		return disk.ReadError(p.file, err)
	}
	defer f.Close()
	if err := disk.WriteFrom(f, planPath); err != nil {
		return err
	}
	if err := disk.WriteFrom(bytes.NewReader(warrant), warrantPath); err != nil {
		_ = os.Remove(planPath) // it holds secrets and is useless without its warrant
		return err
	}
	s.storeRendered(p)
	return nil
}

// A Saved is a saved plan opened for applying. It is a private copy, so that the same bytes are
// evaluated, shown and applied even if the file changes.
type Saved struct {
	moves moveNote

	Digest  string // of the copy
	Warrant []byte // as it was read

	plan, warrant string // where they are
	beside        []string
	flags         plan.Flags // of the plan, known once it was read
	frozen        []string   // the variables whose values it holds, known once it was read
	copy          string
	binding       api.Binding // of the plan; [Stack.Read] fills it in
	private       *privatedir.Scratch
	remote        *RemotePlan // from [Stack.TakeRemote]

	started, stateRead bool                // by [Stack.Apply]
	state              *statediff.Contents // after the apply; nil if unknown
	detached           bool                // a remote run went on after an interrupt, so its result is unknown
	untouched          bool                // the apply failed before it changed anything
}

// Close removes the private copy.
func (v *Saved) Close() { v.private.Close() }

// Take opens the plan saved in file.
func (s *Stack) Take(file string) (*Saved, error) {
	v := &Saved{beside: s.companionFiles(file)}
	v.plan, v.warrant = s.Files(file)
	info, err := os.Stat(v.plan)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, problem.New(api.NotFound, "there is no saved plan: %s does not exist", v.plan).WithAction(problem.Plan.Action())
	case err != nil:
		return nil, disk.ReadError(v.plan, err)
	case !info.Mode().IsRegular():
		return nil, problem.New(api.Invalid, "%s is not a plan file", v.plan).WithAction(problem.Plan.Action())
	}
	if err := planfile.CheckSize(v.plan, info.Size()); err != nil {
		return nil, err
	}
	if v.Warrant, err = readWarrant(v.warrant); err != nil {
		return nil, err
	}
	if v.private, err = s.newPrivate(); err != nil {
		return nil, err
	}
	v.copy = filepath.Join(v.private.Path, "plan.tfplan")
	if v.Digest, err = hashing.CopyFile(v.plan, v.copy); err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

// readWarrant reads a warrant's bytes. The gate parses them.
func readWarrant(path string) ([]byte, error) {
	f, err := disk.OpenRegular(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, problem.New(api.Stale, "the saved plan has no warrant: %s does not exist", path).
			WithAction(problem.Plan.Action().Between("", " creates a new plan and its warrant"))
	}
	if err != nil {
		return nil, disk.ReadError(path, err)
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, warrantMax+1))
	if err != nil {
		return nil, disk.ReadError(path, err)
	}
	if len(data) > warrantMax {
		return nil, problem.New(api.Stale, "%s is too large for a warrant: the limit is 64 MiB", path).WithAction(problem.Plan.Action())
	}
	return data, nil
}

// Claim consumes the saved plan: only one of several concurrent applies gets it, and a warrant under
// which an apply has begun cannot be used again, unless the state's lock stopped it
// (docs/concepts/warrant.md#apply-steps).
func (v *Saved) Claim() error {
	if f, err := filelock.Open(v.warrant); err == nil {
		defer f.Close()
		// Excludes sweeps and other claims: on Windows, two concurrent renames can both succeed.
		_ = filelock.Lock(f, filelock.Exclusive)
	}
	claimed := v.warrant + "." + rand.Text()
	err := filelock.Rename(v.warrant, claimed)
	if errors.Is(err, fs.ErrNotExist) {
		return problem.New(api.Conflict, "the saved plan has been applied or removed meanwhile: %s is gone", v.warrant).WithAction(problem.Plan.Action())
	}
	if err != nil {
		return problem.New(api.Unavailable, "the saved plan cannot be marked as used; nothing was applied: %w", disk.WriteError(v.warrant, err)).
			WithHint("a saved plan is applied once; make its directory writable")
	}
	data, err := readWarrant(claimed)
	if err != nil { // the error names an internal temporary file
		err = problem.New(problem.Code(err), "%s", strings.ReplaceAll(err.Error(), claimed, v.warrant)).WithAction(problem.Plan.Action())
	}
	if err == nil && !bytes.Equal(data, v.Warrant) {
		// The stack was replanned: restore that warrant, unless a newer one exists.
		_ = os.Link(claimed, v.warrant)
		err = problem.New(api.Conflict, "another plan was saved meanwhile").WithAction(problem.Apply.Action())
	}
	_ = os.Remove(claimed)
	if err != nil {
		return err
	}
	for _, path := range append(v.beside, v.plan) { // they are useless without the warrant
		_ = os.Remove(path)
	}
	return nil
}

// checksBeside returns the file in which the results of a saved plan's checks are kept.
func checksBeside(warrant string) string {
	return strings.TrimSuffix(warrant, ".warrant.json") + ".checks.json"
}

// SaveChecks stores the results of checks beside the plan in file.
func (s *Stack) SaveChecks(file string, results []byte) error {
	_, warrant := s.Files(file)
	return disk.WriteFile(checksBeside(warrant), results)
}

// ReadChecks returns what [Stack.SaveChecks] stored.
func (v *Saved) ReadChecks() ([]byte, error) { return disk.ReadRegular(checksBeside(v.warrant)) }
