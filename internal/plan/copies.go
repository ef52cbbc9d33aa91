package plan

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// A CopyFinder distinguishes unmarked copies of secrets from values that merely equal one. Masking too
// much in a message is harmless, but removing too much from a policy's input changes its verdict
// (docs/reference/policy-input.md#sensitive-values).
type CopyFinder struct {
	plan        *Plan
	distinctive secret.Set
	blocks      Configuration
}

// CopyFinder indexes the plan's secrets and configuration.
func (p *Plan) CopyFinder() *CopyFinder {
	f := &CopyFinder{plan: p, distinctive: p.allSecrets.Distinctive()}
	if !p.allSecrets.Empty() {
		f.blocks = p.Configuration()
	}
	return f
}

var variableName = lazy.Regexp(`^var\.([^.\[]+)`)

// Matcher returns the test for copies of secrets within one attribute of c. The
// test takes a scalar or a key.
func (f *CopyFinder) Matcher(c *Change, attribute string) func(any) bool {
	none := func(any) bool { return false }
	before, _ := stepInto(c.Before, Step{Key: attribute})
	after, _ := stepInto(c.After, Step{Key: attribute})
	marks := []any{marksBelow(c.AfterUnknown, Step{Key: attribute}), marksBelow(c.BeforeSensitive, Step{Key: attribute}), marksBelow(c.AfterSensitive, Step{Key: attribute})}
	if !f.plan.allSecrets.In([]any{before, after, marks}) {
		return none
	}
	b, _ := f.blocks.blockOf(c)
	expression, configured := b.findExpression(attribute)
	if !configured {
		// An attribute that the configuration does not set is computed, and may copy the resource's own secrets. Match
		// those secrets even if they are common values.
		own := c.markedSecrets()
		return func(v any) bool { return f.distinctive.In(v) || own.In(v) }
	}
	written := map[any]bool{}
	collectWritten(written, expression, after, b.public)
	return func(v any) bool { return !written[v] && f.distinctive.In(v) }
}

// Mirrors reports whether v, in a computed attribute, repeats a secret that c itself marks.
func (f *CopyFinder) Mirrors(c *Change, attribute string, v any) bool {
	set, _ := f.blocks.Sets(c, attribute)
	own := c.markedSecrets()
	return !set && own.In(v)
}

func (c *Change) markedSecrets() secret.Set {
	collected := secret.Collector{}
	collected.Marked(c.Before, c.BeforeSensitive)
	collected.Marked(c.After, c.AfterSensitive)
	return collected.Index()
}

// collectWritten adds the scalars and keys of value that the configuration sets from
// public expressions. Nested blocks may also have computed attributes, which it skips.
func collectWritten(into map[any]bool, expression, value any, public map[string]bool) {
	switch e := expression.(type) {
	case []any: // nested blocks; the plan may list the blocks of a set in another order
		if values, _ := value.([]any); len(values) == len(e) && isPublic(e, public) {
			for i := range e {
				collectWritten(into, e[i], values[i], public)
			}
		}
	case map[string]any:
		if len(e) > 0 && e["constant_value"] == nil && e["references"] == nil {
			for name, inner := range e {
				v, _ := stepInto(value, Step{Key: name})
				collectWritten(into, inner, v, public)
			}
		} else if _, isObject := value.(map[string]any); (len(e) > 0 || !isObject) && isPublic(e, public) {
			// A plan shows both a function call and an empty block as {}, so skip {} if the value is an object.
			collectScalars(into, value)
		}
	}
}

func collectScalars(into map[any]bool, v any) {
	switch v := v.(type) {
	case []any:
		for _, e := range v {
			collectScalars(into, e)
		}
	case map[string]any:
		for k, e := range v {
			into[k] = true
			collectScalars(into, e)
		}
	default:
		into[v] = true
	}
}

// isPublic reports whether an expression uses only literals and public variables. The
// plan does not show what locals hold.
func isPublic(expression any, public map[string]bool) bool {
	switch e := expression.(type) {
	case string: // a string in an expression is a reference
		name := variableName().FindStringSubmatch(e)
		return name != nil && public[name[1]] || strings.HasPrefix(e, "count.")
	case []any:
		return !slices.ContainsFunc(e, func(inner any) bool { return !isPublic(inner, public) })
	case map[string]any:
		for name, inner := range e {
			if name != "constant_value" && !isPublic(inner, public) {
				return false
			}
		}
	}
	return true
}
