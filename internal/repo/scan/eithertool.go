package scan

import (
	"slices"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// hasTofuFile reports whether the tools read different files in dir.
func (s *scanner) hasTofuFile(dir string) bool {
	return slices.ContainsFunc(s.dirs[dir], tfconfig.IsTofuOnly)
}

// addTerraformInputs makes a stack without a tool setting depend on what Terraform reads too.
// Its state or the environment may select Terraform, which ignores .tofu files.
func (s *scanner) addTerraformInputs(st *stack.Stack, e settings.Effective, modules []*directory, b *stackBuild) {
	dir := st.Key.Path
	differs := s.hasTofuFile(dir) || slices.ContainsFunc(modules, func(m *directory) bool { return s.hasTofuFile(m.path) })
	if !differs || e.Tool != "" || s.Tool != "tofu" || len(s.readAs(dir, "terraform").files) == 0 {
		return
	}
	other := stackBuild{modules: b.modules}
	e.Tool = "terraform"
	s.buildInstance(dir, e, &other)
	read := other.stacks[0]
	for _, call := range read.Calls {
		if !slices.Contains(st.Calls, call) {
			st.Calls = append(slices.Clip(st.Calls), call)
		}
	}
	st.Reads = sortedStates(slices.Concat(st.Reads, read.Reads))
	st.NamedReads = slices.Concat(st.NamedReads, read.NamedReads)
	st.WatchPaths = sortedSet(slices.Concat(st.WatchPaths, read.WatchPaths))
	st.WatchGlobs = sortedSet(slices.Concat(st.WatchGlobs, read.WatchGlobs))
	st.Inputs = sortedSet(slices.Concat(st.Inputs, read.Inputs))
	st.Mentioned = sortedSet(slices.Concat(st.Mentioned, read.Mentioned))
}
