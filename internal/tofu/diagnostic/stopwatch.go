package diagnostic

import (
	"io"
	"math"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
)

// A Stage is a part of a run whose time is reported (docs/reference/runs.md#timings).
type Stage int

// The stages of a run, in the order in which they happen. Time in the stage idle is not reported.
const (
	idle Stage = iota
	Download
	Init
	Refresh
	Plan
	Policy
	Apply
)

// A Stopwatch measures how long a run spends in each [Stage]; each moment counts for at most one stage. A nil Stopwatch
// measures nothing. It is not safe for concurrent use, which is enough because a stack's commands run one at a time.
type Stopwatch struct {
	now     func() time.Time
	current Stage
	since   time.Time
	spent   [Apply + 1]time.Duration
}

// NewStopwatch returns a stopwatch that reads the given clock.
func NewStopwatch(now func() time.Time) *Stopwatch { return &Stopwatch{now: now} }

// Start begins timing a stage. Calling stop resumes the stage that was current before.
func (w *Stopwatch) Start(stage Stage) (stop func()) {
	if w == nil {
		return func() {}
	}
	outer := w.current
	w.Switch(stage)
	return func() { w.Switch(outer) }
}

// Switch makes the time from now on count for another stage. The stop function of the latest [Stopwatch.Start] ends that
// stage too.
func (w *Stopwatch) Switch(stage Stage) {
	if w != nil {
		now := w.now()
		w.spent[w.current] += now.Sub(w.since)
		w.current, w.since = stage, now
	}
}

// StartCommand begins timing the stage to which one of the tool's commands belongs. An auxiliary command, such as state
// pull, counts as apply once an apply has run. Before that, it counts for the current stage, or as init if there is none.
func (w *Stopwatch) StartCommand(command string) (stop func()) {
	switch {
	case w == nil, command == StepInit:
		return w.Start(Init)
	case command == StepPlan:
		return w.Start(Plan)
	case command == "show":
		return w.Start(Policy)
	case command == StepApply, w.spent[Apply] > 0:
		return w.Start(Apply)
	case w.current != idle:
		return w.Start(w.current)
	}
	return w.Start(Init)
}

// Watch returns a writer for the standard output of a running init or plan command. From that output, the writer times
// downloads apart from init, and the refresh apart from plan. Watch returns nil for other commands.
func (w *Stopwatch) Watch(command string) io.Writer {
	switch {
	case w != nil && command == StepInit:
		return &lineWriter{read: w.initReader()}
	case w != nil && command == StepPlan:
		return &lineWriter{read: w.planReader()}
	}
	return nil
}

// initReader returns a function that reads the lines of init, and switches to the stage Download while anything downloads.
// It counts the providers in progress, because OpenTofu installs several at once. A module's download ends at the next line.
func (w *Stopwatch) initReader() func(string) {
	installing := 0
	return func(line string) {
		switch {
		case strings.HasPrefix(line, "- Installing "):
			installing++
		case strings.HasPrefix(line, "- Installed "):
			installing = max(0, installing-1)
		case !strings.HasPrefix(line, "- "):
			installing = 0
		}
		if installing > 0 || strings.HasPrefix(line, "Downloading ") {
			w.Switch(Download)
		} else {
			w.Switch(Init)
		}
	}
}

// planReader returns a function that reads the lines of a plan, and switches to the stage Refresh while resources are
// refreshed or read. The tools do not print the end of a refresh, so it counts until the first empty or indented line.
func (w *Stopwatch) planReader() func(string) {
	refreshing, reading := false, 0
	return func(line string) {
		switch {
		case line == "" || line[0] == ' ':
			refreshing, reading = false, 0
		case strings.Contains(line, ": Refreshing state..."):
			refreshing = true
		case strings.Contains(line, ": Reading..."):
			reading++
		case strings.Contains(line, ": Read complete after "):
			reading = max(0, reading-1)
		}
		if refreshing || reading > 0 {
			w.Switch(Refresh)
		} else if w.current == Refresh {
			w.Switch(Plan)
		}
	}
}

// Timings returns the time that the stages have taken so far, without the stage in progress. It returns nil if no time was
// measured.
func (w *Stopwatch) Timings() *api.Timings {
	if w == nil {
		return nil
	}
	s := func(stage Stage) float64 { return w.spent[stage].Seconds() }
	refresh := s(Refresh)
	if refresh > 0 { // a busy machine delivers the first and last lines of a refresh together, and rounding would drop it
		refresh = max(refresh, time.Millisecond.Seconds())
	}
	return addTimings(nil, &api.Timings{Download: s(Download), Init: s(Init), Refresh: refresh, Plan: s(Plan), Policy: s(Policy), Apply: s(Apply)})
}

// secondsMax limits the duration of a stage, because user code in a sandbox could have forged the timings.
const secondsMax = 366 * 24 * 60 * 60

// addTimings adds up timings stage by stage, rounded to milliseconds, and skips nil arguments. It returns nil if every sum
// is zero.
func addTimings(all ...*api.Timings) *api.Timings {
	var sum api.Timings
	add := func(to *float64, seconds float64) {
		if seconds > 0 {
			*to = math.Round(min(*to+seconds, secondsMax)*1000) / 1000
		}
	}
	for _, t := range all {
		if t != nil {
			add(&sum.Download, t.Download)
			add(&sum.Init, t.Init)
			add(&sum.Refresh, t.Refresh)
			add(&sum.Plan, t.Plan)
			add(&sum.Policy, t.Policy)
			add(&sum.Apply, t.Apply)
		}
	}
	if sum == (api.Timings{}) {
		return nil
	}
	return &sum
}
