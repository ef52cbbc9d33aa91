package checkout

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// OverrideOptions describe an override of a run's soft failures.
type OverrideOptions struct {
	PlanFile             string   // "" for the default
	File                 string   // where to write it; "" for [Job.OverrideFile]
	Results              []string // digests; none for every soft failure
	Actor, Justification string
	Created, Expires     time.Time
}

// ErrOverrideExists reports that the destination holds a usable override, or another file.
var ErrOverrideExists = errors.New("override file exists")

// Override writes an override. It replaces only a file whose overrides are all spent.
func (j *Job) Override(r run.Run, o OverrideOptions) ([]api.Override, error) {
	doc, err := gate.Override(r.Warrant, gate.Grant{Results: o.Results, Actor: o.Actor, Justification: o.Justification, Expires: o.Expires}, o.Created)
	if err != nil {
		return nil, err
	}
	file, runID := o.File, "" // a named file may serve any run
	if file == "" {
		file, runID = j.OverrideFile(o.PlanFile), r.Warrant.Run
	}
	data, err := repo.ReadFile(j.Stack.Dir(), file)
	if err != nil && problem.Code(err) != api.NotFound {
		return nil, err
	}
	if err == nil && !overridesSpent(data, runID, o.Created) {
		return nil, ErrOverrideExists
	}
	if data, err = gate.EncodeOverrides(doc); err != nil {
		return nil, err
	}
	if err := j.Stack.Plans.SaveOverride(file, data); err != nil {
		return nil, err
	}
	if o.File == "" && o.PlanFile == "" && j.hasOverrides(r, ApplyOptions{}) {
		j.recordOverride(r, o.Expires)
	}
	return doc.Overrides, nil
}

// recordOverride replaces the last rollout's request for an override. The stack stays refused
// until it is applied, because the override can expire.
func (j *Job) recordOverride(r run.Run, expires time.Time) {
	record, _ := j.openOwnRecord() // if it is busy, the next apply still finds the override
	if record == nil {
		return
	}
	defer record.close()
	result := record.findResult(j.Key)
	if result.Status != api.StackRefused || result.Run != r.Warrant.Run {
		return
	}
	result.NeedsOverride = false
	result.Hint = "it is overridden until " + expires.UTC().Format(time.RFC3339) + "; assize apply"
	if err := record.putResult(result); err != nil {
		j.warn("assize status will not show this override: " + err.Error())
	}
}

// hasOverrides reports whether each soft failure of a saved plan has an unexpired override.
// It is a forecast: only the gate decides.
func (j *Job) hasOverrides(r run.Run, o ApplyOptions) bool {
	failures := r.SoftFailures()
	if len(failures) == 0 {
		return true
	}
	var noSecrets input.Canaries // nothing is printed
	overrides, err := j.readOverrides(o, noSecrets)
	if err != nil {
		return false
	}
	for _, failure := range failures {
		covers := func(override api.Override) bool {
			return override.Run == r.Warrant.Run && override.Result == failure.Digest && !gate.Ended(override, j.driver.Now())
		}
		if !slices.ContainsFunc(overrides, covers) {
			return false
		}
	}
	return true
}

// overridesSpent reports whether data holds only overrides that have expired or, if runID is
// set, belong to other runs.
func overridesSpent(data []byte, runID string, now time.Time) bool {
	overrides, err := gate.OpenOverrides(data)
	return err == nil && !slices.ContainsFunc(overrides, func(o api.Override) bool {
		return (runID == "" || o.Run == runID) && !gate.Ended(o, now)
	})
}

// OverrideFile returns the default location of a plan's overrides, relative to the
// stack if it is inside it.
func (j *Job) OverrideFile(planFile string) string {
	file := j.Stack.Plans.OverrideFile(planFile)
	if rel, err := filepath.Rel(j.Stack.Dir(), file); err == nil && filepath.IsLocal(rel) {
		return rel
	}
	return file
}

// readOverrides reads the named files, or the optional default one. A file that holds a
// declared secret is an error, because overrides are printed.
func (j *Job) readOverrides(o ApplyOptions, secrets input.Canaries) ([]api.Override, error) {
	files := o.Overrides
	if len(files) == 0 {
		if _, err := os.Lstat(j.Stack.Plans.OverrideFile(o.File)); errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
		files = []string{j.OverrideFile(o.File)}
	}
	var all []api.Override
	for _, file := range files {
		data, err := repo.ReadFile(j.Stack.Dir(), file)
		if err != nil {
			return nil, set.FileError("override", file, err)
		}
		overrides, err := gate.OpenOverrides(data)
		if err != nil {
			return nil, set.FileError("override", file, err)
		}
		if err := secrets.Refuse("it", data); err != nil {
			return nil, set.FileError("override", file, problem.New(problem.Code(err), "%w", err).WithHint("write a new override without the secret"))
		}
		all = append(all, overrides...)
	}
	return all, nil
}
