package simtest

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
)

// This file adds an operator's pause of applies, and checks that whoever waits for it has been told.

const pauseReason = "stocktaking"

// timingWeights are the further actions of the histories that have pauses and early commands. A change by hand makes
// the next plan destroy something.
var timingWeights = map[string]int{"pause": 14, "resume": 8, "early": 14, "tamper": 8, "replace": 3, "lock": 2}

// addTiming extends a fifth of the histories. It has random numbers of its own.
func addTiming(seed int) (choices []string) {
	if rand.New(rand.NewPCG(uint64(seed), 4)).IntN(5) != 0 {
		return nil
	}
	for _, name := range []string{"pause", "resume", "early", "tamper", "replace", "lock"} {
		choices = append(choices, slices.Repeat([]string{name}, timingWeights[name])...)
	}
	return choices
}

func (w *world) setPause(paused bool) bool {
	if w.paused == paused {
		return false
	}
	w.logf("applies are paused: %t", paused)
	w.paused = paused
	w.obstructed = w.moment
	w.db.setPause(paused)
	return true
}

func (m *memory) setPause(paused bool) {
	m.pauses = nil
	if paused {
		m.pauses = []v1.Pause{{ID: "pause_" + m.newID(), LaunchControls: v1.LaunchControls{PauseApplies: true, Reason: pauseReason}, SetBy: manualLock, SetAt: m.start.Add(m.now)}}
	}
	for i, s := range m.subjects {
		isScheduled := (s.due > m.now && s.due != never) || s.Lease != ""
		if isScheduled && s.Failures == 0 && strings.HasPrefix(s.Name, "pull_request/") {
			m.subjects[i].due = m.now
		}
	}
}

func (m *memory) ApplyPauses(context.Context, []string) ([]v1.Pause, error) { return m.pauses, nil }

func tellsOfPause(text string) bool {
	return strings.Contains(text, pauseReason) && strings.Contains(text, "`assize cancel`")
}

// checkPause runs whenever the server has caught up. An apply that waits for the pause must have said so in a new
// comment, with the way to withdraw it.
func (w *world) checkPause() {
	if !w.paused {
		for _, p := range w.pulls {
			if p.state().open && strings.Contains(p.sticky(), pauseReason) {
				w.violate("truth: pause", "#%d shows a pause that has ended:\n%s", p.number, p.sticky())
			}
		}
		return
	}

	for _, id := range w.db.listRuns(run.StageApplyQueued) {
		plan := w.planOf(w.db.readRun(id))
		if plan.slot == ext {
			continue
		}
		w.count("outcome", "apply held by a pause")
		// No event announces that a run which was already queued now waits for a pause.
		if w.exempt(pauseAwaitsPoll, plan.decided < w.obstructed && w.clock.Sub(w.times[w.obstructed]) <= pollInterval+patience) {
			continue
		}
		if p := plan.pull; p != nil && !tellsOfPause(p.reader.last.text) {
			w.violate("notice: pause", "the apply of %s waits for a pause, but the last mail of #%d is:\n%s", plan.key, p.number, p.reader.last.text)
		}
		if plan.pull == nil && !slices.ContainsFunc(w.listBranchRequests(plan), w.knowsOfPause) {
			w.violate("notice: pause", "the apply of %s waits for a pause, and %s is not told", plan.key, plan.requester)
		}
	}
}

// listBranchRequests returns the requests of which one has released a branch's plan: its requester's last one, and
// those that the server may have read together with that.
func (w *world) listBranchRequests(plan *savedPlan) (found []*request) {
	for _, r := range slices.Backward(w.requests) {
		isForBranch := r.pull == nil || r.pull.merge != nil
		if !isForBranch || !r.asks("apply", plan.slot) || r.user != plan.requester || r.at > plan.released {
			continue
		}
		if len(found) > 0 && slices.ContainsFunc(w.calm, func(t moment) bool { return r.at <= t && t < found[0].at }) {
			break
		}
		found = append(found, r)
	}
	return found
}

func (w *world) knowsOfPause(r *request) bool {
	isOnServer := r.pull == nil && r.issue == 0
	return isOnServer || slices.ContainsFunc(w.listAnswers(r), tellsOfPause)
}

// listAnswers returns the new comments of Assize since a request, in the same place.
func (w *world) listAnswers(r *request) (texts []string) {
	if r.pull != nil {
		for _, m := range r.pull.reader.mails {
			if m.at >= r.at {
				texts = append(texts, m.body)
			}
		}
	}
	for _, c := range w.issueComments[r.issue] {
		if c.Own && !c.Created.Before(r.written) {
			texts = append(texts, c.Body)
		}
	}
	return texts
}

func TestApplyWaitsForAPauseAndSaysSo(t *testing.T) {
	for _, tt := range []struct {
		name    string
		onMerge bool
		steps   string
	}{
		{name: "open pull request", steps: "push variant=9; pause; apply"},
		{name: "merge", onMerge: true, steps: "push variant=9; pause; merge"},
		{name: "merged pull request", steps: "push variant=9; merge; pause; apply"},
		{name: "issue", steps: "direct-push variant=9; pause; apply-issue"},
		{name: "repeated on an issue", steps: "direct-push variant=9; pause; apply-issue; cancel-issue; plan-issue; apply-issue"},
		{name: "after a lock", steps: "push variant=9; lock; apply; pause; release; wait"},
		{name: "after a lock on an issue", steps: "direct-push variant=9; lock; apply-issue; pause; release; wait"},
	} {
		o := &observer{log: &strings.Builder{}, counts: map[event]int{}}
		w := newWorld(setup{OnMerge: tt.onMerge}, newMemory, o)
		w.takeSteps(tt.steps, dns)
		if w.failed() || len(w.applies) > 0 || o.counts[event{"outcome", "apply held by a pause"}] == 0 {
			t.Errorf("%s: the apply must wait:\n%s", tt.name, o.log)
			continue
		}
		w.takeSteps("resume", dns)
		if w.failed() || len(w.applies) != 1 {
			t.Errorf("%s: the apply must go on:\n%s", tt.name, o.log)
		}
	}
}
