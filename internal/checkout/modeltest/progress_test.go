//go:build integration && unix

package modeltest

import (
	"regexp"
	"slices"
	"strings"
)

// This file checks the outcome of a command: it tells the truth, and refuses only for a reason.

const exitRefused = 3

func (w *world) checkCommand(c *command) {
	if c.applies() && c.exit == 0 {
		w.checkNothingLeft(c)
	}
	if c.exit != 0 && !c.toolFailed && slices.ContainsFunc(c.applied, func(p *plan) bool { return p.destroy }) {
		w.violate("order: destroy refused halfway", "%s was destroyed, and then the command stopped without a failure of the tool", c.applied[0].stack)
	}
	if c.exit == exitRefused && !strings.Contains(c.output, "hint:") {
		w.violate("progress: no next step", "a refusal has no hint")
	}

	switch {
	case !w.isHarmless(c):
	case c.exit != 0:
		w.violate("progress: harmless "+c.verb+" refused", "it exited with %d", c.exit)
	case c.applies() && !slices.ContainsFunc(c.applied, func(p *plan) bool { return p.invokes }):
		w.checkDeployed(c.selected)
	}

	w.checkFailureHolds(c)
	w.checkNothingLost()
}

func (w *world) checkNothingLost() {
	held := map[string]bool{}
	for _, s := range w.states {
		for _, o := range s.objects {
			held[o.id] = true
		}
	}
	for _, id := range sortedKeys(w.objects) {
		if !w.released[id] && !held[id] {
			w.violate("ownership: lost object", "%s is in no state", id)
		}
	}
}

func (w *world) checkNothingLeft(c *command) {
	for _, key := range c.selected {
		if w.left[key] && !regexp.MustCompile(`warning: .*(assize (apply|plan) (--assistant )?|still pending for .*)`+key).MatchString(c.output) {
			w.violate("truth: work left", "the command succeeded, and does not say that %s is not applied", key)
		}
	}
}

// checkDeployed checks that planning the stacks again would find nothing to do.
func (w *world) checkDeployed(keys []string) {
	for _, key := range keys {
		p := &plan{config: w.stacks[key], destroy: w.newest.destroy}
		if err := w.computePlan(p); err != nil || p.hasChanges() {
			w.violate("truth: not deployed", "the command succeeded, but %s still plans %+v (error: %v)", key, p.changes, err)
		}
	}
}

// isSensible reports whether a command is a clear request in a checkout without mistakes.
// An apply must directly follow its plan.
func (w *world) isSensible(c *command) bool {
	if len(c.selected) == 0 || w.nextCorrection() != nil || w.hasMoves() && (!c.all || c.destroy) {
		return false
	}

	switch last := w.previous; {
	case c.verb == "apply":
		if last == nil || last.verb != "plan" || (last.destroy && c.isAmbiguous()) {
			return false
		}
		if slices.ContainsFunc(last.listLookalikeSources(), func(key string) bool { return !slices.Contains(c.names, key) }) {
			return false
		}
		return w.isHarmless(last) && last.alone == c.alone && slices.Equal(last.selected, c.selected)
	case c.destroy:
		// A rollout skips an empty stack. Any other plan needs a value for each variable, as the tool does.
		needsInput := func(key string) bool { return w.lacksInput(c, key) && (c.alone || len(w.objectsOf(key)) > 0) }
		return !c.isAmbiguous() && !slices.ContainsFunc(c.selected, needsInput) && !w.leavesDependent(c, c.selected)
	}
	return c.verb == "plan" && !w.skipsUnfinishedCounterpart(c) && !slices.ContainsFunc(c.selected, func(key string) bool { return w.lacksInput(c, key) })
}

// listLookalikeSources returns the stacks whose plans delete a resource that another plan creates under
// the same name. That may be an undeclared move, so the apply must name them.
func (c *command) listLookalikeSources() (keys []string) {
	created := map[string]bool{}
	for _, p := range c.plans {
		for _, ch := range p.changes {
			created[ch.name] = created[ch.name] || ch.action == "create"
		}
	}
	for key, p := range c.plans {
		if slices.ContainsFunc(p.changes, func(ch change) bool { return ch.action == "delete" && created[ch.name] }) {
			keys = append(keys, key)
		}
	}
	return keys
}

// isAmbiguous reports whether the names would select other stacks if they were relative to the working directory.
func (c *command) isAmbiguous() bool {
	looksRelative := len(c.fromHere) > 0 || slices.ContainsFunc(c.names, func(name string) bool { return name[0] == '*' })
	return looksRelative && !slices.Equal(c.fromHere, c.selected)
}

// lacksInput reports whether a stack's inputs setting names an output that neither a state nor the command supplies.
func (w *world) lacksInput(c *command, key string) bool {
	for _, r := range w.stacks[key].resources {
		isSupplied := c.selects(r.value.state) && !c.destroy // a destroy plans no new outputs
		if e := r.value; w.stacks[key].inputs && e.state != "" && !isSupplied && w.states[e.state].outputs[e.output] == "" {
			return true
		}
	}
	return false
}

// leavesDependent reports whether a destroy leaves out a deployed stack that depends on one of keys.
func (w *world) leavesDependent(c *command, keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool {
		return !c.selects(key) && len(w.states[key].objects)+len(w.states[key].outputs) > 0 || w.leavesDependent(c, w.readers(key))
	})
}

// isHarmless reports whether a sensible command also met no failure or denial.
func (w *world) isHarmless(c *command) bool {
	for _, p := range c.plans {
		if w.denies(p) || w.destroysUnreleased(p) {
			return false
		}
	}
	return c.sensible && !c.toolFailed
}

// destroysUnreleased reports whether p destroys an object that is still in the state of a stack
// whose removed block was not planned with it.
func (w *world) destroysUnreleased(p *plan) bool {
	others := w.stacksWhere(func(key string) bool { return !p.madeBy.selects(key) })
	return slices.ContainsFunc(p.changes, func(ch change) bool {
		return ch.destroys() && slices.ContainsFunc(others, func(key string) bool { return w.holds(key, ch.before.id) })
	})
}

// checkConvergence ends the faults and corrects the mistakes. One plan and one apply must then
// deploy everything, whatever earlier commands have left behind.
func (w *world) checkConvergence() {
	clear(w.faults)
	w.policy, w.dir = "none", "."
	for edit := w.nextCorrection(); edit != nil; edit = w.nextCorrection() {
		w.edit(edit[0], edit[1], edit[2:])
	}

	planned := w.runCommand("plan", "--all")
	apply := []string{"apply"}
	if len(planned.listLookalikeSources()) > 0 {
		apply = append(apply, w.order...)
	}
	if planned.exit != 0 || w.runCommand(apply...).exit != 0 {
		w.violate("progress: no convergence", "a command failed after every mistake was corrected")
		return
	}
	w.checkDeployed(w.order)
}
