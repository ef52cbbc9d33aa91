//go:build integration

package scan_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo/scan"
)

// TestTooDeep checks that excessive nesting is rejected with its position before the parser recurses,
// and that similar shallow text is accepted.
func TestTooDeep(t *testing.T) {
	const n = 1 << 18
	for name, text := range map[string]string{
		"brackets":    "x = " + strings.Repeat("[", n),
		"parens":      "x = " + strings.Repeat("(\n", n),
		"blocks":      strings.Repeat("a {\n", n),
		"not":         "x = " + strings.Repeat("!", n) + "true",
		"minus":       "x = (" + strings.Repeat("-\n", n) + "1)",
		"conditional": "x = (" + strings.Repeat("a\n?a:", n) + "1)",
		"templates":   "x = " + strings.Repeat("\"${", n),
		"directives":  "x = \"" + strings.Repeat("%{ if true }", n) + "\"",
	} {
		t.Run(name, func(t *testing.T) {
			r, err := scan.Scan(oneFile("a/main.tf", text), scan.Options{})
			if err != nil || len(r.Problems) != 1 || !strings.Contains(r.Problems[0].Message, "Nested too deep") {
				t.Fatal(err, r.Problems)
			}
		})
	}
	r, err := scan.Scan(oneFile("a/main.tf.json", `{"locals": `+strings.Repeat("[", n)), scan.Options{})
	if err != nil || len(r.Problems) != 1 {
		t.Fatal(err, r.Problems)
	}
	for name, text := range map[string]string{
		"comment": "# " + strings.Repeat("-", n) + "\n",
		"heredoc": "locals {\n  x = <<EOT\n" + strings.Repeat("| - | [ ! ? \n", n/100) + "EOT\n}\n",
		"numbers": "locals {\n  x = [" + strings.Repeat("-1,\n", n/100) + "]\n}\n",
		"objects": "locals {\n" + strings.Repeat("  x = { a = -1 }\n", 1) + strings.Repeat("# ((\n", n/100) + "}\n",
	} {
		t.Run(name, func(t *testing.T) {
			r, err := scan.Scan(oneFile("a/main.tf", head+text), scan.Options{})
			if err != nil || len(r.Problems) != 0 || len(r.Stacks) != 1 {
				t.Fatal(err, r.Problems)
			}
		})
	}
}
