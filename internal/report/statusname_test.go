package report_test

import (
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
)

func TestStackStatusName(t *testing.T) {
	for want, s := range map[string]v1.RolloutStack{
		"planned":              {Status: api.StackPlanned},
		"previewed":            {Status: api.StackConditional},
		"denied":               {Status: api.StackRefused},
		"refused":              {Status: api.StackFailed, GateRefused: true},
		"cancelled":            {Status: api.StackFailed, RunCancelled: true},
		"skipped":              {Status: api.StackPlanned, Skip: &v1.StackSkip{}},
		"applied, then failed": {Status: api.StackFailed, Apply: &api.ApplyResult{Complete: true}},
	} {
		if got := report.StackStatusName(s); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
