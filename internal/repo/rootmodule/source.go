package rootmodule

import (
	"maps"
	"slices"
)

// A Source is the local code of a root module that has not been initialised. It lacks the modules that init would download.
type Source struct {
	Variables, Outputs map[string]bool // by name; the value is true if the declaration is sensitive or ephemeral

	modules *moduleTree
}

// ReadSource reads a root module whose files are in several directories. Local module sources are relative to the first directory.
func ReadSource(tool string, dirs []string) *Source { return readSource(&moduleTree{tool: tool}, dirs) }

func readSource(modules *moduleTree, dirs []string) *Source {
	s := &Source{Variables: map[string]bool{}, Outputs: map[string]bool{}, modules: modules}
	if len(dirs) == 0 {
		return s
	}
	root := s.modules.loadModule(dirs[0])
	for _, dir := range dirs[1:] {
		more := s.modules.loadModule(dir)
		root.blocks = slices.Concat(more.blocks, root.blocks)
		maps.Copy(root.locals, more.locals)
		maps.Copy(root.outputs, more.outputs)
	}
	s.modules.root = root
	for _, block := range root.blocks {
		if declared := map[string]map[string]bool{"variable": s.Variables, "output": s.Outputs}[block.Type]; declared != nil {
			declared[block.Labels[0]] = declared[block.Labels[0]] || isDeclaredSecret(block)
		}
	}
	return s
}

// OutputsUsing returns the sorted outputs that depend on the variables.
func (s *Source) OutputsUsing(variables []string) []string {
	if len(variables) == 0 {
		return nil
	}
	return (&InputTracer{modules: s.modules, inputs: variables}).Outputs()
}
