package checkout

import (
	"context"
	"path/filepath"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A lazyGraph scans a repository only if a single-stack command needs its graph.
type lazyGraph struct {
	once       sync.Once
	repository *repo.Repository
	err        error
}

func (g *lazyGraph) set(r *repo.Repository) { g.once.Do(func() { g.repository = r }) }

func (g *lazyGraph) load(cfg repo.Config) (*repo.Repository, error) {
	g.once.Do(func() { g.repository, g.err = repo.Load(context.Background(), cfg) })
	return g.repository, g.err
}

// get returns the repository's graph, or an empty graph if the scan fails, because the error may concern
// another stack. Without the graph, outputs that are named like credentials are still masked.
func (g *lazyGraph) get(cfg repo.Config) stack.Graph {
	if r, err := g.load(cfg); err == nil {
		return r.Graph
	}
	return stack.Graph{}
}

// declareOutputs returns how the job's present and former dependencies declare their outputs.
func (j *Job) declareOutputs() (all secret.Declarations) {
	graph := j.driver.graph.get(j.Config)
	dependencies := graph.Dependencies(j.Key)
	for _, former := range graph.FormerReads(j.Key, j.Stack.FormerReads(), nil) {
		if k, err := stack.ParseKey(former); err == nil {
			dependencies = append(dependencies, k)
		}
	}

	var names []string
	for _, k := range dependencies {
		outputs := j.outputsOf(k.Path)
		all = all.With(outputs.declared)
		names = append(names, outputs.names...)
	}
	removed := slices.DeleteFunc(j.Stack.Secrets.StoredOutputs(), func(name string) bool { return slices.Contains(names, name) })
	all.Sensitive = append(all.Sensitive, j.formerlySensitive(removed)...)
	return all
}

// dependencyOutputs describes the output blocks of one dependency.
type dependencyOutputs struct {
	names    []string
	declared secret.Declarations
}

func (j *Job) outputsOf(path string) dependencyOutputs {
	if j.outputs == nil {
		j.outputs = map[string]dependencyOutputs{}
	}
	if _, read := j.outputs[path]; !read {
		dir := filepath.Join(j.Config.Root, path)
		j.outputs[path] = dependencyOutputs{names: rootmodule.DeclaredOutputs(dir), declared: rootmodule.OutputSensitivity(dir)}
	}
	return j.outputs[path]
}

// formerlySensitive returns those of the removed outputs that were declared sensitive before the change. It searches
// every edited file, because the change may delete the dependency altogether.
func (j *Job) formerlySensitive(removed []string) []string {
	if len(removed) == 0 {
		return nil
	}
	var files []tfconfig.File
	for name, text := range j.driver.formerCode.get(context.Background(), j) {
		if tfconfig.IsNative(name) {
			files = append(files, tfconfig.File{Name: name, Text: text})
		}
	}
	return slices.DeleteFunc(rootmodule.SensitivityIn(files).Sensitive, func(name string) bool { return !slices.Contains(removed, name) })
}
