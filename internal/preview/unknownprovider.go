package preview

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/scan"
)

// checkProviders defers a stack that configures a provider from an unknown value. Most providers
// take that for an unset one, and call a default address or use another login.
func (m *Mirroring) checkProviders() error {
	hasUnknown := func(r scan.Read) bool { return m.readsUnknown(r, nil) }
	// without unknown inputs or outputs, the modules need not be parsed
	if len(m.Inputs) == 0 && !slices.ContainsFunc(m.Reading.Reads, hasUnknown) {
		return nil
	}
	for _, source := range rootmodule.ProviderSources(filepath.Join(m.Root, m.Path), m.DataDir, m.Tool) {
		if m.isUnknown(source.Path) {
			reason := fmt.Sprintf("the argument %s of the provider %s uses an output that is known only after the apply", source.Argument, source.Provider)
			return &DeferError{Reason: reason}
		}
	}
	return nil
}

// isUnknown reports whether the value of a [rootmodule.ProviderSource] has an unknown part.
func (m *Mirroring) isUnknown(path []string) bool {
	if path[0] == "var" {
		return isMarkedAt(m.Inputs[path[1]].Unknown, path[2:])
	}
	return slices.ContainsFunc(m.Reading.Reads, func(r scan.Read) bool {
		return r.Kind == path[1] && r.Name == path[2] && m.readsUnknown(r, path[3:])
	})
}

// readsUnknown reports whether a part of a data source, such as outputs.token, is unknown in the preview.
func (m *Mirroring) readsUnknown(r scan.Read, part []string) bool {
	read, _ := m.outputsFor(r)
	instances := map[string]any{}
	for key, outputs := range read {
		marks := map[string]any{}
		for name, output := range outputs {
			marks[name] = output.AfterUnknown
		}
		instances[key] = map[string]any{"outputs": marks, "values": marks, "nonsensitive_values": marks}
	}

	hasIndex := r.Each || len(part) > 0 && part[0] == ""
	if hasIndex {
		return isMarkedAt(instances, part)
	}
	return isMarkedAt(instances[""], part)
}

// isMarkedAt reports whether a tree of marks has one at, above or below a path.
func isMarkedAt(marks any, path []string) bool {
	for _, key := range path {
		object, isObject := marks.(map[string]any)
		if !isObject || key == "" && object[key] == nil {
			break
		}
		marks = object[key]
	}
	return anyMarked(marks)
}
