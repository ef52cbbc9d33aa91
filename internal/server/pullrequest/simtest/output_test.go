package simtest

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// This file adds broken readers to the model. Each stack has a second output, id, which its readers need. One version of
// its code removes that output, and another does without its upstream's.

// outputWeights are the further actions of the histories that remove outputs.
var outputWeights = map[string]int{"drop-output": 16, "adapt": 5, "push-drop": 3, "skip": 10, "apply": 10}

// addOutputs extends a sixth of the histories. It has random numbers of its own.
func addOutputs(seed int, s *setup) (choices []string) {
	if rand.New(rand.NewPCG(uint64(seed), 5)).IntN(6) != 0 {
		return nil
	}
	s.Reads["app"] = "net"
	delete(s.After, "app")
	for _, name := range []string{"drop-output", "adapt", "push-drop", "skip", "apply"} {
		choices = append(choices, slices.Repeat([]string{name}, outputWeights[name])...)
	}
	return choices
}

// suitsOutputs leaves out the removal of an output that a stack of another branch reads, because no rollout previews that stack.
func (w *world) suitsOutputs(a action) bool {
	for reader := range ext {
		readsAcross := w.upstreamOf(reader) == a.Stack && w.branchOf(reader) != w.branchOf(a.Stack)
		if readsAcross && (a.Do == "drop-output" || a.Do == "push-drop") {
			return false
		}
	}
	return true
}

func (o objects) hasID() bool { return o.main != 0 && !o.main.is(dropsOutput) }

// describeID returns the change of the output id, or nil if the stack has none before and after.
func (c change) describeID() object {
	switch {
	case c.before.hasID() && c.after.hasID():
		return object{"actions": []string{"no-op"}, "before": "id", "after": "id"}
	case c.before.hasID():
		return object{"actions": []string{"delete"}, "before": "id"}
	case c.after.hasID():
		return object{"actions": []string{"create"}, "after": "id"}
	}
	return nil
}

// breaks reports whether a reader's code fails with a version of its upstream.
func (upstream value) breaks(reader stackFiles) bool {
	return upstream.is(dropsOutput) && reader.key != "" && !reader.main.is(adapted)
}

// checkReaders checks that an apply removes an output which a stack still reads only if its requester has named the stack.
func (w *world) checkReaders(a apply) {
	if !a.before.hasID() {
		return
	}
	for reader := range ext {
		if w.upstreamOf(reader) != a.slot || !a.after.main.breaks(a.commit.stacks[reader]) {
			continue
		}
		consents := func(r *request) bool {
			samePlace := r.pull == a.pull || a.pull == nil && r.pull != nil && r.pull.merge != nil
			if !r.byName || !r.asks("apply", a.slot) || r.user != a.requester || !samePlace {
				return false
			}
			return w.wasShown(a, a.pull, r.at) || w.wasShown(a, r.pull, r.at)
		}
		switch {
		case slices.ContainsFunc(w.requests, consents):
			w.count("outcome", "reader broken by name")
		case w.exempt(readerIsDestroyed, a.pull != nil && w.wasRequested("destroy", a.pull, reader, 0)):
		default:
			w.violate("order: broken reader", "%s removes an output that %s reads, and no request names it", a.key, slotNames[reader])
		}
	}
}

// lacksOutput reports whether a pull request's code of a stack reads an output that its code of the upstream lacks.
func (w *world) lacksOutput(planned tree, slot int) bool {
	up := w.upstreamOf(slot)
	return planned.has(up) && planned.stacks[up].main.breaks(planned.stacks[slot])
}

// The checker does not insist that a named apply succeeds.
func TestOnlyANamedApplyBreaksAReader(t *testing.T) {
	for _, tt := range []struct {
		steps            string
		onMerge, removed bool
	}{
		{steps: "drop-output; apply"},
		{steps: "drop-output; skip stack=app; apply"},
		{steps: "drop-output; skip stack=app; merge", onMerge: true},
		{steps: "drop-output; merge; apply"},
		{steps: "push-drop; apply-branch"},
		{steps: "push-drop; apply-issue"},
		{steps: "push-drop; push stack=dns; plan variant=1; apply"},
		{steps: "drop-output; apply variant=1", removed: true},
		{steps: "drop-output; merge; apply variant=1", removed: true},
		{steps: "drop-output; skip stack=app; merge; apply variant=1", onMerge: true, removed: true},
		{steps: "drop-output; adapt stack=app; apply", removed: true},
		{steps: "drop-output; adapt stack=app; merge", onMerge: true, removed: true},
	} {
		w := newWorld(setup{OnMerge: tt.onMerge, Reads: map[string]string{"app": "net"}}, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps(tt.steps, net)
		if w.failed() || w.resources[net].hasID() == tt.removed {
			t.Errorf("after %+v:\n%s", tt, w.log)
		}
	}
}
