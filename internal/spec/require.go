package spec

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"cuelang.org/go/cue/cuecontext"

	"github.com/assize-iac/assize/internal/spec/schema"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// clause matches the package clause of a specification's file.
var clause = lazy.Regexp(`(?m)^\x{FEFF}?\s*package\s+` + Package + `\b`)

// In reports whether a directory holds a specification: a file of the package estate. Unreadable
// files do not count.
func In(dir string) bool {
	names, _ := filepath.Glob(filepath.Join(dir, "*.cue"))
	return slices.ContainsFunc(names, func(name string) bool {
		data, err := readFile(name, textMax)
		return err == nil && clause().Match(data)
	})
}

// A Required lists a specification's prerequisites for evaluation.
type Required struct {
	Config []byte // configuration that requires the providers, and nothing else
	Locked bool   // some of them have versions, which a lock file pins

	Imports map[string]string // where each provider is imported, by its source address: file:line:column
}

// providerRequirements returns a configuration that only fetches the imported providers. No schema is known
// yet, so versions are evaluated against stub packages that allow everything, and only $version
// takes effect.
func (s *source) providerRequirements() (Required, error) {
	stubs := map[string][]byte{}
	for source := range s.imports {
		stubs[packageFile(source)] = []byte(schema.Stub(PackageName(source), source))
	}
	instance := s.loadInstance(stubs, nil)
	if instance.Err != nil {
		return Required{}, s.convertError(instance.Err)
	}
	found := surveySpecification(cuecontext.New().BuildInstance(instance), Toolbox{})
	c, locked, imports := &compiler{src: s}, false, map[string]string{}
	for _, source := range slices.Sorted(maps.Keys(s.imports)) {
		if strings.Count(source, "/") != 2 {
			return Required{}, s.unknownImport(source)
		}
		if source != Functions {
			c.requireProvider(c.localName(source), map[string]any{"source": source})
			imports[source] = s.formatPosition(s.imports[source])
			locked = locked || !isBuiltin(source)
		}
	}
	for _, t := range found.providers {
		if source := t.source; !isBuiltin(source) {
			c.requireProvider(c.localName(source), providerRequirement(t.value, source))
		}
	}
	config, err := c.encodeConfiguration()
	return Required{Config: config, Locked: locked, Imports: imports}, err
}
