package redact_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/support/redact"
)

func TestFormsInReports(t *testing.T) {
	for _, tc := range []struct{ secret, text, want string }{
		{"Xk7mQ2%zR4tW8&c", "a Xk7mQ2%!z(MISSING)R4tW8&c b", "a (sensitive) b"},
		{"Xk7mQ2zR4tW8%", "a Xk7mQ2zR4tW8%!b(MISSING)", "a (sensitive)!b(MISSING)"},
		{"Xk7 mQ2%zR4&c", "a Xk7 mQ2%25zR4&c b", "a (sensitive) b"},
		{`pä$$"wörd\99`, `a pä$$\&#34;wörd\\99 b`, "a (sensitive) b"},
	} {
		if got := redact.New([]string{tc.secret}).Text(tc.text); got != tc.want {
			t.Errorf("%q: got %q, want %q", tc.secret, got, tc.want)
		}
	}
}
