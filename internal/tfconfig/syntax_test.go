package tfconfig

import (
	"strings"
	"testing"
)

func TestParseLimitsNesting(t *testing.T) {
	nest := func(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }
	disguised := strings.Repeat(`["]",`, 11*nestingMax) + "1" + strings.Repeat("]", 11*nestingMax)
	for _, tc := range []struct {
		name, file, text string
		refused          bool
	}{
		{"brackets at the limit", "a.tf", "x = " + nest(nestingMax), false},
		{"brackets beyond the limit", "a.tf", "x = " + nest(nestingMax+1), true},
		{"operators beyond the limit", "a.tf", "x = " + strings.Repeat("!", nestingMax+1) + "true", true},
		{"brackets in a comment", "a.tf", "# " + nest(nestingMax+1), false},
		{"JSON beyond the limit", "a.tf.json", `{"x": ` + nest(nestingMax) + "}", true},
		{"closing brackets in strings", "a.tf", "x = " + disguised, true},
		{"closing brackets in JSON strings", "a.tf.json", `{"x": ` + disguised + "}", true},
		{"a template in a JSON string", "a.tf.json", `{"x": "${` + nest(nestingMax+1) + `}"}`, true},
		{"brackets in a JSON string", "a.tf.json", `{"x": "\"` + nest(nestingMax+1) + `"}`, false},
		{"many shallow brackets", "a.tf.json", `{"x": [` + strings.Repeat("[],", 20*nestingMax) + "1]}", false},
		{"dashes in a JSON string", "a.tf.json", `{"x": "` + strings.Repeat("-", nestingMax+1) + `"}`, false},
	} {
		if body, diags := Parse([]byte(tc.text), tc.file); diags.HasErrors() != tc.refused || (body == nil) != tc.refused {
			t.Errorf("%s: Parse returned a body: %t, and %v", tc.name, body != nil, diags)
		}
		if _, diags := ParseUnbounded([]byte(tc.text), tc.file); diags.HasErrors() {
			t.Errorf("%s: ParseUnbounded: %v", tc.name, diags)
		}
	}
}

func TestLiteralString(t *testing.T) {
	for _, tc := range []struct {
		file, text, want string
		isLiteral        bool
	}{
		{"a.tf", `x = "a$b%c"`, "a$b%c", true},
		{"a.tf", `x = ""`, "", true},
		{"a.tf", `x = "a${"b"}"`, "", false},
		{"a.tf", `x = var.a`, "", false},
		{"a.tf", `x = 1`, "", false},
		{"a.tf.json", `{"x": "${var.a}"}`, "${var.a}", true},
		{"a.tf.json", `{"x": null}`, "", false},
		{"a.tf.json", `{"x": ["a"]}`, "", false},
	} {
		body, diags := Parse([]byte(tc.text), tc.file)
		if diags.HasErrors() {
			t.Fatal(diags)
		}
		attributes, _ := body.JustAttributes()
		if got, isLiteral := LiteralString(attributes["x"].Expr); got != tc.want || isLiteral != tc.isLiteral {
			t.Errorf("%s: got %q, %t", tc.text, got, isLiteral)
		}
	}
}
