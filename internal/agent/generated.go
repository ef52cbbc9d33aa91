package agent

import (
	"io/fs"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/run"
)

// toolFile matches the paths that control the tool or the runner.
var toolFile = lazy.Regexp(`\.(tf|tofu|tfvars)(\.json)?$|/(\.terraform\.lock\.hcl|errored\.tfstate|\.assize|\.terraform(/modules)?)$|` +
	`/(\.assize/hooks|\.terraform/(providers|plugins|plugin_path|environment|terraform\.tfstate|assize-[^/]*|modules/modules\.json))(/|$)`)

// carried reports whether a file that the plan wrote may reach the apply.
func carried(name string) bool {
	return !toolFile().MatchString("/" + name)
}

type fileVersion struct {
	mode           fs.FileMode
	size, modified int64
}

// listFiles returns the files that could be carried to the apply, if there can be one.
func (j *job) listFiles() (map[string]fileVersion, error) {
	if j.Request.PlanOnly {
		return nil, nil
	}
	files := map[string]fileVersion{}
	return files, fs.WalkDir(j.tree.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !carried(name) {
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

// saveGenerated uploads the files that the plan created or changed, such as the output
// of an archive_file data source.
func (j *job) saveGenerated(before map[string]fileVersion) error {
	names, err := j.changedFiles(before)
	if err != nil || len(names) == 0 {
		return err
	}
	return j.uploadArchive(run.FileObserved, j.tree, names)
}

func (j *job) changedFiles(before map[string]fileVersion) ([]string, error) {
	files, err := j.listFiles()
	maps.DeleteFunc(files, func(name string, now fileVersion) bool { return before[name] == now })
	return slices.Sorted(maps.Keys(files)), err
}

func (j *job) restoreGenerated() error {
	if j.Files[run.FileObserved] == "" {
		return nil
	}
	return j.extract(run.FileObserved, j.tree, carried)
}
