package binding

import (
	"archive/zip"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// HashOutputs returns a salted digest of each upstream output that the configuration
// refers to. Outputs that are unknown in a preview are left out.
func (bd *Binder) HashOutputs(reads []plan.StateRead, salt string) (map[string]string, error) {
	if len(reads) == 0 {
		return bd.sources.Passed.Digests(salt), nil
	}
	sources, err := bd.work.Sources()
	if err != nil {
		return nil, err
	}
	graph := tfconfig.New(sources)
	digests := map[string]string{}
	maps.Copy(digests, bd.sources.Passed.Digests(salt))
	for _, r := range reads {
		used := usedOutputs(graph, r)
		for name, value := range r.Outputs {
			if used(name) {
				digests[r.Address+".outputs."+name] = hashing.Values(salt, value)
			}
		}
	}
	return digests, nil
}

// unusedOutputsMax limits the result of [UnusedOutputs], so that it fits into the result
// that a remote job reports. Outputs beyond the limit count as used.
const unusedOutputsMax = 800

// usedOutputs returns a function that reports whether the configuration refers to an output of the other state that r
// reads.
func usedOutputs(graph *tfconfig.Graph, r plan.StateRead) func(name string) bool {
	names, all := graph.UsedOutputs(tfconfig.StateRead{Module: r.Module, Type: r.Type, Name: r.Name, Key: r.Key})
	return func(name string) bool { return all || slices.Contains(names, name) }
}

// UnusedOutputs returns the [run.OutputID] of each upstream output that a plan has read but that its
// configuration does not refer to. The outputs that a module reads count as used if sources lacks that module.
func UnusedOutputs(sources tfconfig.Sources, document []byte) (ids []string) {
	reads, err := plan.StateReads(document)
	if err != nil || len(reads) == 0 {
		return nil
	}
	graph := tfconfig.New(sources)
	for _, r := range reads {
		used := usedOutputs(graph, r)
		for _, name := range slices.Sorted(maps.Keys(r.Outputs)) {
			if sources[r.Module] != nil && !used(name) && len(ids) < unusedOutputsMax {
				ids = append(ids, run.OutputID(r.Address, name))
			}
		}
	}
	return ids
}

// PlannedSources returns the configuration files that a plan file contains, by module key
// and name, as [workdir.Dir.Sources] does for a directory. It fails for an encrypted plan.
func PlannedSources(planFile string) (tfconfig.Sources, error) {
	archive, err := zip.OpenReader(planFile)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	sources := tfconfig.Sources{}
	for _, f := range archive.File {
		key, ok := strings.CutPrefix(path.Dir(f.Name), "tfconfig/m-")
		if !ok {
			continue
		}
		if sources[key] == nil {
			sources[key] = map[string][]byte{}
		}
		if sources[key][path.Base(f.Name)], err = fs.ReadFile(archive, f.Name); err != nil {
			return nil, err
		}
	}
	return sources, nil
}
