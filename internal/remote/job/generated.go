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

	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/remote/attempt/archive"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

var (
	// toolFile matches the paths that control the tool or the runner in any directory.
	toolFile = lazy.Regexp(`/(\.terraform\.lock\.hcl|errored\.tfstate|\.assize|\.terraform(/modules)?)$|` +
		`/(\.assize/hooks|\.terraform/(providers|plugins|plugin_path|environment|terraform\.tfstate|assize-[^/]*|modules/modules\.json))(/|$)`)
	variableFile = lazy.Regexp(`\.tfvars(\.json)?$`)
)

// Entries of the archive of generated files that are the runner's own, in the working directory.
const (
	deletedEntry   = dataDir + "/assize-deleted.json"
	temporaryEntry = dataDir + "/assize-temporary.tar.gz"
)

// reachesApply reports whether a change that the plan made to a file may reach the apply.
func (j *job) reachesApply(name string) bool {
	return !toolFile().MatchString("/"+name) && !j.configuresModule(name)
}

// configuresModule reports whether a path is a configuration or variable file of a module.
func (j *job) configuresModule(name string) bool {
	dir := path.Dir(name)
	return (tfconfig.HasExtension(name) || variableFile().MatchString(name)) &&
		(dir == j.dir || j.moduleDirs[dir] || strings.Contains("/"+name, "/"+dataDir+"/"))
}

type fileVersion struct {
	mode           fs.FileMode
	size, modified int64
}

// listFiles returns the files of the configuration, if there can be an apply.
func (j *job) listFiles() (map[string]fileVersion, error) {
	if j.Request.PlanOnly {
		return nil, nil
	}
	return j.listTree()
}

// listTree returns the files of the configuration, without those that control the tool.
func (j *job) listTree() (map[string]fileVersion, error) {
	files := map[string]fileVersion{}
	return files, fs.WalkDir(j.tree.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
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
func (j *job) listOriginal() (err error) {
	j.original, err = j.listFiles()
	j.moduleDirs = map[string]bool{}
	for name := range j.original {
		if tfconfig.HasExtension(name) {
			j.moduleDirs[path.Dir(name)] = true
		}
	}
	return err
}

// saveGenerated uploads the plan's file changes, such as the output of an archive_file data source.
// saved is the plan's archive.
func (j *job) saveGenerated(before map[string]fileVersion, saved []byte) error {
	if j.Request.PlanOnly {
		return nil
	}
	files, err := j.listFiles()
	if err != nil {
		return err
	}
	var names, dropped, deleted []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		switch {
		case before[name] == files[name] || name == path.Join(j.dir, generatedConfig):
		case j.reachesApply(name):
			names = append(names, name)
		default:
			dropped = append(dropped, name)
		}
	}
	if len(dropped) > 0 {
		j.reportWarning("The plan changed configuration or variable files", "The apply does not see the changes to "+
			stack.Abbreviate(dropped, 5)+". If it needs them, write them to a directory that is not a module.")
	}
	for _, name := range slices.Sorted(maps.Keys(j.original)) {
		if now, exists := files[name]; !exists || now.mode.IsDir() != j.original[name].mode.IsDir() {
			deleted = append(deleted, name)
		}
	}
	if len(deleted) > 0 {
		if err := j.writeJSON(deletedEntry, deleted); err != nil {
			return err
		}
		names = append(names, path.Join(j.dir, deletedEntry))
	}
	if packed, err := j.packTemporary(saved); err != nil {
		return err
	} else if packed {
		names = append(names, path.Join(j.dir, temporaryEntry))
	}
	if len(names) == 0 {
		return nil
	}
	return j.uploadArchive(run.FileObserved, j.tree, names)
}

// changedFiles returns the files that differ from a listing and can reach the apply.
func (j *job) changedFiles(before map[string]fileVersion) ([]string, error) {
	files, err := j.listFiles()
	maps.DeleteFunc(files, func(name string, now fileVersion) bool { return before[name] == now || !j.reachesApply(name) })
	return slices.Sorted(maps.Keys(files)), err
}

func (j *job) restoreGenerated() error {
	if j.Files[run.FileObserved] == "" {
		return nil
	}
	data, err := j.downloadFile(run.FileObserved)
	if err != nil {
		return err
	}
	if err := j.listOriginal(); err != nil {
		return err
	}
	own := func(name string) bool {
		return name == path.Join(j.dir, deletedEntry) || name == path.Join(j.dir, temporaryEntry)
	}
	if err = archive.Unpack(bytes.NewReader(data), j.tree, own); err == nil {
		err = j.useEntry(deletedEntry, j.repeatDeletions)
		if err == nil {
			err = j.useEntry(temporaryEntry, j.unpackTemporary)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot restore the files that the plan generated: %w", err)
	}
	if err = archive.Unpack(bytes.NewReader(data), j.tree, j.reachesApply); err != nil {
		return fmt.Errorf("cannot restore the files that the plan generated: %w", err)
	}
	return nil
}

// useEntry passes one of the runner's entries to use, if it exists, and removes it.
func (j *job) useEntry(name string, use func([]byte) error) error {
	data, err := readFile(j.module, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if err := j.module.Remove(name); err != nil {
		return err
	}
	return use(data)
}

func (j *job) repeatDeletions(list []byte) error {
	var names []string
	if err := json.Unmarshal(list, &names); err != nil {
		return err
	}
	for _, name := range slices.Backward(names) { // files before their directory
		if was, ok := j.original[name]; ok && j.reachesApply(name) {
			// A directory stays if it holds a file that is not carried.
			if err := j.tree.Remove(name); err != nil && !was.mode.IsDir() {
				return err
			}
		}
	}
	return nil
}
