package rootmodule

// Received lists, for each root variable, the outputs of other stacks that its value is computed from. A name may be
// [secret.AnyOutput].
type Received map[string][]string

// OutputSources lists what an output may be computed from.
type OutputSources struct {
	Outputs     []string // the outputs of other stacks
	HasDownload bool     // an output of a module that is not installed
}

// TraceOutputs returns the sources of each output of a root module whose files are in dirs. It leaves out the variables
// that are declared sensitive, because the tool tracks those.
func TraceOutputs(dirs []string, received Received) map[string]OutputSources {
	source := ReadSource("tofu", dirs)
	tracer := &InputTracer{modules: source.modules, hidden: true, received: Received{}}
	for name, outputs := range received {
		if isSensitive := source.Variables[name]; !isSensitive {
			tracer.received[name] = outputs
		}
	}

	all := map[string]OutputSources{}
	root := source.modules.root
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
