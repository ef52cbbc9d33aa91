package planstore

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
	"github.com/assize-iac/assize/internal/plan/planfile"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/problem"
)

// warrantMax limits the size of a warrant file.
const warrantMax = 64 << 20

// A Taken is a saved plan opened for applying. It is a private copy, so that the same bytes are
// evaluated, shown and applied even if the file changes.
type Taken struct {
	File    string              // the path of the copy
	Digest  string              // the copy's digest
	Warrant []byte              // the content of the warrant's file
	Scratch *privatedir.Scratch // a directory that lasts until Close

	plan, warrant string   // the paths of the saved files
	beside        []string // the files that are useless without the warrant
}

// BackUp makes hard links to the saved plan's files before [Taken.Claim] removes them. Closing v also removes the backup.
func (v *Taken) BackUp() *Backup { return newPlanBackup(v.Scratch, v.plan, v.beside, v.warrant) }

// Close removes the private copy.
func (v *Taken) Close() { v.Scratch.Close() }

// Claim consumes the saved plan, so that only one of several concurrent applies gets it. Once an apply has begun, its
// warrant cannot be used again, unless a held state lock stopped that apply (docs/concepts/warrant.md#apply-steps).
func (v *Taken) Claim() error {
	if f, err := filelock.Open(v.warrant); err == nil {
		defer f.Close()
		// Locking the warrant keeps the cleanup of leftover files from removing it. It also excludes another apply's
		// claim, because on Windows two concurrent renames can both succeed.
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
		// The stack was planned again, so the claimed warrant belongs to the new plan. Put it back,
		// unless an even newer warrant exists.
		_ = os.Link(claimed, v.warrant)
		err = problem.New(api.Conflict, "another plan was saved meanwhile").WithAction(problem.Apply.Action())
	}
	_ = os.Remove(claimed)
	if err != nil {
		return err
	}
	for _, path := range append(v.beside, v.plan) { // these files are useless without the warrant
		_ = os.Remove(path)
	}
	return nil
}

// ReadChecks returns the results of the plan's checks, as [Store.SaveChecks] stored them.
func (v *Taken) ReadChecks() ([]byte, error) { return disk.ReadRegular(checksBeside(v.warrant)) }

// Take opens the plan saved in file.
func (s *Store) Take(file string) (*Taken, error) {
	v := &Taken{beside: s.companionFiles(file)}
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
	if v.Scratch, err = s.work.NewScratch(); err != nil {
		return nil, err
	}
	v.File = filepath.Join(v.Scratch.Path, "plan.tfplan")
	if v.Digest, err = hashing.CopyFile(v.plan, v.File); err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

// Variables returns the values in the saved plan, or nil if it is encrypted.
func (v *Taken) Variables() rootmodule.Values {
	values, _ := rootmodule.PlanFileValues(v.File)
	return values
}

// readWarrant reads a warrant's bytes. The gate parses them.
func readWarrant(path string) ([]byte, error) {
	f, err := disk.OpenRegular(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, problem.New(api.Stale, "the saved plan has no warrant: %s does not exist", path).
			WithRefusal("warrant").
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
