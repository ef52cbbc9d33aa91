package run_test

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestStoppingAPlan(t *testing.T) {
	by := run.Actor{At: time.Unix(1e9, 0)}
	steps := map[string]func(*run.Remote) error{
		"begin":   func(r *run.Remote) error { r.BeginPlan(by, run.Snapshot{}); return nil },
		"cancel":  func(r *run.Remote) error { return r.Cancel(by, "") },
		"abandon": func(r *run.Remote) error { r.Abandon(by, "superseded"); return nil },
		"force":   func(r *run.Remote) error { return r.ForceCancel(by, "") },
		"exit": func(r *run.Remote) error {
			r.EndAttempt(by, run.OutcomeCanceled, problem.Notice{Message: "canceled"})
			return nil
		},
		"lose":     func(r *run.Remote) error { r.LoseAttempt(by, run.OutcomeUncertain, "gone"); return nil },
		"overrun":  func(r *run.Remote) error { r.LoseAttempt(by, run.OutcomeFailed, "too slow"); return nil },
		"complete": func(r *run.Remote) error { return r.EndPlan(by) },
	}
	for _, c := range []struct {
		steps string
		want  run.Stage
		warns bool // of a lock, in a rollout
	}{
		{"cancel", run.StageCanceled, false},
		{"abandon", run.StageDiscarded, false},
		{"begin cancel", run.StagePlanning, false},
		{"begin abandon abandon", run.StagePlanning, false},
		{"begin cancel exit", run.StageCanceled, false},
		{"begin abandon exit", run.StageDiscarded, false},
		{"begin cancel abandon exit", run.StageCanceled, false},
		{"begin cancel complete", run.StageCanceled, false},
		{"begin lose cancel", run.StageCanceled, false}, // the retry has not started
		{"begin cancel lose", run.StageCanceled, true},
		{"begin cancel force", run.StageCanceled, true},
		{"begin abandon force", run.StageDiscarded, true},
		{"begin overrun", run.StageFailed, true},
	} {
		for _, rollout := range []*run.Membership{nil, {}} {
			r := run.NewRemote("run_1", run.Request{PlanOnly: true}, by)
			r.Rollout, r.Tool.Name = rollout, "terraform"
			for _, step := range strings.Fields(c.steps) {
				if err := steps[step](&r); err != nil {
					t.Fatalf("%s: %s: %v", c.steps, step, err)
				}
			}
			warns := strings.Contains(r.Error, "terraform force-unlock")
			if r.Stage != c.want || r.Stopping() == r.Stage.Final() || warns != (c.warns && rollout != nil) {
				t.Errorf("%s: %s (%q), want %s", c.steps, r.Stage, r.Error, c.want)
			}
		}
	}
}
