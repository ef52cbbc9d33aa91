package repo

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/settings"
)

const workspaceVariable = "TF_WORKSPACE"

// selectionMax limits the size of the file in which the tool stores the selected workspace.
const selectionMax = 1024

// scannedSettings is instanceSettings with the workspace that the tool will really use, which
// decides the addresses of states and therefore the dependencies.
func (c Config) scannedSettings(dir string) ([]settings.Effective, []string, error) {
	all, warnings, err := c.instanceSettings(dir)
	if !c.local {
		return all, warnings, err
	}
	for i, e := range all {
		if _, own := e.Env[workspaceVariable]; own || e.Workspace != "" || len(e.BackendConfig) > 0 {
			continue
		}
		name := os.Getenv(workspaceVariable)
		if name == "" && e.Instance == "" { // an instance has its own data directory
			name = c.selectedWorkspace(dir)
		}
		if name != "" && name != "default" {
			all[i].Env = map[string]settings.PerMode{workspaceVariable: {Plan: &name}}
			maps.Copy(all[i].Env, e.Env)
		}
	}
	return all, warnings, err
}

// selectedWorkspace returns the workspace that the tool's "workspace select" has chosen in dir, or "".
func (c Config) selectedWorkspace(dir string) string {
	data := cmp.Or(os.Getenv("TF_DATA_DIR"), ".terraform")
	if !filepath.IsAbs(data) {
		data = filepath.Join(c.Root, filepath.FromSlash(dir), data)
	}
	file := filepath.Join(data, "environment")
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() || info.Size() > selectionMax {
		return ""
	}
	name, _ := os.ReadFile(file) // the plan reports an unreadable one
	return strings.TrimSpace(string(name))
}
