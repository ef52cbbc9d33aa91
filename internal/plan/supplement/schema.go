// Package supplement derives the facts of a [plan.Supplement] from provider schemas and from
// configuration files. It does no I/O.
package supplement

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

const builtinProvider = "terraform.io/builtin/terraform"

// DriftNeedsFacts reports whether provider schemas or the configuration could show that an outside change is no drift.
func DriftNeedsFacts(p *plan.Plan) bool {
	return slices.ContainsFunc(p.RefreshedChanges(), func(d api.Drift) bool { return len(d.Attributes) > 0 })
}

// ComparisonNeedsSchemas reports whether a plan changes an existing object of a provider that is not built in.
func ComparisonNeedsSchemas(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Changes, func(c plan.Change) bool {
		return c.Mode == "managed" && c.Action != plan.NoOp && c.Before != nil && c.Provider != builtinProvider
	})
}

// ListTypes returns the resource types whose schemas [ReadOnly] reads.
func ListTypes(p *plan.Plan) (types []string) {
	for _, c := range listChanged(p) {
		types = append(types, c.Type)
	}
	return slices.Compact(slices.Sorted(slices.Values(types)))
}

// listChanged returns the resources that a plan changes or finds changed.
func listChanged(p *plan.Plan) []plan.Change {
	return slices.DeleteFunc(slices.Concat(p.Changes, p.Deferred, p.Drifted), func(c plan.Change) bool {
		return c.Mode != "managed" || c.Action == plan.NoOp
	})
}

// A block is the schema of a resource, of a nested block or of a nested attribute.
type block struct {
	NestingMode string `json:"nesting_mode"`
	Attributes  map[string]struct {
		Computed, Optional, Required bool

		NestedType *block `json:"nested_type"`
	}
	BlockTypes map[string]struct {
		NestingMode string `json:"nesting_mode"`
		Block       block
	} `json:"block_types"`
}

// ReadOnly returns the [plan.Supplement.ReadOnly] of the resource types that a plan changes or finds changed.
// schemas is the output of providers schema -json.
func ReadOnly(p *plan.Plan, schemas []byte) (map[string][]string, error) {
	var all struct {
		Providers map[string]struct {
			Resources map[string]json.RawMessage `json:"resource_schemas"`
		} `json:"provider_schemas"`
	}
	if err := json.Unmarshal(schemas, &all); err != nil {
		return nil, fmt.Errorf("invalid provider schemas: %w", err)
	}

	byType := map[string][]string{}
	for _, c := range listChanged(p) {
		text := all.Providers[c.Provider].Resources[c.Type]
		if text == nil || byType[c.Type] != nil {
			continue
		}
		var resource struct{ Block block }
		if err := json.Unmarshal(text, &resource); err != nil {
			return nil, fmt.Errorf("invalid schema of %s: %w", c.Type, err)
		}
		// Label attributes do not count as read-only even if they are computed, because the provider's default tags set
		// them.
		paths := slices.DeleteFunc(resource.Block.listReadOnly(""), func(path string) bool { return path == "id" || plan.IsLabelAttribute(path) })
		if len(paths) > 0 {
			slices.Sort(paths)
			byType[c.Type] = paths
		}
	}
	return byType, nil
}

// listReadOnly returns the paths of the attributes that no configuration can set. It omits those inside maps of blocks,
// because their paths would need the map's keys.
func (b block) listReadOnly(prefix string) (paths []string) {
	for name, a := range b.Attributes {
		if a.Computed && !a.Optional && !a.Required {
			paths = append(paths, prefix+name)
		} else if a.NestedType != nil && a.NestedType.NestingMode != "map" {
			paths = append(paths, a.NestedType.listReadOnly(prefix+name+".")...)
		}
	}
	for name, nested := range b.BlockTypes {
		if nested.NestingMode != "map" {
			paths = append(paths, nested.Block.listReadOnly(prefix+name+".")...)
		}
	}
	return paths
}
