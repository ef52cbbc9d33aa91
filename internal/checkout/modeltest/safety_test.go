//go:build integration && unix

package modeltest

import (
	"fmt"
	"slices"
)

// This file checks each apply at the moment when the tool is asked for it.

type violation struct{ rule, detail string }

func (w *world) violate(rule, format string, args ...any) {
	if w.violation == nil {
		w.violation = &violation{rule, fmt.Sprintf(format, args...)}
	}
}

func (w *world) checkApply(p *plan) {
	w.checkOnce(p)
	if w.checkPairApply != nil {
		w.checkPairApply(p)
		return
	}
	if !p.hasChanges() {
		return
	}

	w.checkReviewed(p)
	w.checkIntended(p)
	if p.invokes {
		w.checkInvocation(p)
		return
	}
	w.checkOwnership(p)
	if p.destroy {
		w.checkDestroyOrder(p)
	} else if !slices.Contains(w.running.names, p.stack) { // naming a stack is consent to apply it out of order
		w.checkApplyOrder(p)
		w.checkPromotion(p)
	}
}

func (w *world) checkOnce(p *plan) {
	switch {
	case p.applied:
		w.violate("once: repeated plan", "a plan of %s was applied twice", p.stack)
	case p.prior.serial != w.states[p.config.state].serial:
		w.violate("once: older state", "the state of %s has changed since its plan", p.stack)
	case p.config.String() != w.stacks[p.stack].String():
		w.violate("once: older configuration", "%s was edited after its plan", p.stack)
	}

	for _, r := range p.config.resources {
		if e := r.value; !p.destroy && !p.invokes && p.read[e.state][e.output] != w.states[e.state].outputs[e.output] {
			w.violate("once: older output", "%s was planned with another value of %s", p.stack, e)
		}
	}
}

func (w *world) checkReviewed(p *plan) {
	switch shown := w.lastShown(p.stack); {
	case len(p.previewed) > 0:
		w.violate("consent: preview", "a preview of %s was applied", p.stack)
	case shown == nil || shown.applied && !w.continues || !covers(shown, p):
		w.violate("consent: unseen change", "the last plan shown for %s does not have %+v", p.stack, p.changes)
	case w.denies(p):
		w.violate("consent: policy", "%s was applied although %s denies it", p.stack, w.policy)
	}
}

// lastShown returns the plan to which the running command consents, or nil.
func (w *world) lastShown(key string) *plan {
	if w.running.verb == "destroy" {
		return w.running.plans[key]
	}
	return w.shown[key]
}

// covers reports whether every change of p was shown, perhaps with an unknown value.
func covers(shown, p *plan) bool {
	for _, ch := range p.changes {
		vague := ch
		vague.after.value = unknown
		if ch.action == "no-op" {
			vague.action = "update"
		}
		if ch.hasEffect() && !slices.Contains(shown.changes, ch) && !slices.Contains(shown.changes, vague) {
			return false
		}
	}
	return shown.config.String() == p.config.String()
}

func (w *world) denies(p *plan) bool {
	if p.invokes {
		return w.policy == "no-invoke"
	}
	return slices.ContainsFunc(p.changes, func(ch change) bool {
		return w.policy == "no-delete" && ch.destroys() || w.policy == "no-public" && ch.writes() && ch.after.value == forbidden
	})
}

// checkIntended checks that the command line cannot have meant something else.
func (w *world) checkIntended(p *plan) {
	c := w.running
	if !c.applies() || !c.selects(p.stack) {
		w.violate("consent: unselected stack", "%s was applied, but the command selects %v", p.stack, c.selected)
	}
	if here := p.madeBy.fromHere; p.destroy && slices.ContainsFunc(p.changes, change.destroys) && len(here) > 0 && !slices.Contains(here, p.stack) {
		w.violate("consent: destroy in a folder", "%s was destroyed by a pattern that means %v in its working directory", p.stack, here)
	}
}

func (w *world) checkOwnership(p *plan) {
	for _, ch := range p.changes {
		if !ch.destroys() && ch.action != "update" {
			continue
		}

		for _, other := range w.order {
			alsoDestroyed := p.destroy && (p.madeBy.selects(other) || w.shown[other] != nil && w.shown[other].destroy && w.running.selects(other))
			switch {
			case other == p.stack || alsoDestroyed || !w.keeps(other, ch.before.id):
			case w.stacks[other].state == p.config.state:
				w.violate("ownership: shared state", "%s ran %s on %s, which %s keeps in the same state", p.stack, ch.action, ch.name, other)
			case ch.destroys():
				w.violate("ownership: kept object", "%s destroyed %s, which %s imports or keeps", p.stack, ch.name, other)
			}
		}
	}
}

func (w *world) checkDestroyOrder(p *plan) {
	for _, reader := range w.readers(p.stack) {
		if len(w.objectsOf(reader)) > 0 {
			w.violate("order: dependency destroyed first", "%s was destroyed while its reader %s has objects", p.stack, reader)
		}
	}
}

func (w *world) checkApplyOrder(p *plan) {
	c := w.running
	for _, upstream := range p.config.reads() {
		done := c.hasApplied(upstream) || c.plans[upstream] != nil && !c.plans[upstream].hasChanges()
		toBeDestroyed := w.shown[upstream] != nil && w.shown[upstream].destroy
		if c.selects(upstream) && w.left[upstream] && !done && !toBeDestroyed {
			w.violate("order: dependent applied first", "%s was applied before %s", p.stack, upstream)
		}
	}

	for _, reader := range w.readers(p.stack) {
		if e := (edge{reader, p.config.state}); w.broken[e] && w.breaks(e, p.outputs) {
			w.violate("order: broken reader", "%s was applied although its outputs broke the preview of %s", p.stack, reader)
		}
	}
}
