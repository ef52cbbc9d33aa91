package pool_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/pool"
)

// planNamed returns a plan whose one change has the given name, which a bomb obeys.
func planNamed(t *testing.T, name string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode(fmt.Appendf(nil, `{"format_version": "1.2", "terraform_version": "1.12.6", "resource_changes": [
		{"address": "a.%[1]s", "mode": "managed", "type": "a", "name": %[1]q, "change": {"actions": ["create"],
		 "before": null, "after": {}, "after_unknown": {}}}]}`, name))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestSession checks that a child's death errors only the current plan, that a new child evaluates the
// rest, and that each child compiles the policy once.
func TestSession(t *testing.T) {
	t.Parallel()
	for deed, want := range map[string]string{
		"exit":            "could not evaluate: the evaluation process returned an invalid response",
		"memory":          "could not evaluate: the policy needed more than 256 MiB of memory",
		"cpu":             "could not evaluate: the policy needed more than 1s of processor time",
		"sleep":           "could not evaluate: the policy took more than 2s",
		"panic":           "the bomb engine panicked",
		"panic elsewhere": "could not evaluate: the evaluation process died (exit status 2)",
		"giant":           "could not evaluate: the verdict is larger than 8 MiB",
		"no level":        "could not evaluate: the evaluation process returned an invalid response",
		"two answers":     "could not evaluate: the evaluation process returned an invalid response",
	} {
		t.Run(deed, func(t *testing.T) {
			t.Parallel()
			limits := small
			switch deed {
			case "cpu":
				limits.CPU = time.Second
			case "sleep":
				limits.Wall = 2 * time.Second
			}
			s := policy.Open([]policy.Engine{pool.New(bomb{}, limits)}, bombSource("obey"))
			defer s.Close()
			var got, expected []string
			for i, name := range []string{"one", "two", deed, "four", "five"} {
				v := s.Evaluate(planNamed(t, name))
				got = append(got, fmt.Sprint(v.Outcome, " ", v.Notes, v.Error))
				expected = append(expected, "passed [a."+name+"]")
				if i == 2 {
					expected[i] = "errored []" + want
				}
			}
			if diff := cmp.Diff(expected, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// TestSessionWithoutEngine checks that every plan gets the error.
func TestSessionWithoutEngine(t *testing.T) {
	t.Parallel()
	s := policy.Open(nil, bombSource("obey"))
	defer s.Close()
	if v := s.Evaluate(planNamed(t, "one")); v.Outcome != api.Errored || !strings.Contains(v.Error, "no bomb engine") {
		t.Errorf("%s: %s", v.Outcome, v.Error)
	}
}
