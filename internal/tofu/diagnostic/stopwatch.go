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

// The stages.
const (
	idle Stage = iota
	Download
	Init
	Refresh
	Plan
	Policy
	Apply
)

// A Stopwatch attributes each moment to at most one stage. A nil one measures nothing.
// Like the commands of a stack, its calls do not overlap.
type Stopwatch struct {
	now     func() time.Time
	current Stage
	since   time.Time
	spent   [Apply + 1]time.Duration
}

// NewStopwatch returns a stopwatch that reads the given clock.
func NewStopwatch(now func() time.Time) *Stopwatch { return &Stopwatch{now: now} }

// Start begins a stage. stop returns to the stage that it interrupted.
func (w *Stopwatch) Start(stage Stage) (stop func()) {
	if w == nil {
		return func() {}
	}
	outer := w.current
	w.Switch(stage)
	return func() { w.Switch(outer) }
}

// Switch replaces the stage of the latest [Stopwatch.Start].
func (w *Stopwatch) Switch(stage Stage) {
	if w != nil {
		now := w.now()
		w.spent[w.current] += now.Sub(w.since)
		w.current, w.since = stage, now
	}
}

// StartCommand begins the stage of one of the tool's commands. The auxiliary ones, such
// as state pull, count as init, or as apply once that has run.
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

// Watch returns a writer for the standard output of a running command, which separates
// downloads from init and the refresh from plan. It returns nil for other commands.
func (w *Stopwatch) Watch(command string) io.Writer {
	switch {
	case w != nil && command == StepInit:
		return &lineWriter{read: w.initReader()}
	case w != nil && command == StepPlan:
		return &lineWriter{read: w.planReader()}
	}
	return nil
}

// initReader counts providers, because OpenTofu installs several at once. A module's
// download ends at the next line.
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

// planReader follows the progress lines. The tools do not print the end of a resource's
// refresh, so it lasts until the first line that is not about progress.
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

// Timings returns the time of the stages that have ended, or nil if there is none.
func (w *Stopwatch) Timings() *api.Timings {
	if w == nil {
		return nil
	}
	s := func(stage Stage) float64 { return w.spent[stage].Seconds() }
	return addTimings(nil, &api.Timings{Download: s(Download), Init: s(Init), Refresh: s(Refresh), Plan: s(Plan), Policy: s(Policy), Apply: s(Apply)})
}

// secondsMax bounds a figure, which user code in a sandbox could have written.
const secondsMax = 366 * 24 * 60 * 60

// addTimings returns the sum of those that are not nil, in whole milliseconds, or nil if it is zero.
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
