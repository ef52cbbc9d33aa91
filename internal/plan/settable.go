package plan

import (
	"reflect"
	"slices"
	"strings"
)

// A Supplement holds the facts about a plan that its JSON lacks (docs/reference/comparison.md).
// Package supplement derives them. Whatever is missing here counts as settable, or as untraced.
type Supplement struct {
	// ReadOnly lists, by resource type, the attributes that no configuration can set. A nested attribute
	// follows the names of its blocks, as in metadata.uid.
	ReadOnly map[string][]string `json:"read_only,omitempty"`
	// Ignored lists the entries of ignore_changes of the resources that have changed outside, by address without
	// instance keys. An entry is a [Path], or [IgnoreAll].
	Ignored map[string][]string `json:"ignored,omitempty"`
	// Blocks has the traced blocks of the plan's changes, by address without instance keys. An output's is output.NAME.
	Blocks map[string]TracedBlock `json:"blocks,omitempty"`
	// Lookups describes the arguments of existing resources that depend on data sources, by address without instance keys.
	Lookups map[string]map[string]Lookup `json:"lookups,omitempty"`
	// Hidden is nil if the plan's code could not be traced.
	Hidden *HiddenCode `json:"hidden,omitempty"`
	// Installed is nil for a plan that was not made for a repository's stack on a server.
	Installed *Installed `json:"installed,omitempty"`
	// Outside can hold secrets in clear text, as the plan's JSON does. [Plan.WithOutside] puts it into effect.
	Outside Outside `json:"outside,omitzero"`
}

// A TracedBlock describes the code of a resource or an output.
type TracedBlock struct {
	Arguments map[string]Trace `json:"arguments,omitempty"` // the arguments and nested blocks set in the block
	Ignored   []string         `json:"ignored,omitempty"`   // the attributes in ignore_changes, or "*"
}

// Ignores reports whether the block ignores the changes of an attribute.
func (b TracedBlock) Ignores(attribute string) bool {
	return slices.Contains(b.Ignored, attribute) || slices.Contains(b.Ignored, IgnoreAll)
}

// A Trace identifies the code that feeds one argument. It is zero for an argument that is not set.
type Trace struct {
	Digest     string   `json:"digest"`
	Variables  []string `json:"variables,omitempty"`   // the root variables that it uses; Digest omits their values
	ReadsFiles bool     `json:"reads_files,omitempty"` // it reads templates or scripts, which Digest also omits
}

// WithSupplement returns a copy of p that has the given facts.
func (p *Plan) WithSupplement(s Supplement) *Plan {
	out := *p
	out.Supplement = s
	return &out
}

// IsLabelAttribute reports whether a resource's attribute holds only its tags.
func IsLabelAttribute(name string) bool {
	switch name {
	case "tags", "tags_all", "labels", "effective_labels", "terraform_labels":
		return true
	}
	return false
}

// HelperTriggers returns the attributes that make a helper run again, or nil for any other resource.
// A helper exists only in the state, or as a file on the runner.
func (c *Change) HelperTriggers() []string {
	switch {
	case c.Type == "null_resource":
		return []string{"triggers"}
	case c.Type == "terraform_data":
		return []string{"triggers_replace"}
	case c.IsLocalFile():
		return []string{"content", "content_base64", "sensitive_content"}
	}
	return nil
}

// IsLocalFile reports whether the resource is a file on the runner.
func (c *Change) IsLocalFile() bool {
	return c.Type == "local_file" || c.Type == "local_sensitive_file"
}

// Settable returns c without the attributes that no configuration can set. It keeps the id.
func (p *Plan) Settable(c *Change) *Change {
	paths := p.Supplement.ReadOnly[c.Type]
	// Terraform_data is built into OpenTofu and Terraform, so its read-only attribute is listed here.
	if c.Type == "terraform_data" {
		paths = []string{"output"}
	}
	if len(paths) == 0 {
		return c
	}
	return c.Without(paths)
}

// WithoutReadOnly returns a copy of p without the attributes that its supplement lists as read-only. It also drops the
// outside changes that ignore_changes covers, and the drifted resources in which nothing else changed.
func (p *Plan) WithoutReadOnly() *Plan {
	narrow := func(changes []Change) (narrowed []Change) {
		for _, c := range changes {
			narrowed = append(narrowed, *c.Without(p.Supplement.ReadOnly[c.Type]))
		}
		return narrowed
	}
	out := *p
	out.Changes = narrow(p.Changes)
	out.Drifted = nil
	for _, c := range narrow(p.Drifted) {
		if rest := p.withoutIgnored(&c); !reflect.DeepEqual(rest.Before, rest.After) {
			out.Drifted = append(out.Drifted, *rest)
		}
	}
	return &out
}

// Without returns a copy of c that lacks some attributes, which are named as in [Supplement.ReadOnly].
func (c *Change) Without(paths []string) *Change {
	out := *c
	for _, v := range []*any{&out.Before, &out.After, &out.AfterUnknown, &out.BeforeSensitive, &out.AfterSensitive} {
		*v = withoutPaths(*v, paths)
	}
	return &out
}

// withoutPaths copies a value, or its marks, without the attributes at dotted paths. The paths skip list indices.
func withoutPaths(v any, paths []string) any {
	if len(paths) == 0 {
		return v
	}
	switch v := v.(type) {
	case []any:
		out := make([]any, len(v))
		for i, element := range v {
			out[i] = withoutPaths(element, paths)
		}
		return out
	case map[string]any:
		out := make(map[string]any, len(v))
		for name, field := range v {
			if !slices.Contains(paths, name) {
				out[name] = withoutPaths(field, pathsBelow(paths, name))
			}
		}
		return out
	}
	return v
}

func pathsBelow(paths []string, name string) (below []string) {
	for _, path := range paths {
		if first, rest, nested := strings.Cut(path, "."); nested && first == name {
			below = append(below, rest)
		}
	}
	return below
}
