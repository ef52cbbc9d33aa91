package notify

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/run"
)

func TestTriggersOfRun(t *testing.T) {
	drift := run.Request{Source: run.FromDrift, PlanOnly: true}
	for _, c := range []struct {
		run           run.Remote
		history, want string
	}{
		{run.Remote{}, "created queued plan_queued planning checking needs_approval approved apply_queued applying applied commented",
			"run:created run:planning run:needs_attention run:applying run:completed"},
		{run.Remote{}, "applying uncertain", "run:applying run:errored"},
		{run.Remote{Drifted: 1}, "checking denied", "run:errored"},
		{run.Remote{Request: run.Request{PlanOnly: true}}, "created planning finished", ""},
		{run.Remote{Request: drift}, "created planning finished", ""},
		{run.Remote{Request: drift, Drifted: 1}, "created planning finished commented", "assessment:drifted"},
		{run.Remote{Request: drift}, "created planning failed", "assessment:failed"},
	} {
		var got []string
		for action := range strings.FieldsSeq(c.history) {
			if e, ok := FromRun(&c.run, run.Event{Action: action}); ok {
				got = append(got, string(e.Trigger))
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", c.history, got, c.want)
		}
	}
}
