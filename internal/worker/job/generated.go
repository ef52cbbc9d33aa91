package job

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

var (
	// toolFile matches the paths that control the tool or the runner in any directory.
	toolFile = lazy.Regexp(`/(\.terraform\.lock\.hcl|errored\.tfstate|\.assize|\.terraform(/modules)?)$|` +
		`/(\.assize/hooks|\.terraform/(providers|plugins|plugin_path|environment|terraform\.tfstate|assize-[^/]*|modules/modules\.json))(/|$)`)
	variableFile = lazy.Regexp(`\.tfvars(\.json)?$`)
)

// The runner adds these entries, in the tool's working directory, to the archive of files that the plan generated. They
// list the files that the plan deleted, and hold the files that it wrote to /tmp.
const (
	deletedEntry   = dataDir + "/assize-deleted.json"
	temporaryEntry = dataDir + "/assize-temporary.tar.gz"
)

// reachesApply reports whether a file that changed during the plan may be carried over to the apply phase.
func (w *stackWorkspace) reachesApply(name string) bool {
	return !toolFile().MatchString("/"+name) && !w.configuresModule(name)
}

// configuresModule reports whether a path is a configuration or variable file of a module.
func (w *stackWorkspace) configuresModule(name string) bool {
	dir := path.Dir(name)
	return (tfconfig.HasExtension(name) || variableFile().MatchString(name)) &&
		(dir == w.dir || w.moduleDirs[dir] || strings.Contains("/"+name, "/"+dataDir+"/"))
}

type fileVersion struct {
	mode           fs.FileMode
	size, modified int64
}

// listFiles returns the files of the configuration, or nil in a run that is never applied.
func (w *stackWorkspace) listFiles() (map[string]fileVersion, error) {
	if w.Request.PlanOnly {
		return nil, nil
	}
	return w.listTree()
}

// listTree returns the files of the configuration, except the files that control the tool.
func (w *stackWorkspace) listTree() (map[string]fileVersion, error) {
	files := map[string]fileVersion{}
	return files, fs.WalkDir(w.tree.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || toolFile().MatchString("/"+name) {
			return err
		}
		info, err := entry.Info()
		if entry.IsDir() {
			files[name] = fileVersion{mode: fs.ModeDir}
		} else if err == nil {
			files[name] = fileVersion{info.Mode(), info.Size(), info.ModTime().UnixNano()}
		}
		return err
	})
}

// listOriginal records the files and module directories before any user code has run.
func (w *stackWorkspace) listOriginal() (err error) {
	w.original, err = w.listFiles()
	w.moduleDirs = map[string]bool{}
	for name := range w.original {
		if tfconfig.HasExtension(name) {
			w.moduleDirs[path.Dir(name)] = true
		}
	}
	return err
}

// saveGenerated uploads the files that changed during the plan, such as the output of an archive_file data source, so that
// the apply can restore them. saved is the unencrypted plan file.
func (ph *planPhase) saveGenerated(before map[string]fileVersion, saved []byte) error {
	if ph.Request.PlanOnly {
		return nil
	}
	files, err := ph.listFiles()
	if err != nil {
		return err
	}
	var names, dropped, deleted []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		switch {
		case before[name] == files[name] || name == path.Join(ph.dir, generatedConfig):
		case ph.reachesApply(name):
			names = append(names, name)
		default:
			dropped = append(dropped, name)
		}
	}
	if len(dropped) > 0 {
		ph.reportWarning("The plan changed configuration or variable files", "The apply does not see the changes to "+
			stack.Abbreviate(dropped, 5)+". If it needs them, write them to a directory that is not a module.")
	}
	for _, name := range slices.Sorted(maps.Keys(ph.original)) {
		if now, exists := files[name]; !exists || now.mode.IsDir() != ph.original[name].mode.IsDir() {
			deleted = append(deleted, name)
		}
	}
	if len(deleted) > 0 {
		if err := ph.writeJSON(deletedEntry, deleted); err != nil {
			return err
		}
		names = append(names, path.Join(ph.dir, deletedEntry))
	}
	if packed, err := ph.packTemporary(saved); err != nil {
		return err
	} else if packed {
		names = append(names, path.Join(ph.dir, temporaryEntry))
	}
	if len(names) == 0 {
		return nil
	}
	return ph.uploadArchive(run.FileObserved, ph.tree, names)
}

// changedFiles returns the files that differ from a listing and can reach the apply.
func (ph *planPhase) changedFiles(before map[string]fileVersion) ([]string, error) {
	files, err := ph.listFiles()
	maps.DeleteFunc(files, func(name string, now fileVersion) bool { return before[name] == now || !ph.reachesApply(name) })
	return slices.Sorted(maps.Keys(files)), err
}

func (ph *applyPhase) restoreGenerated() error {
	if ph.Files[run.FileObserved] == "" {
		return nil
	}
	data, err := ph.downloadFile(run.FileObserved)
	if err != nil {
		return err
	}
	if err := ph.listOriginal(); err != nil {
		return err
	}
	own := func(name string) bool {
		return name == path.Join(ph.dir, deletedEntry) || name == path.Join(ph.dir, temporaryEntry)
	}
	if err = archive.Unpack(bytes.NewReader(data), ph.tree, own); err == nil {
		err = ph.useEntry(deletedEntry, ph.repeatDeletions)
		if err == nil {
			err = ph.useEntry(temporaryEntry, ph.unpackTemporary)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot restore the files that the plan generated: %w", err)
	}
	if err = archive.Unpack(bytes.NewReader(data), ph.tree, ph.reachesApply); err != nil {
		return fmt.Errorf("cannot restore the files that the plan generated: %w", err)
	}
	return nil
}

// useEntry reads and removes a file that the plan phase stored for the apply, and calls the function use with its
// content. It does nothing if the file does not exist.
func (ph *applyPhase) useEntry(name string, use func([]byte) error) error {
	data, err := readFile(ph.module, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if err := ph.module.Remove(name); err != nil {
		return err
	}
	return use(data)
}

func (ph *applyPhase) repeatDeletions(list []byte) error {
	var names []string
	if err := json.Unmarshal(list, &names); err != nil {
		return err
	}
	for _, name := range slices.Backward(names) { // reverse order removes files before their directory
		if was, ok := ph.original[name]; ok && ph.reachesApply(name) {
			// Removing a directory may fail, because it can still hold a file whose deletion must not reach the apply.
			if err := ph.tree.Remove(name); err != nil && !was.mode.IsDir() {
				return err
			}
		}
	}
	return nil
}
