package stack_test

import (
	"regexp"
	"testing"

	"github.com/assize-iac/assize/internal/stack"
)

// A server must select the stacks that the same pattern selects in a checkout.
func TestPatternRegexpAgreesWithSelects(t *testing.T) {
	keys := []string{"prod", "prod-eu", "preprod", "envs", "envs/prod", "envs/prod/db", "envs/prod2", "envs/dev", "app:prod", "envs/app:prod", "app:dev", "a.b", "axb", "a,b"}
	for _, pattern := range []string{"prod", "prod-*", "*", "**", "envs/*", "envs/**", "envs/prod/**", "**/prod", "envs/**/db", "**:prod", "envs/**:prod",
		"app", "envs/{prod,dev}", "{app:prod,prod-??}", "a.b", "a,b"} {
		expr, err := stack.PatternRegexp(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range keys {
			if got := regexp.MustCompile(expr).MatchString(key); got != stack.Selects(pattern, key) {
				t.Errorf("%s, as %s, matches %s: %v", pattern, expr, key, got)
			}
		}
	}
	for _, pattern := range []string{"{a", "a}", "[ab]", `a\`} {
		if expr, err := stack.PatternRegexp(pattern); err == nil {
			t.Errorf("%s was accepted, as %s", pattern, expr)
		}
	}
}
