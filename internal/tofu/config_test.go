package tofu

import (
	"slices"
	"testing"
)

func TestSessionCannotBeChanged(t *testing.T) {
	t.Parallel()
	env := append(make([]string, 0, 8), "A=1") // an append could share the spare capacity
	variables := Options{"-var=a=1"}
	s := NewSession(Config{Tool: Tool{Env: env}, Dir: "own", Variables: variables})

	env[0] = "A=given"
	variables[0] = "-var=a=given"
	s.Tool().Env[0] = "A=returned"
	s.Variables()[0] = "-var=a=returned"
	first := s.WithEnv("B=first").WithDir("other").WithVariables(nil)
	second := s.WithEnv("B=second")

	if !slices.Equal(s.Tool().Env, []string{"A=1"}) || !slices.Equal(s.Variables(), Options{"-var=a=1"}) || s.Dir() != "own" {
		t.Errorf("the session has %q and %q in %s", s.Tool().Env, s.Variables(), s.Dir())
	}
	if first.Tool().Getenv("B") != "first" || second.Tool().Getenv("B") != "second" {
		t.Errorf("the derived sessions have %q and %q", first.Tool().Env, second.Tool().Env)
	}
}
