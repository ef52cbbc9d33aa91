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
	PlanFile             string   // "" for the default plan
	File                 string   // the file to write; "" for [Job.OverrideFile]
	Results              []string // the digests of the results to override; empty for every soft failure
	Actor, Justification string
	Created, Expires     time.Time
}

// ErrOverrideExists reports that the file to write holds an override that is still usable, or is not an override file.
var ErrOverrideExists = errors.New("override file exists")

// Override writes an override file for the run's soft failures. It replaces an existing file only if none of
// that file's overrides is still usable.
func (j *Job) Override(r run.Run, o OverrideOptions) ([]api.Override, error) {
	doc, err := gate.Override(r.Warrant, gate.Grant{Results: o.Results, Actor: o.Actor, Justification: o.Justification, Expires: o.Expires}, o.Created)
	if err != nil {
		return nil, err
	}
	file, runID := o.File, "" // the overrides in a file that the user names may belong to any run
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

// recordOverride notes in the last rollout that the stack no longer waits for an override. The stack's status
// stays refused until it is applied, because the override can expire.
func (j *Job) recordOverride(r run.Run, expires time.Time) {
	record, _ := j.openOwnRecord() // if another process holds the record, the next apply still finds the override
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

// hasOverrides reports whether each soft failure of a saved plan has an unexpired override. The answer is only
// a forecast, because the gate decides at the apply.
func (j *Job) hasOverrides(r run.Run, o ApplyOptions) bool {
	failures := r.SoftFailures()
	if len(failures) == 0 {
		return true
	}
	var noSecrets input.Canaries // the overrides are not printed here, so they need no check for secrets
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

// OverrideFile returns the default location of a plan's overrides. The path is relative if the file is inside
// the stack's directory.
func (j *Job) OverrideFile(planFile string) string {
	file := j.Stack.Plans.OverrideFile(planFile)
	if rel, err := filepath.Rel(j.Stack.Dir(), file); err == nil && filepath.IsLocal(rel) {
		return rel
	}
	return file
}

// readOverrides reads the override files that the options name, or else the default file if it exists. A file
// that holds a declared secret is an error, because overrides are printed.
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
