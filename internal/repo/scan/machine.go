package scan

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/stack"
)

// A Machine holds the inputs of the tool that are known only where it runs.
type Machine struct {
	Root          string // absolute path of the scanned tree
	Getenv        func(name string) string
	BackendConfig []string // extra backend_config entries, applied after those of the stack's settings
}

// dataFileMax limits the size of the files that are read from a data directory, in bytes.
const dataFileMax = 1 << 20

// readDataFile reads a file in the tool's data directory. It returns nil for an unreadable file, and leaves the error
// for the plan to report.
func (m *Machine) readDataFile(dir, dataDir, name string) []byte {
	file := filepath.Join(dataDir, name)
	if !filepath.IsAbs(file) {
		file = filepath.Join(m.Root, filepath.FromSlash(dir), file)
	}
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() || info.Size() > dataFileMax {
		return nil
	}
	data, _ := os.ReadFile(file)
	return data
}

func (m *Machine) readSelection(dir, dataDir string) string {
	return strings.TrimSpace(string(m.readDataFile(dir, dataDir, stack.SelectionFile)))
}

// readBackend returns the location with which a data directory was last initialised.
func (m *Machine) readBackend(dir, dataDir string) (p location, ok bool) {
	var record struct {
		Backend struct {
			Type   string
			Config map[string]any
		}
	}
	if json.Unmarshal(m.readDataFile(dir, dataDir, stack.BackendFile), &record) != nil {
		return p, false
	}
	return configuredLocation(record.Backend.Type, record.Backend.Config), true
}

// readConfig reads a backend file, which may be outside the root.
func (m *Machine) readConfig(entry string) config {
	if !filepath.IsAbs(entry) {
		entry = filepath.Join(m.Root, filepath.FromSlash(entry))
	}
	host := &scanner{tree: &tree{files: hostFS{}, verbatim: true}}
	return host.readConfig(strings.TrimPrefix(slashPath(entry), "/"))
}
