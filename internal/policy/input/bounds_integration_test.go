//go:build integration

package input_test

import (
	"strings"
	"testing"
)

// TestBoundsIgnoreHiddenFields checks that fields which policies cannot see do not count.
func TestBoundsIgnoreHiddenFields(t *testing.T) {
	t.Parallel()
	secret := `{"list":` + repeatedList("123456", 60_000) + `,"text":"` + repeatLetters(3<<20) + `"}`
	text := strings.Replace(planText(createChange("a", `,"after":{"s":`+secret+`},"after_sensitive":{"s":true}`)), "{",
		`{"variables":{"v":{"value":`+secret+`}},"prior_state":{"values":{"outputs":{"o":{"value":`+secret+`}},"root_module":{}}},`, 1)
	if got := len(mustBuild(t, text).Text); got > 1000 {
		t.Errorf("%d bytes", got)
	}
}
