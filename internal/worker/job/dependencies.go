package job

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// These files carry the runner's own data from the plan to later phases, inside the dependency bundle (the archive with
// the results of init). They are in the working directory only while the bundle is packed or unpacked.
const (
	providersFile = dataDir + "/assize-providers.json"
	stateFile     = dataDir + "/assize-state.json"     // the state's digest, if the server does not store the state
	planKeyFile   = dataDir + "/assize-plan-key.json"  // the passphrase of an encrypted plan
	outsideFile   = dataDir + "/assize-outside.json"   // a [plan.Outside]
	installedFile = dataDir + "/assize-installed.json" // a [plan.Installed]
)

func (w *workspace) removeRecords() {
	for _, name := range []string{providersFile, stateFile, planKeyFile, unitFile, sensitiveFile, outsideFile, installedFile, sourceFile, inputsFile} {
		_ = w.module.Remove(name) // ignore the error, because most runs have only some of these files
	}
}

// saveDependencies uploads everything that init produced, so that later phases need
// neither init nor a registry (docs/concepts/execution.md#dependencies).
func (ph *planPhase) saveDependencies() error {
	defer ph.stack.Console.Stopwatch.Start(diagnostic.Init)()
	providers, err := ph.storeProviders()
	if err != nil {
		return err
	}
	defer ph.removeRecords()
	if ph.planKey != "" {
		err = ph.writeJSON(planKeyFile, ph.planKey)
	}
	if err != nil {
		return err
	}
	if err := ph.writeJSON(providersFile, providers); err != nil {
		return err
	}
	ph.stack.Secrets.FormerCode = func() (string, codeedit.Former) {
		former, _ := ph.readFormerCode() // reportEdits warns of the failure
		return ph.tree.Name(), former
	}
	if outside := ph.stack.Secrets.Outside(); !outside.Empty() {
		if err := ph.writeJSON(outsideFile, outside); err != nil {
			return err
		}
	}
	if err := ph.recordInstalled(providers); err != nil {
		return err
	}
	if err := ph.normaliseInit(); err != nil {
		return err
	}
	if err := ph.recordUnit(); err != nil {
		return err
	}
	names := []string{providersFile}
	if ph.stack.Specified() {
		names = append(names, specFile)
	}
	// Use Lstat, because the lock file may be a symbolic link that leads out of the module's directory.
	if _, err := ph.module.Lstat(lockFile); err == nil {
		names = append(names, lockFile)
	}
	for _, top := range []string{backendFile, dataDir + "/environment", stateFile, planKeyFile, unitFile, sensitiveFile, outsideFile, installedFile, sourceFile, inputsFile, modulesDir} {
		err := fs.WalkDir(ph.module.FS(), top, func(name string, entry fs.DirEntry, err error) error {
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
	return ph.uploadArchive(run.FileDependencies, ph.module, names)
}

// normaliseInit removes the random parts of init's records: the backend's lineage and
// the order of modules.
func (ph *planPhase) normaliseInit() error {
	var backend map[string]json.RawMessage
	if ph.readJSON(backendFile, &backend) == nil {
		delete(backend, "lineage")
		if err := ph.writeJSON(backendFile, backend); err != nil {
			return err
		}
	}
	var manifest struct{ Modules []map[string]string }
	if ph.readJSON(modulesDir+"/modules.json", &manifest) != nil {
		return nil
	}
	slices.SortFunc(manifest.Modules, func(a, b map[string]string) int { return strings.Compare(a["Key"], b["Key"]) })
	return ph.writeJSON(modulesDir+"/modules.json", manifest)
}

func (w *workspace) readJSON(name string, value any) error {
	data, err := readFile(w.module, name)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, value)
}

// restorePlan installs the saved plan and those files of the dependency bundle that keep accepts, and returns the plan's
// providers. records maps the names of JSON files in the bundle to the pointers that they are decoded into.
func (w *workspace) restorePlan(keep func(name string) bool, records map[string]any) (providers []provider, err error) {
	if err := w.extractArchive(run.FileDependencies, w.module, keep); err != nil {
		return nil, err
	}
	defer w.removeRecords()
	if err := w.readJSON(providersFile, &providers); err != nil {
		return nil, err
	}
	all := map[string]any{planKeyFile: &w.planKey, sensitiveFile: &w.sensitive}
	maps.Copy(all, records)
	for name, value := range all {
		if err := w.readJSON(name, value); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	if slices.ContainsFunc(providers, func(p provider) bool { return !p.isValid() }) {
		return nil, errors.New("invalid provider in the dependency bundle")
	}
	saved, err := w.downloadFile(run.FilePlan)
	if err != nil {
		return nil, err
	}
	if err := w.checkPlanFile(saved); err != nil {
		return nil, err
	}
	w.usePlanKey()
	return providers, os.WriteFile(w.planFile(), saved, 0o600)
}
