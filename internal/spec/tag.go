package spec

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/spec/attribute"
)

// TagVariablePrefix begins the name of the variable that records a tag's value in the generated configuration, and so
// in a saved plan. The tools reserve names such as version and count.
const TagVariablePrefix = "assize_tag_"

// DeclaredTags returns the names of the @tag attributes of the specification in dir. It skips unreadable files, which
// the evaluation reports.
func DeclaredTags(dir string) []string {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil
	}
	module := &reader{script: script{Files: map[string][]byte{}}, root: dir}
	if module.findModule(dir) != nil {
		return nil
	}

	var names []string
	for ; ; dir = filepath.Dir(dir) {
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			if !isCUEFile(e.Name()) {
				continue
			}
			if data, _ := readFile(filepath.Join(dir, e.Name()), textMax); clause().Match(data) {
				names = append(names, attribute.Tags(data)...)
			}
		}
		if dir == module.root {
			return names
		}
	}
}

// tagAssignments returns the tags in the form that CUE's loader takes.
func (s *script) tagAssignments() []string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(s.Tags)) {
		all = append(all, name+"="+s.Tags[name])
	}
	return all
}

// tagVariables returns the variable blocks that record the tags, or nil if none is set.
func (s *script) tagVariables() map[string]any {
	if len(s.Tags) == 0 {
		return nil
	}
	all := map[string]any{}
	for name, value := range s.Tags {
		all[TagVariablePrefix+name] = map[string]any{"type": "string", "default": value}
	}
	return all
}
