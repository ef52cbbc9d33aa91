package agent

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/run"
)

// toolFile matches the files that control the tool.
var toolFile = lazy.Regexp(`\.(tf|tofu|tfvars)(\.json)?$|^(\.terraform\.lock\.hcl|errored\.tfstate)$`)

// carried reports whether a file that the plan wrote may reach the apply.
func carried(name string) bool {
	if _, below, ok := strings.Cut("/"+name+"/", "/"+dataDir+"/"); ok {
		first, _, _ := strings.Cut(below, "/")
		if below == "modules/" || below == "modules/modules.json/" ||
			slices.Contains([]string{"", "providers", "plugins", "plugin_path", "environment", path.Base(backendFile), path.Base(planFile), path.Base(providersFile)}, first) {
			return false
		}
	}
	return !toolFile().MatchString(path.Base(name))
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
	files, err := j.listFiles()
	maps.DeleteFunc(files, func(name string, now fileVersion) bool { return before[name] == now })
	if err != nil || len(files) == 0 {
		return err
	}
	return j.uploadArchive(run.FileObserved, j.tree, slices.Sorted(maps.Keys(files)))
}

func (j *job) restoreGenerated() error {
	if j.Files[run.FileObserved] == "" {
		return nil
	}
	return j.extract(run.FileObserved, j.tree, carried)
}
