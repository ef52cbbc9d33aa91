package unitrun

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestDestroyOfExcludedUnit(t *testing.T) {
	for _, c := range []struct{ condition, actions, hooked, want string }{
		{"true", `"plan", "apply"`, ``, "destroy"},
		{"true", `"plan"`, `"plan"`, "destroy"},
		{"true", `"plan"`, `"destroy"`, "refresh"},
		{"true", `"plan", "refresh"`, `"destroy"`, "console"},
		{"true", `"plan"`, `"destroy", "refresh", "console"`, "refused"},
		{"true", `"apply"`, ``, ""},
		{"false", `"plan"`, ``, ""},
		{"true", `"plan", "destroy"`, ``, "refused"},
		{"true", `"all"`, ``, "refused"},
	} {
		u := loadDownstream(t, "", fmt.Sprintf(`exclude {
  if      = %s
  no_run  = true
  actions = [%s]
}
terraform {
  before_hook "a" {
    commands = [%s]
    execute  = ["true"]
  }
}`, c.condition, c.actions, c.hooked))
		r := &Run{unit: u, Options: Options{Command: []string{"plan", "-destroy"}}}
		got := "refused"
		if r.checkExclusion(t.Context()) == nil {
			got = u.standIn
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestExclusionByOutputIsRefused(t *testing.T) {
	u := loadDownstream(t, "", "exclude {\nif = dependency.up.outputs.id == \"a\"\nactions = [\"all\"]\n}")
	if _, err := u.Forecast(plannedOutputs); err != nil {
		t.Errorf("forecast: %v", err)
	}
	r := &Run{unit: u, Options: Options{Command: []string{"plan"}}}
	if err := r.checkExclusion(t.Context()); err == nil || !strings.Contains(err.Error(), "uses a dependency output") {
		t.Errorf("got %v", err)
	}
}

func TestPlanArguments(t *testing.T) {
	got := planArguments([]string{"destroy", "-auto-approve", "-var", "destroy=1"})
	if want := []string{"plan", "-destroy", "-var", "destroy=1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
