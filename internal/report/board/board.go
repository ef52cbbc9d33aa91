// Package board renders a rollout as a live table, log lines and a summary. It escapes
// all text from results.
package board

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// Options describe the display's capabilities. The zero value suits a file.
type Options struct {
	page.Options
	Height      int  // maximum table lines, at least 3; 0 for no limit
	Annotate    bool // the lines are read by a runner of GitHub Actions
	AfterOutput bool // each failed stack's output has already been printed, and is not folded
}

// A Board is a rollout's state, built from its events. The zero value has no stacks.
type Board struct {
	rows      []*row // by wave, then by key
	at        map[string]int
	waves     []int // the number of stacks in each wave
	began     time.Time
	announced map[int]bool // the waves that [Board.Line] has announced
}

// A row is one stack.
type row struct {
	api.StackResult        // has no status until the stack has ended
	phase           string // the current activity; "" before the first
	since           time.Time
	destroying      bool
}

// Add records the next event.
func (b *Board) Add(e api.RolloutEvent) {
	at, _ := time.Parse(time.RFC3339Nano, e.Time) // our own timestamp; an error only affects the displayed time
	switch i, ok := b.at[e.Stack]; {
	case e.Event == "begin" && e.Rollout != nil:
		b.beginRollout(*e.Rollout, at)
	case !ok:
	case e.Event == "phase":
		if b.rows[i].phase == "" {
			b.rows[i].since = at
		}
		b.rows[i].phase = e.Phase
	case e.Event == "stack" && e.Result != nil:
		wave := b.rows[i].Wave
		b.rows[i].StackResult = *e.Result
		b.rows[i].Wave = wave
	}
}

func (b *Board) beginRollout(rollout api.Rollout, at time.Time) {
	*b = Board{rows: rowsOf(rollout), at: map[string]int{}, announced: map[int]bool{}, began: at}
	for i, r := range b.rows {
		b.at[r.Stack] = i
		for len(b.waves) <= r.Wave {
			b.waves = append(b.waves, 0)
		}
		b.waves[r.Wave]++
	}
}

// rowsOf sorts stacks by wave and key.
func rowsOf(rollout api.Rollout) []*row {
	rows := make([]*row, len(rollout.Stacks))
	for i, s := range rollout.Stacks {
		rows[i] = &row{StackResult: s, destroying: rollout.Kind == api.RolloutDestroy}
	}
	slices.SortStableFunc(rows, func(a, b *row) int {
		return cmp.Or(cmp.Compare(a.Wave, b.Wave), cmp.Compare(a.Stack, b.Stack))
	})
	return rows
}

// displayStatus returns the status under which a row is counted, including when it has no result yet.
func (r *row) displayStatus() api.StackStatus {
	switch {
	case r.SkipReason != "":
		return api.StackSkipped
	case r.Status == api.StackApplied && r.destroying:
		return report.StackDestroyed
	case r.Status == api.StackRefused && r.Exit != exitPolicy:
		return report.StackGated
	case r.Status != "":
		return r.Status
	case r.phase != "":
		return atWork
	}
	return waiting
}

// exitPolicy is the exit code of a stack that a policy has denied.
const exitPolicy = 5

// The statuses of the stacks that have no result yet.
const (
	atWork  api.StackStatus = "running"
	waiting api.StackStatus = "waiting"
)

// A look is the display style of a state.
type look struct {
	urgency urgency
	color   page.Color
}

// An urgency ranks a stack by how much it needs the user's attention.
type urgency int

const (
	well    urgency = iota // ended successfully
	later                  // not started yet
	stopped                // blocked or skipped, and so never started
	bad                    // ended unsuccessfully
	busy                   // running
)

// allStates lists the stack statuses in the order in which they are counted.
func allStates() []api.StackStatus {
	return []api.StackStatus{
		api.StackUnchanged, api.StackPlanned, api.StackConditional, api.StackDeferred, api.StackApplied, report.StackDestroyed, api.StackDrifted,
		api.StackApplying, api.StackRefused, report.StackGated, api.StackFailed, api.StackBlocked, api.StackSkipped, atWork, waiting,
	}
}

// lookOf returns a status's style. An unknown status is shown as a failure.
func lookOf(s api.StackStatus) look {
	switch s {
	case api.StackUnchanged:
		return look{well, page.Dim}
	case api.StackPlanned, api.StackConditional, api.StackApplied, report.StackDestroyed:
		return look{well, page.Green}
	case api.StackDrifted, api.StackDeferred:
		return look{well, page.Yellow}
	case waiting:
		return look{later, page.Dim}
	case api.StackBlocked, api.StackSkipped:
		return look{stopped, page.Yellow}
	case atWork:
		return look{busy, page.Cyan}
	}
	return look{bad, page.Red}
}

// tallyRows counts rows by their state, in words.
func tallyRows(rows []*row) string {
	n := map[api.StackStatus]int{}
	for _, r := range rows {
		n[r.displayStatus()]++
	}
	var parts []string
	for _, s := range allStates() {
		if n[s] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n[s], report.StatusName(s)))
			delete(n, s)
		}
	}
	unknown := 0
	for _, count := range n {
		unknown += count
	}
	if unknown > 0 {
		parts = append(parts, fmt.Sprintf("%d of unknown status", unknown))
	}
	return strings.Join(parts, ", ")
}

// activityText describes a stack's current activity or its result.
func (r *row) activityText() string {
	if r.displayStatus() == atWork {
		return displayLine(r.phase)
	}
	if status := report.FailureAfterApply(r.Status, r.Apply, r.Diagnostics); status != "" {
		return status
	}
	return displayLine(report.StatusName(r.displayStatus()))
}

// changesText summarises the stack's plan, if it has one.
func (r *row) changesText() string {
	s := r.Summary
	if s == nil || r.Status == api.StackUnchanged {
		return ""
	}
	if len(r.Moves) > 0 {
		return ChangeCounts(*s) + ", " + statemove.Tally(r.Moves, r.Stack)
	}
	if r.OnlyHooks {
		return "only hooks"
	}
	if *s == (api.Summary{Read: s.Read}) && r.OutputChanges > 0 {
		return page.Plural(r.OutputChanges, "output change")
	}
	return ChangeCounts(*s)
}

// ChangeCounts summarises a plan with the symbols of `assize show`, using words where a symbol would be
// unclear.
func ChangeCounts(s api.Summary) string {
	text := fmt.Sprintf("+%d ~%d ", s.Create, s.Update)
	if s.Replace > 0 {
		text += fmt.Sprintf("-/+%d ", s.Replace)
	}
	text += fmt.Sprintf("-%d", s.Destroy-s.Replace) // s.Destroy includes the replaced objects
	for _, p := range []struct {
		n    int
		what string
	}{{s.Forget, "forget"}, {s.Import, "import"}, {s.Move, "move"}, {s.Invoke, "invoke"}} {
		if p.n > 0 {
			text += fmt.Sprintf(" %s %d", p.what, p.n)
		}
	}
	return text
}

// findingsText summarises policy findings and drift.
func (r *row) findingsText() string {
	var parts []string
	if r.Denied > 0 {
		text := fmt.Sprintf("%d denied", r.Denied)
		if r.Status.Good() {
			text += " (overridden or advisory)"
		}
		parts = append(parts, text)
	}
	if r.Warned > 0 {
		parts = append(parts, page.Plural(r.Warned, "warning"))
	}
	if r.Cost != nil {
		parts = append(parts, report.CostDelta(r.Cost)+"/month")
	}
	if r.Behind != nil {
		parts = append(parts, "BEHIND "+displayLine(r.Behind.Base))
	}
	if r.Drifted > 0 {
		parts = append(parts, fmt.Sprintf("%d drifted", r.Drifted))
	}
	return strings.Join(parts, ", ")
}

// describeDrift returns one line about a drifted resource.
func describeDrift(d api.Drift) string {
	text := "unapplied configuration: " + d.Action + " " + d.Address
	switch {
	case d.Cause == api.DriftOutside && d.Action == "delete":
		text = "deleted outside: " + d.Address
	case d.Cause == api.DriftOutside:
		text = "changed outside: " + d.Address
	}
	if len(d.Attributes) > 0 {
		text += " (" + strings.Join(d.Attributes, ", ") + ")"
	}
	return text
}

// reasonText explains a stack's status in one line, or returns "" if it needs no explanation.
func (r *row) reasonText() string {
	switch {
	case r.SkipReason != "":
		return displayLine(r.SkipReason)
	case r.Via != "":
		return "waits for " + displayLine(r.Via)
	case len(r.WaitsFor) > 0 && r.Error == "":
		return "waits for " + displayLine(stack.Abbreviate(r.WaitsFor, 3))
	case (r.Status == api.StackConditional || r.Status == api.StackDeferred) && len(r.Upstream) > 0:
		return "after " + displayLine(strings.Join(r.Upstream, ", "))
	case r.Error != "":
		return disarmText(page.Paragraphs(r.Error)[0])
	}
	return ""
}

// displayLine makes untrusted text safe to show on one line. It also neutralises CI workflow commands, which must
// happen before layout because it makes the text longer.
func displayLine(text string) string { return disarmText(page.Visible(text)) }

func disarmText(text string) string { return string(page.Disarm([]byte(text))) }

// formatDuration formats a duration, more precisely once it has ended.
func formatDuration(d time.Duration, ended bool) string {
	switch {
	case d < 0:
		return "0s"
	case ended && d < time.Minute:
		return fmt.Sprintf("%.1fs", d.Seconds())
	case d < time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
	}
	return fmt.Sprintf("%dh%02dm", int(d.Hours()), int(d.Minutes())%60)
}

// elapsedText returns how long a stack took, or has taken until now.
func (r *row) elapsedText(now time.Time) string {
	switch {
	case r.displayStatus() == atWork:
		return formatDuration(now.Sub(r.since), false)
	case r.Seconds > 0:
		return formatDuration(time.Duration(r.Seconds*float64(time.Second)), true)
	}
	return ""
}
