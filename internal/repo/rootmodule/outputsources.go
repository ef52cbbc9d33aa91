package rootmodule

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Version is the code on disk, with other texts for some files. It has those by their absolute paths, and nil for a
// file that it lacks.
type Version map[string][]byte

// NewVersion returns the version that has files, whose names are relative to root.
func NewVersion(root string, files map[string][]byte) Version {
	v := Version{}
	for name, text := range files {
		v[filepath.Join(root, name)] = text
	}
	return v
}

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

// A StateOutput is an output that the terraform_remote_state blocks of one name read.
type StateOutput struct {
	Block string
	Name  string // may be [secret.AnyOutput]
}

// OutputSources lists the origins of an output's value.
type OutputSources struct {
	States      []StateOutput
	HasVariable bool // one of the traced variables
	HasDownload bool // an output of a module that is not installed
}

// TraceOutputs returns the sources of each output. It leaves out the variables that are declared sensitive, because the
// tool tracks those.
func (s *Source) TraceOutputs(variables []string) map[string]OutputSources {
	return s.traceOutputs(&InputTracer{modules: s.modules, hidden: true}, variables)
}

// TraceCopies is [Source.TraceOutputs] without the attributes that a provider or a downloaded module computes.
func (s *Source) TraceCopies(variables []string) map[string]OutputSources {
	return s.traceOutputs(&InputTracer{modules: s.modules, onlyCopies: true}, variables)
}

func (s *Source) traceOutputs(tracer *InputTracer, variables []string) map[string]OutputSources {
	tracer.received = Received{}
	for _, name := range variables {
		if isSensitive := s.Variables[name]; !isSensitive {
			tracer.received[name] = []string{secret.AnyOutput}
		}
	}

	all := map[string]OutputSources{}
	root := s.modules.root
	for name, value := range root.outputs {
		var sources OutputSources
		tracer.metDownload = false
		for _, output := range tracer.findStateOutputs(root, nil, expressionOf(value)) {
			if strings.HasPrefix(output.read, variableRead("")) {
				sources.HasVariable = true
				continue
			}
			block := output.read[strings.LastIndex(output.read, ".")+1:]
			sources.States = append(sources.States, StateOutput{Block: block, Name: output.name})
		}
		sources.HasDownload = tracer.metDownload
		all[name] = sources
	}
	return all
}

// DescribeReads returns, for each name of a terraform_remote_state block, the sorted expressions that select its state.
func (s *Source) DescribeReads() map[string][]string {
	all := map[string][]string{}
	tracer := &InputTracer{modules: s.modules}
	files := map[string][]tfconfig.File{} // by directory
	for m, block := range s.modules.allBlocks() {
		if block.Type != "data" || block.Labels[0] != "terraform_remote_state" {
			continue
		}
		name := block.Labels[1]
		tracer.trace(m, block, allExpressions(block))
		for e := range tracer.visited {
			dir := e.module.dir
			if files[dir] == nil {
				files[dir] = s.modules.loadFiles(dir)
			}
			all[name] = append(all[name], quoteRange(files[dir], e.at))
		}
		slices.Sort(all[name])
	}
	return all
}

// quoteRange returns the text of a range in one of the files.
func quoteRange(files []tfconfig.File, at hcl.Range) string {
	for _, file := range files {
		if file.Name == at.Filename {
			return string(at.SliceBytes(file.Text))
		}
	}
	return ""
}
