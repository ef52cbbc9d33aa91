package unit

import (
	"strings"
	"testing"
)

func TestFollowsBranch(t *testing.T) {
	for address, want := range map[string]bool{
		"git::file:///m//dns?ref=main":         true,
		"git@example.test:a/m.git//dns":        true,
		"git::file:///m?depth=1&ref=feature/x": true,
		"git::file:///m?ref=v1.2.0":            false,
		"git::file:///m?ref=0a1b2c3d":          false,
		"git::file:///m?ref=*":                 false,
		"git::*":                               false,
		"tfr:///a/b/c?version=1.0.0":           false,
	} {
		if got := followsBranch(address); got != want {
			t.Errorf("followsBranch(%q) = %v", address, got)
		}
	}
}

func TestExplainUnplanned(t *testing.T) {
	if hint := explainUnplanned("destroy"); strings.Contains(hint, `"plan"`) {
		t.Errorf("%q would target every plan", hint)
	}
}
