package job

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// committedData holds the state settings that the tool would read from a committed .terraform directory.
type committedData struct {
	Workspace string `json:"-"`
	Backend   struct {
		Type   string
		Config map[string]any
	}
}

// readCommittedData must run before the directory is removed. Most repositories have none.
func (j *job) readCommittedData() (c committedData) {
	data, _ := readFile(j.tree, path.Join(j.dir, backendFile))
	_ = json.Unmarshal(data, &c)
	data, _ = readFile(j.tree, path.Join(j.dir, dataDir, "environment"))
	c.Workspace = strings.TrimSpace(string(data))
	return c
}

// checkCommittedData refuses an initialised repository stack if a clone would use another
// state. The files cannot be followed, because stacks are locked and ordered by their settings.
func (j *job) checkCommittedData() error {
	if j.settings.Instance != "" { // it has its own data directory in a clone too
		return nil
	}
	workspace, err := j.stack.Session().Workspace()
	if err != nil {
		return err
	}
	_, chosen := j.settings.Env["TF_WORKSPACE"]
	if name := j.committed.Workspace; !chosen && workspace == "default" && name != "" && name != workspace {
		return fmt.Errorf("the committed file %s selects the workspace %.100q, but the stack's settings do not; "+
			"set workspace in the stack's .assize.yaml, or remove the file from Git to use the default workspace", path.Join(j.dir, dataDir, "environment"), name)
	}
	kind, config, err := j.stack.Work.Backend()
	if err != nil || kind != j.committed.Backend.Type || len(j.settings.BackendConfig) > 0 {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(j.committed.Backend.Config)) {
		if value, _ := j.committed.Backend.Config[name].(string); value != "" && config[name] == nil {
			return fmt.Errorf("the committed file %s sets the backend's %.100q, but the configuration does not; "+
				"set it in the backend block or in backend_config, and remove the file from Git", path.Join(j.dir, backendFile), name)
		}
	}
	return nil
}
