package local

import (
	"context"
	"path/filepath"
	"sync"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/stack"
)

// A lazyGraph scans a repository only if a single-stack command needs its graph.
type lazyGraph struct {
	once  sync.Once
	graph stack.Graph
}

func (g *lazyGraph) set(graph stack.Graph) { g.once.Do(func() { g.graph = graph }) }

func (g *lazyGraph) get(cfg repo.Config) stack.Graph {
	g.once.Do(func() {
		// Another stack's error must not fail this one. Outputs named like credentials are still masked.
		if r, err := repo.Load(context.Background(), cfg); err == nil {
			g.graph = r.Graph
		}
	})
	return g.graph
}

// sensitiveReads returns the names of the outputs that the job's dependencies declare sensitive.
func (j *Job) sensitiveReads() (names []string) {
	for _, k := range j.driver.graph.get(j.Config).Dependencies(j.Key) {
		names = append(names, rootmodule.SensitiveOutputs(filepath.Join(j.Config.Root, k.Path))...)
	}
	return names
}
