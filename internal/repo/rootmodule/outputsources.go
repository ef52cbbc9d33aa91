package rootmodule

import "github.com/assize-iac/assize/internal/tfconfig"

// A Version is the code on disk, with other texts for some files. It has those by their absolute paths, and nil for a
// file that it lacks.
type Version map[string][]byte

func (v Version) newTree() *moduleTree {
	return &moduleTree{tool: "tofu", replaced: v} // OpenTofu loads both .tf and .tofu files
}

// Files returns the files of the module in dir.
func (v Version) Files(dir string) []tfconfig.File { return v.newTree().loadFiles(dir) }

// Source is [ReadSource] for this version.
func (v Version) Source(dirs []string) *Source { return readSource(v.newTree(), dirs) }

// Received lists, for each root variable, the outputs of other stacks that its value is computed from. A name may be
// [secret.AnyOutput].
type Received map[string][]string

// OutputSources lists what an output may be computed from.
type OutputSources struct {
	Outputs     []string // the outputs of other stacks
	HasDownload bool     // an output of a module that is not installed
}

// TraceOutputs returns the sources of each output. It leaves out the variables that are declared sensitive, because the
// tool tracks those.
func (s *Source) TraceOutputs(received Received) map[string]OutputSources {
	tracer := &InputTracer{modules: s.modules, hidden: true, received: Received{}}
	for name, outputs := range received {
		if isSensitive := s.Variables[name]; !isSensitive {
			tracer.received[name] = outputs
		}
	}

	all := map[string]OutputSources{}
	root := s.modules.root
	for name, value := range root.outputs {
		var sources OutputSources
		tracer.metDownload = false
		for _, output := range tracer.findStateOutputs(root, nil, expressionOf(value)) {
			sources.Outputs = append(sources.Outputs, output.name)
		}
		sources.HasDownload = tracer.metDownload
		all[name] = sources
	}
	return all
}
