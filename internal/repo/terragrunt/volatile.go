package terragrunt

import (
	"bytes"
	"maps"
	"path"
	"slices"

	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// Volatile names the parts of a unit that can differ on each evaluation (docs/reference/terragrunt.md#applying).
type Volatile struct {
	Inputs []string // sorted
	// Stamps are the inputs that vary only with the time or by chance, so that a replan can keep their earlier values
	// too.
	Stamps []string
	Files  []string // the generated files whose content varies with the time or by chance
}

// A [flow] tracks the results of the volatile functions as if they were the outputs of a dependency.
var (
	stampRef   = Ref{Dependency: "\x00stamp"}
	outsideRef = Ref{Dependency: "\x00outside"}

	volatileFunctions = map[string]Ref{
		"timestamp": stampRef, "uuid": stampRef, "bcrypt": stampRef,
		"run_cmd": outsideRef, "get_aws_caller_identity_arn": outsideRef, "get_aws_caller_identity_user_id": outsideRef,
	}
)

func isVolatile(ref Ref) bool { return ref == stampRef || ref == outsideRef }

func mentionsVolatile(text []byte) bool {
	for name := range volatileFunctions {
		if bytes.Contains(text, []byte(name)) {
			return true
		}
	}
	return false
}

// separateVolatile removes from the unit the placeholder references that mark calls of volatileFunctions, whose results
// can differ on each evaluation. It records the affected inputs and files in [Unit.Volatile].
func (c *config) separateVolatile() {
	u := c.unit
	onlyStamp := func(refs []Ref) bool { return slices.Equal(refs, []Ref{stampRef}) }
	for _, name := range slices.Sorted(maps.Keys(u.Inputs)) {
		refs := u.Inputs[name]
		if slices.ContainsFunc(refs, isVolatile) || slices.Contains(u.AnyInput, stampRef) {
			u.Volatile.Inputs = append(u.Volatile.Inputs, name)
		}
		if onlyStamp(sortRefs(slices.Concat(refs, u.AnyInput))) {
			u.Volatile.Stamps = append(u.Volatile.Stamps, name)
		}
		u.Inputs[name] = withoutVolatile(refs)
	}

	for _, layer := range c.mergedLayers() {
		for label := range objectMembers(layer.file.sections["generate"]) {
			name, _ := partial.Text(attributeOf(attributeOf(layer.evalSection("generate"), label), "path"))
			if slices.Contains(c.fieldFlow(layer.traceSection("generate"), cty.StringVal(label)).allRefs(), stampRef) {
				u.Volatile.Files = append(u.Volatile.Files, path.Clean(name))
			}
		}
	}

	u.AnyInput = withoutVolatile(u.AnyInput)
	for name, refs := range u.Blocks {
		if u.Blocks[name] = withoutVolatile(refs); u.Blocks[name] == nil {
			delete(u.Blocks, name)
		}
	}
}

func withoutVolatile(refs []Ref) (kept []Ref) {
	for _, ref := range refs {
		if !isVolatile(ref) {
			kept = append(kept, ref)
		}
	}
	return kept
}
