package diagnostic

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
)

func TestStopwatch(t *testing.T) {
	// A command is its name and its lines. A second passes before each line and before the end.
	for name, tc := range map[string]struct {
		commands []string
		want     api.Timings
	}{
		"cached providers":   {[]string{"init|- Using a v1 from the shared cache directory", "state"}, api.Timings{Init: 3}},
		"parallel downloads": {[]string{"init|- Installing a v1...|- Installing b v1...|- Installed a v1 (x)|- Installed b v1 (x)|"}, api.Timings{Download: 3, Init: 3}},
		"module":             {[]string{"init|Downloading git::x for m...|- m in .terraform/modules/m"}, api.Timings{Download: 1, Init: 2}},
		"failed download":    {[]string{"init|- Installing a v1...", "plan"}, api.Timings{Download: 1, Init: 1, Plan: 1}},
		"nothing to refresh": {[]string{"plan||  + a = \"x: Refreshing state...\"", "show"}, api.Timings{Plan: 3, Policy: 1}},
		"refresh":            {[]string{"plan|\x1b[1ma.b: Refreshing state... [id=1]\x1b[0m|data.a.b: Reading...|data.a.b: Read complete after 1s||No changes."}, api.Timings{Refresh: 3, Plan: 3}},
		"only a data source": {[]string{"plan|data.a.b: Reading...|data.a.b: Still reading... [10s elapsed]|data.a.b: Read complete after 1s|"}, api.Timings{Refresh: 2, Plan: 3}},
		"apply":              {[]string{"state", "apply|data.a.b: Reading...", "state"}, api.Timings{Init: 1, Apply: 3}},
	} {
		now := time.Unix(1e9, 0)
		w := NewStopwatch(func() time.Time { return now })
		for _, command := range tc.commands {
			parts := strings.Split(command, "|")
			stop, out := w.StartCommand(parts[0]), w.Watch(parts[0])
			for _, line := range parts[1:] {
				now = now.Add(time.Second)
				if out != nil {
					fmt.Fprintln(out, line)
				}
			}
			now = now.Add(time.Second)
			stop()
			now = now.Add(time.Hour) // belongs to no stage
		}
		if got := w.Timings(); got == nil || *got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestRefreshIsReportedIfItsLinesArriveTogether(t *testing.T) {
	now := time.Unix(1e9, 0)
	w := NewStopwatch(func() time.Time {
		now = now.Add(time.Microsecond)
		return now
	})
	stop := w.StartCommand(StepPlan)
	fmt.Fprint(w.Watch(StepPlan), "a.b: Refreshing state... [id=1]\n\nNo changes.\n")
	stop()
	if got := w.Timings(); got == nil || got.Refresh != 0.001 {
		t.Errorf("got %+v, want a refresh of one millisecond", got)
	}
}

func TestTimingsOfAttemptsAreAddedAndBounded(t *testing.T) {
	first, forged := Report{Timings: &api.Timings{Init: 0.1, Plan: 2}}, Report{Timings: &api.Timings{Init: 0.2, Plan: -5, Apply: 1e308}}
	if got, want := first.Merge(forged).Limit(RunBytes).Timings, (api.Timings{Init: 0.3, Plan: 2, Apply: secondsMax}); *got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := (Report{}).Merge(Report{}).Limit(RunBytes); !got.IsZero() {
		t.Errorf("a report without timings became %+v", got)
	}
}
