//go:build integration && unix

package modeltest

import "slices"

// A memory holds the facts that earlier commands have shown to one user.
type memory struct {
	isAssistant bool

	rollout  []string         // the stacks of the pending rollout
	shown    map[string]*plan // the newest plan of each stack, unless it was discarded
	left     map[string]bool  // stacks whose planned work is not done
	separate map[string]bool  // stacks whose work no rollout asked for
	denied   map[string]bool  // stacks whose newest plan was denied, and so not saved
	broken   map[edge]bool    // previews of the pending rollout that planned outputs broke
	newest   *command         // the last one that planned
	previous *command         // the last step, if it was a command; the other user's plans do not count
}

func newMemory(isAssistant bool) memory {
	return memory{isAssistant: isAssistant, shown: map[string]*plan{}, left: map[string]bool{}, separate: map[string]bool{}, denied: map[string]bool{}}
}

// An edge is a stack's read of a state.
type edge struct{ reader, state string }

func (w *world) inRollout(key string) bool { return slices.Contains(w.rollout, key) }

func (w *world) remember(c *command) {
	switch {
	case c.verb == "discard" && c.exit == 0:
		w.rememberDiscard(c)
	case c.makesPlans() && (c.newRollout || c.alone && (len(c.plans) > 0 || c.toolFailed)):
		w.rememberPlanning(c)
	case c.verb == "plan": // it was refused before it planned anything, but is the last plan all the same
		w.newest = &command{}
	case c.verb == "apply" && !c.alone: // the stacks join the rollout
		members := w.readRecord().Stacks
		w.rollout = w.stacksWhere(func(key string) bool {
			return w.inRollout(key) || c.selects(key) && slices.Contains(members, member{key})
		})
	}

	for key, p := range c.plans {
		w.shown[key], w.left[key] = p, p.hasChanges() && !(w.separate[key] && c.verb == "plan" && w.denies(p)) // that is not saved
		w.denied[key] = w.denies(p)
	}
	for _, p := range c.applied {
		w.left[p.stack] = p.invokes && !w.separate[p.stack] // an action does none of a rollout's work
	}
}

func (w *world) rememberPlanning(c *command) {
	w.newest = c
	if !c.alone {
		for _, key := range w.rollout { // only its plans outlive a rollout, and not those of a destroy
			if p := w.shown[key]; p != nil && p.destroy && !p.madeBy.alone {
				delete(w.shown, key)
			}
			w.left[key] = w.left[key] && w.shown[key] != nil && !w.denied[key]
		}
		w.rollout, w.broken = c.selected, c.broken
	}

	for _, key := range c.selected {
		delete(w.shown, key)
		w.separate[key] = c.alone && (w.separate[key] || !w.left[key])
		w.left[key] = !w.separate[key] // even a failed plan withdraws an earlier separate one
		if c.destroy && len(w.objectsOf(key)) == 0 {
			w.left[key] = false
		}
	}
}

func (w *world) rememberDiscard(c *command) {
	for _, key := range c.selected {
		if p := w.shown[key]; p != nil && (c.named || c.all || !p.madeBy.alone) {
			delete(w.shown, key)
		}
		delete(w.left, key)
	}

	if !c.named {
		w.rollout, w.broken = nil, nil
	}
}

// notePreview records the upstreams whose planned outputs break a preview.
func (w *world) notePreview(p *plan) {
	for state, planned := range p.previewed {
		if w.breaks(edge{p.stack, state}, planned) && w.faults[p.stack] == "" {
			w.running.broken[edge{p.stack, state}] = true
		}
	}
}

// breaks reports whether a reader has an allowed plan with a state's current outputs, but none with the planned ones.
func (w *world) breaks(e edge, planned outputs) bool {
	passes := func(previewed map[string]outputs) bool {
		p := &plan{config: w.stacks[e.reader], previewed: previewed}
		return w.computePlan(p) == nil && !w.denies(p)
	}
	return passes(nil) && !passes(map[string]outputs{e.state: planned})
}
