package checkout

import (
	"context"
	"path/filepath"
	"sync"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/stack"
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

// sensitiveReads returns the names of the outputs that the job's dependencies declare sensitive.
func (j *Job) sensitiveReads() (names []string) {
	for _, k := range j.driver.graph.get(j.Config).Dependencies(j.Key) {
		names = append(names, rootmodule.SensitiveOutputs(filepath.Join(j.Config.Root, k.Path))...)
	}
	return names
}
