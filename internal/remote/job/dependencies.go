package job

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/run"
)

// The runner's records in the dependency bundle. They are in the working directory only
// while the bundle is packed or unpacked.
const (
	providersFile = dataDir + "/assize-providers.json"
	stateFile     = dataDir + "/assize-state.json"    // the digest of an own backend's state
	planKeyFile   = dataDir + "/assize-plan-key.json" // the passphrase of an encrypted plan
)

func (j *job) removeRecords() {
	for _, name := range []string{providersFile, stateFile, planKeyFile, unitFile, sensitiveFile, sourceFile, inputsFile} {
		_ = j.module.Remove(name) // most runs lack some
	}
}

// saveDependencies uploads everything that init produced, so that later phases need
// neither init nor a registry (docs/concepts/execution.md#dependencies).
func (j *job) saveDependencies() error {
	defer j.stack.Console.Stopwatch.Start(diagnostic.Init)()
	providers, err := j.storeProviders()
	if err != nil {
		return err
	}
	defer j.removeRecords()
	if j.planKey != "" {
		err = j.writeJSON(planKeyFile, j.planKey)
	}
	if err != nil {
		return err
	}
	if err := j.writeJSON(providersFile, providers); err != nil {
		return err
	}
	if err := j.normaliseInit(); err != nil {
		return err
	}
	if err := j.recordUnit(); err != nil {
		return err
	}
	names := []string{providersFile}
	if j.stack.Specified() {
		names = append(names, specFile)
	}
	if _, err := j.module.Lstat(lockFile); err == nil { // may link out of the directory
		names = append(names, lockFile)
	}
	for _, top := range []string{backendFile, dataDir + "/environment", stateFile, planKeyFile, unitFile, sensitiveFile, sourceFile, inputsFile, modulesDir} {
		err := fs.WalkDir(j.module.FS(), top, func(name string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if entry.IsDir() && entry.Name() == ".git" {
				return fs.SkipDir
			}
			names = append(names, name)
			return nil
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return j.uploadArchive(run.FileDependencies, j.module, names)
}

// normaliseInit removes the random parts of init's records: the backend's lineage and
// the order of modules.
func (j *job) normaliseInit() error {
	var backend map[string]json.RawMessage
	if j.readJSON(backendFile, &backend) == nil {
		delete(backend, "lineage")
		if err := j.writeJSON(backendFile, backend); err != nil {
			return err
		}
	}
	var manifest struct{ Modules []map[string]string }
	if j.readJSON(modulesDir+"/modules.json", &manifest) != nil {
		return nil
	}
	slices.SortFunc(manifest.Modules, func(a, b map[string]string) int { return strings.Compare(a["Key"], b["Key"]) })
	return j.writeJSON(modulesDir+"/modules.json", manifest)
}

func (j *job) readJSON(name string, value any) error {
	data, err := readFile(j.module, name)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, value)
}

// restorePlan installs the saved plan and the files of the dependency bundle that keep
// accepts. It returns the plan's providers.
func (j *job) restorePlan(keep func(name string) bool) (providers []provider, err error) {
	if err := j.extractArchive(run.FileDependencies, j.module, keep); err != nil {
		return nil, err
	}
	defer j.removeRecords()
	if err := j.readJSON(providersFile, &providers); err != nil {
		return nil, err
	}
	for name, value := range map[string]any{stateFile: &j.plannedState, planKeyFile: &j.planKey, sensitiveFile: &j.unit.sensitive, inputsFile: &j.plannedInputs} {
		if err := j.readJSON(name, value); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	if slices.ContainsFunc(providers, func(p provider) bool { return !p.isValid() }) {
		return nil, errors.New("invalid provider in the dependency bundle")
	}
	saved, err := j.downloadFile(run.FilePlan)
	if err != nil {
		return nil, err
	}
	if err := j.checkPlanFile(saved); err != nil {
		return nil, err
	}
	j.usePlanKey()
	return providers, os.WriteFile(j.planFile(), saved, 0o600)
}
