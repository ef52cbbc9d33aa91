package migrate

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/cli/origin"
)

func TestCheckValue(t *testing.T) {
	for _, tc := range []struct {
		category, value string
		hcl, valid      bool
	}{
		{"terraform", `{a = "canary"}`, true, true},
		{"terraform", `{a = "canary"`, true, false},
		{"terraform", "canary", true, false},
		{"terraform", "{canary", false, true},
		{"env", "{canary", true, true},
	} {
		err := checkValue(origin.Resource{Attributes: map[string]any{"category": tc.category, "hcl": tc.hcl}}, tc.value)
		if (err == nil) != tc.valid || err != nil && strings.Contains(err.Error(), "canary") {
			t.Errorf("%+v: %v", tc, err)
		}
	}
}
