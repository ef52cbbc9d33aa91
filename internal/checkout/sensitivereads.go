package checkout

import (
	"context"
	"path"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/outputindex"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/masking"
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
// another stack. Without the graph, the states themselves say which outputs are sensitive.
func (g *lazyGraph) get(cfg repo.Config) stack.Graph {
	if r, err := g.load(cfg); err == nil {
		return r.Graph
	}
	return stack.Graph{}
}

// findDependencies returns the job's present and former dependencies.
func (j *Job) findDependencies() []stack.Key {
	graph := j.driver.graph.get(j.Config)
	dependencies := graph.Dependencies(j.Key)
	for _, former := range graph.FormerReads(j.Key, j.Stack.FormerReads(), nil) {
		if k, err := stack.ParseKey(former); err == nil {
			dependencies = append(dependencies, k)
		}
	}
	return dependencies
}

func (j *Job) indexOutputs() *outputindex.Index {
	if j.outputs == nil {
		j.outputs = outputindex.New(j.driver.graph.get(j.Config), j.Config.UnitOptions(), nil)
	}
	return j.outputs
}

// indexFormerOutputs returns the index of the code before the change, or nil if the change cannot have edited one of
// the dependencies.
func (j *Job) indexFormerOutputs(dependencies []stack.Key) *outputindex.Index {
	if j.formerOutputs != nil || len(dependencies) == 0 {
		return j.formerOutputs
	}
	graph := j.driver.graph.get(j.Config)
	root, edited := j.readFormerCode()
	isRelevant := false
	for name := range edited {
		if !tfconfig.HasExtension(name) {
			continue
		}
		owners := graph.In(path.Dir(name)) // a module has none
		isRelevant = isRelevant || len(owners) == 0 || slices.ContainsFunc(owners, func(k stack.Key) bool { return slices.Contains(dependencies, k) })
	}
	if isRelevant {
		j.formerOutputs = outputindex.New(graph, j.Config.UnitOptions(), rootmodule.NewVersion(root, edited))
	}
	return j.formerOutputs
}

func (j *Job) listDependencies() (all []masking.Dependency) {
	graph := j.driver.graph.get(j.Config)
	for _, k := range j.findDependencies() {
		upstream, _ := graph.Stack(k)
		all = append(all, masking.Dependency{States: upstream.States(), Outputs: j.indexOutputs().Names(k)})
	}
	return all
}

// declareOutputs returns how the job's present and former dependencies declare their outputs, before and after the change.
func (j *Job) declareOutputs() secret.Declarations {
	dependencies := j.findDependencies()
	all := j.indexOutputs().Declare(j.Key, dependencies)
	if index := j.indexFormerOutputs(dependencies); index != nil {
		all = all.WithFormer(index.Declare(j.Key, dependencies))
	}
	return j.declareRemoved(all, dependencies)
}

// declareRemoved adds the outputs that the stack has read, and that their owners no longer have. It searches every edited
// file for their former declarations, because the change may delete the dependency altogether. The edited files do not
// show where an undeclared output came from, so it may have passed on a secret if there was any.
func (j *Job) declareRemoved(all secret.Declarations, dependencies []stack.Key) secret.Declarations {
	isElsewhere := func(name string) bool { return j.indexOutputs().HasOutput(dependencies, name) }
	removed := slices.DeleteFunc(j.Stack.Secrets.StoredOutputs(), isElsewhere)
	removed = append(removed, j.Stack.Secrets.UndeclaredOutputs()...)
	if len(removed) == 0 {
		return all
	}
	var files []tfconfig.File
	_, edited := j.readFormerCode()
	for name, text := range edited {
		if tfconfig.IsNative(name) {
			files = append(files, tfconfig.File{Name: name, Text: text})
		}
	}
	former := rootmodule.SensitivityIn(files)
	hadSecrets := all.HasSecrets() || former.HasSecrets()
	for _, name := range removed {
		switch {
		case slices.Contains(former.Sensitive, name):
			all.Sensitive = append(all.Sensitive, name)
		case hadSecrets && !slices.Contains(former.Public, name) && !isElsewhere(name): // the lookup covers a namesake
			all.Passed = append(all.Passed, name)
		}
	}
	return all
}
