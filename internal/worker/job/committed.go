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

// readCommittedData reads the backend and the workspace from a .terraform directory that was committed to Git, which is
// rare. It must run before the runner removes that directory.
func (w *stackWorkspace) readCommittedData() (c committedData) {
	data, _ := readFile(w.tree, path.Join(w.dir, backendFile))
	_ = json.Unmarshal(data, &c)
	data, _ = readFile(w.tree, path.Join(w.dir, dataDir, "environment"))
	c.Workspace = strings.TrimSpace(string(data))
	return c
}

// checkCommittedData runs after init. It refuses a stack whose committed .terraform directory would select another
// state in a developer's clone. The runner cannot obey the committed files, because stacks are locked and ordered by
// the state that their settings name.
func (ph *planPhase) checkCommittedData() error {
	// Skip the check for an instance of a stack. An instance has its own data directory, even in a developer's clone,
	// so it never uses the committed .terraform directory.
	if ph.settings.Instance != "" {
		return nil
	}
	workspace, err := ph.stack.Session().Workspace()
	if err != nil {
		return err
	}
	_, chosen := ph.settings.Env["TF_WORKSPACE"]
	if name := ph.committed.Workspace; !chosen && workspace == "default" && name != "" && name != workspace {
		return fmt.Errorf("the committed file %s selects the workspace %.100q, but the stack's settings do not; "+
			"set workspace in the stack's .assize.yaml, or remove the file from Git to use the default workspace", path.Join(ph.dir, dataDir, "environment"), name)
	}
	kind, config, err := ph.stack.Work.Backend()
	if err != nil || kind != ph.committed.Backend.Type || len(ph.settings.BackendConfig) > 0 {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(ph.committed.Backend.Config)) {
		if value, _ := ph.committed.Backend.Config[name].(string); value != "" && config[name] == nil {
			return fmt.Errorf("the committed file %s sets the backend's %.100q, but the configuration does not; "+
				"set it in the backend block or in backend_config, and remove the file from Git", path.Join(ph.dir, backendFile), name)
		}
	}
	return nil
}
