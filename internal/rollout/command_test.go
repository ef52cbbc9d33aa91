package rollout_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/rollout"
)

func TestParseCommand(t *testing.T) {
	for body, want := range map[string]string{
		"assize apply":                   "apply",
		"\r\nAssize Apply \r\nthanks":    "apply",
		"`assize plan`":                  "plan",
		"/assize unlock ./a/, '**:prod'": "unlock a **:prod",
		"assize aply":                    "help",
		"":                               "",
		"assize":                         "",
		"Assize found a problem":         "",
		"do not\nassize apply":           "",
		"> assize apply":                 "",
		"    assize apply":               "",
		"```\nassize apply\n```":         "",
	} {
		var got string
		if c, ok := rollout.ParseCommand(body); ok {
			got = strings.Join(append([]string{c.Verb}, c.Stacks...), " ")
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", body, got, want)
		}
	}
}
