// Package spec compiles a CUE specification (package "estate") to one OpenTofu JSON
// configuration file. The caller supplies the provider schemas. Evaluation may not
// terminate, so it runs in a child process with resource limits ([Evaluation]).
//
// Each resource attribute carries its address in a definition next to its value. The
// address survives ordinary CUE references and is emitted as an OpenTofu expression
// (docs/guides/spec.md). A value that only the tool knows is an ambiguous disjunction
// ([schema.Unknown]), so CUE itself refuses to compute with it.
package spec

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/spec/naming"
	"github.com/assize-iac/assize/internal/spec/schema"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Package is the CUE package name of a specification.
const Package = "estate"

// A Specification is the compiled form of one directory.
type Specification struct {
	Config  []byte              // the tools' JSON configuration; deterministic
	Places  map[string]Position // source locations, by the tool's address
	Counts  Counts
	Refresh Refresh // the value of $settings.refresh in the specification
}

// A Refresh controls when a plan refreshes the state. The zero value always refreshes.
type Refresh struct {
	Never bool
	Age   time.Duration // skip if a refresh this recent found no changes; 0 never skips
}

// A Position is a location in a specification.
type Position struct {
	Path string // a CUE path, such as web.front
	File string // relative to the directory; "" if unknown
	Line int
}

// Is reports whether a CUE path is the position's path. List indexes may be in brackets.
func (p Position) Is(path string) bool { return p.Path == path || p.Path == naming.Dotted(path) }

// Counts are the numbers of items in a specification.
type Counts struct{ Resources, Data, Ephemeral, Calls, Outputs, Providers int }

// String returns the summary line of a successfully evaluated specification.
func (c Counts) String() string {
	return fmt.Sprintf("%d resources, %d data sources, %d ephemeral, %d function calls, %d outputs across %d providers",
		c.Resources, c.Data, c.Ephemeral, c.Calls, c.Outputs, c.Providers)
}

// A Toolbox holds the schemas and functions available to a specification.
type Toolbox struct {
	Providers map[string]*schema.Provider // by source address
	Functions map[string]*schema.Function // of the tool itself, by name
}

// A Root is a directory that holds a specification.
type Root struct {
	Dir  string
	Name string            // display name, such as "."
	Tags map[string]string // the values of @tag attributes; each name must be one of [DeclaredTags]
}

// Tools holds the output of "providers schema -json" and "metadata functions -json" for one
// configuration.
type Tools struct{ Schemas, Functions json.RawMessage }

// Decode parses the tool's output for the wanted types; nil selects all.
func (t Tools) Decode(wanted func(typ string) bool) (Toolbox, error) {
	decoded, err := schema.Decode(t.Schemas, wanted)
	if err != nil {
		return Toolbox{}, err
	}
	var f struct {
		All map[string]*schema.Function `json:"function_signatures"`
	}
	if err := json.Unmarshal(t.Functions, &f); err != nil {
		return Toolbox{}, problem.New(api.Unavailable, "cannot parse the tool's function signatures: %w", err)
	}
	return Toolbox{Providers: decoded.Providers, Functions: f.All}, nil
}
