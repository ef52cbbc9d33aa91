package simtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/run"
)

// This file checks that nothing which a comment has cancelled starts again by itself.

// expectCancel precedes a cancel command. Once the server has accepted it, no earlier request may lead to an apply.
func (w *world) expectCancel(p *pull, cancel *request) {
	earlier := len(p.comments)
	w.expected = append(w.expected, func() {
		var replies string
		for _, c := range p.comments[earlier:] {
			if c.Own && !strings.Contains(c.Body, "###") {
				replies += c.Body
			}
		}
		answered := containsAny(replies, "**Cancelled**", "nothing to cancel")
		if !answered || cancel.user == stranger || containsAny(replies, "**Command refused", "ignored:**") {
			return
		}

		p.ruleStopped = cancel.at
		for _, r := range w.requests {
			for slot := range r.used {
				r.used[slot] = r.used[slot] || (r.pull == p && r.at < cancel.at)
			}
		}
		if strings.Contains(replies, "No further stack is applied") {
			w.count("outcome", "apply cancelled in time")
		}
		if strings.Contains(replies, "Planning is stopped") {
			w.count("outcome", "plans cancelled")
			p.plansStopped = cancel.at
		}
	})
}

// lastPlanCancel returns when a comment last cancelled plans, or 0. Unlike p.plansStopped, it includes a command that the
// server answered only after further actions.
func (w *world) lastPlanCancel(p *pull) moment {
	for _, r := range slices.Backward(w.requests) {
		confirms := func(c forge.Comment) bool {
			return c.Own && !c.Created.Before(r.written) && strings.Contains(c.Body, "Planning is stopped")
		}
		if r.pull == p && r.verb == "cancel" && slices.ContainsFunc(p.comments, confirms) {
			return max(r.at, p.plansStopped)
		}
	}
	return p.plansStopped
}

// hasSlowRunners reports whether the server reads a cancel command before any run advances. Otherwise most runs would end first.
func (w *world) hasSlowRunners() bool {
	if len(w.taken) == 0 {
		return false
	}
	last := w.taken[len(w.taken)-1]
	return last.Do == "cancel" && last.Variant%3 != 2
}

// checkNotCancelled runs before a plan. After cancelled plans, a user must have done something to the pull request.
func (w *world) checkNotCancelled(plan *savedPlan) {
	p := plan.pull
	if p == nil || p.plansStopped == 0 || w.exempt(lostInRestore, w.isForgotten(p.plansStopped)) {
		return
	}
	commanded := slices.ContainsFunc(w.requests, func(r *request) bool {
		return r.pull == p && r.at > p.plansStopped && r.user != stranger && !slices.Contains([]string{"apply", "cancel", "help", "unlock"}, r.verb)
	})
	pushed := false
	for _, s := range p.states {
		pushed = pushed || (s.since > p.plansStopped && s.value.head != p.states.at(p.plansStopped).head)
	}
	// A later apply may plan a stack again whose plan the cancel has left alone.
	asksForApply := func(r *request) bool { return r.pull == p && r.at > p.plansStopped && r.verb == "apply" }
	hasFinished := func(earlier *savedPlan) bool {
		return earlier != plan && earlier.head == plan.head && earlier.finished != 0
	}
	replansForApply := slices.ContainsFunc(w.requests, asksForApply) && slices.ContainsFunc(w.listPlans(p, plan.slot), hasFinished)
	if !commanded && !pushed && !replansForApply && p.merged < p.plansStopped {
		w.violate("consent: cancelled plan", "%s of #%d is planned again unasked", plan.key, p.number)
	}
}

// interruptApply returns the outcome of an apply whose tool gets an interrupt. Some interrupts come too late.
func (w *world) interruptApply(p *savedPlan, outcome run.Outcome) run.Outcome {
	i := slices.IndexFunc(w.applies, func(a apply) bool { return a.savedPlan == p })
	tooLate := outcome == run.OutcomeSucceeded && (p.tick == 2 || len(p.moves) > 0)
	if i < 0 || tooLate || outcome == run.OutcomeUncertain {
		return outcome
	}
	w.applies[i].complete = false
	return run.OutcomeCanceled
}

func TestCancelStopsAnApplyAtEveryStep(t *testing.T) {
	for name, tt := range map[string]struct {
		onMerge bool
		start   string
	}{
		"before the merge": {start: "apply"},
		"on merge":         {start: "merge", onMerge: true},
		"from the branch":  {start: "merge; apply"},
	} {
		o := &observer{log: &strings.Builder{}, counts: map[event]int{}}
		for steps := 1; steps < 16; steps++ {
			o.log.Reset()
			w := newWorld(setup{OnMerge: tt.onMerge, Reads: map[string]string{"app": "net"}}, newMemory, o)
			w.takeSteps(fmt.Sprintf("push; %s steps=%d", tt.start, steps), net)
			granted := len(w.applies)
			w.takeSteps("cancel; wait", net)
			if len(w.applies) > granted {
				t.Fatalf("%s: an apply began after the cancel:\n%s", name, o.log)
			}
			if w.finish(); w.failed() {
				t.Fatalf("%s violates %q:\n%s", name, w.violation.rule, o.log)
			}
		}
		if o.counts[event{"outcome", "apply canceled"}] == 0 {
			t.Errorf("%s: no running apply was interrupted", name)
		}
	}
}
