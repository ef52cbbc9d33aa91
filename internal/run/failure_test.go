package run_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// newEndedRun returns a run, as it is read from the store, whose attempt has ended with one error of the tool.
func newEndedRun(t *testing.T, outcome run.Outcome, reason problem.Notice) *run.Remote {
	t.Helper()
	r := run.NewRemote("run-1", run.Request{}, run.Actor{})
	if outcome == run.OutcomeUncertain {
		r.Status = run.Applying
	}
	r.Report.Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Step: diagnostic.StepPlan, Summary: "Boom"}}
	r.EndAttempt(run.Actor{}, outcome, reason)

	stored, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	read := new(run.Remote)
	if err := json.Unmarshal(stored, read); err != nil {
		t.Fatal(err)
	}
	return read
}

func TestQuotedError(t *testing.T) {
	for _, c := range []struct {
		message, hint        string
		stored               string
		quoted, quotedLegacy string
	}{
		{"failed", "", "failed", "failed: Boom", "failed: Boom"},
		{"failed", "retry; or wait", "failed; retry; or wait", "failed: Boom; retry; or wait", "failed; retry; or wait: Boom"},
		{"a; b failed", "retry", "a; b failed; retry", "a; b failed: Boom; retry", "a; b failed; retry: Boom"},
		{"it\nfailed", "re\ntry", "it failed; re try", "it failed: Boom; re try", "it failed; re try: Boom"},
		{"", "", "the runner gave no reason", "the runner gave no reason: Boom", "the runner gave no reason: Boom"},
	} {
		r := newEndedRun(t, run.OutcomeFailed, problem.Notice{Message: c.message, Hint: c.hint})
		if r.Error != c.stored || r.QuotedError() != c.quoted {
			t.Errorf("%q: stored %q, quoted %q", c.stored, r.Error, r.QuotedError())
		}
		r.Failure = problem.Notice{}
		if got := r.QuotedError(); got != c.quotedLegacy {
			t.Errorf("%q of an earlier release: quoted %q", c.stored, got)
		}
	}
}

func TestUncertainErrorHasItsCause(t *testing.T) {
	r := newEndedRun(t, run.OutcomeUncertain, problem.Notice{Message: "it was killed", Hint: "add memory"})
	const cause = "it was killed; add memory."
	const stored = "the result of the apply is unknown: " + cause + " The stack stays locked; run: assize run recover run-1"
	if r.Error != stored || r.ErrorParts().Summary != cause {
		t.Errorf("stored %q, parts %+v", r.Error, r.ErrorParts())
	}
	r.Failure = problem.Notice{}
	if got := r.ErrorParts().Summary; got != stored {
		t.Errorf("of an earlier release: %q", got)
	}
}

func TestRedactOutputMasksEveryPart(t *testing.T) {
	for _, outcome := range []run.Outcome{run.OutcomeFailed, run.OutcomeUncertain} {
		for _, secret := range []string{"alpha", "beta", "alpha; beta"} {
			for _, legacy := range []bool{false, true} {
				r := newEndedRun(t, outcome, problem.Notice{Message: "bad alpha", Hint: "beta is wrong"})
				if legacy {
					r.Failure = problem.Notice{}
				}
				r.RedactOutput(strings.NewReplacer(secret, "***").Replace)
				parts := r.ErrorParts()
				shown := r.QuotedError() + parts.Line() + parts.Summary
				for word := range strings.SplitSeq(secret, "; ") {
					if strings.Contains(shown, word) || !strings.Contains(shown, "***") {
						t.Errorf("%s, secret %q, legacy %t: %q", outcome, secret, legacy, shown)
					}
				}
			}
		}
	}
}
