package plan

import (
	"strings"

	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/redact"
)

// ExceptWritten returns a plan for displaying the change c. That plan does not mask the texts in c that equal a secret
// by coincidence, such as "set -e" in a script that shares this line with a sensitive script. The replaced values,
// which a secret overwrites in c itself, stay masked.
func (p *Plan) ExceptWritten(blocks Configuration, c *Change, replaced ...string) *Plan {
	if !p.HasSecret([]any{c.Before, c.After}) {
		return p
	}
	found := map[string]bool{}
	search := func(value, marks any, origin secret.Origin) {
		visitUnmarked(value, marks, func(v any) { p.secrets.Coincidences(found, scalarText(v), origin) })
	}
	b, _ := blocks.blockOf(c)
	expressions, _ := planjson.Parse(string(b.expressions))
	for _, name := range unionKeys(c.Before, c.After) {
		if redact.Member.IsSecret(name) {
			continue
		}
		origin := originOf(objectField(expressions, name))
		search(objectField(c.After, name), objectField(c.AfterSensitive, name), origin)
		// The value before the change may have come from another expression, and a destroy can lack its sensitive
		// marks. It therefore counts as a possible copy.
		if objectField(c.After, name) == nil || mark.Any(objectField(c.AfterSensitive, name)) {
			origin = secret.FromState
		}
		search(objectField(c.Before, name), objectField(c.BeforeSensitive, name), min(origin, secret.FromResource))
	}
	for _, text := range replaced {
		delete(found, text)
	}
	out := *p
	out.secrets = p.secrets.WholeWords()
	if len(found) > 0 {
		out.secrets = out.secrets.Except(found, c.markedSecrets())
	}
	return &out
}

func originOf(expression any) secret.Origin {
	switch {
	case expression == nil: // The attribute is computed or set in a dynamic block; the plan has no expression for either.
	case isConstant(expression):
		return secret.FromLiteral
	case isTracked(expression):
		return secret.FromVariable
	}
	return secret.FromResource
}

// isConstant reports whether an expression, or all of a nested block, is a literal.
func isConstant(expression any) bool {
	var parts []any
	switch e := expression.(type) {
	case []any:
		parts = e
	case map[string]any:
		// For JSON syntax, the tools report the source of a template as a constant too.
		if value, constant := e["constant_value"]; constant {
			return e["references"] == nil && !planjson.AnyText(value, isTemplate)
		}
		for _, inner := range e {
			parts = append(parts, inner)
		}
	}
	for _, part := range parts {
		if !isConstant(part) {
			return false
		}
	}
	return len(parts) > 0 // a plan shows a function call as {}, which is not a constant
}

func isTemplate(text string) bool {
	return strings.Contains(text, "${") || strings.Contains(text, "%{")
}

// plainParameters returns the values of [secret.PlainParameter] that nothing else makes a secret.
func (p *Plan) plainParameters(collected secret.Collector) map[string]bool {
	plain, secure := map[string]bool{}, map[string]bool{}
	for i := range p.Changes {
		c := &p.Changes[i]
		for _, side := range [][2]any{{c.Before, c.BeforeSensitive}, {c.After, c.AfterSensitive}} {
			if value, isPlain := secret.PlainParameter(c.Type, side[0]); isPlain {
				plain[value] = collected.IsOrdinary(value)
			} else if value != "" {
				secure[value] = secure[value] || objectField(side[1], "value") == true
			}
		}
	}
	for value, ok := range plain {
		if !ok || secure[value] {
			delete(plain, value)
		}
	}
	return plain
}
