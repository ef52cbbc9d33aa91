//go:build integration && unix

package modeltest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file checks that a pair's moves lose nothing, and that its harmless commands succeed.

func (t tree) listEntries() (entries []entry) {
	for _, key := range sortedKeys(t) {
		for _, m := range t[key].moved {
			entries = append(entries, entry{key, m})
		}
	}
	return entries
}

func stackOfState(name string) string {
	key, _, _ := strings.Cut(name, "-")
	return key
}

// findHolder returns the state that has a resource's object, or "".
func (t *pair) findHolder(name string) string {
	for _, state := range sortedKeys(t.states) {
		if t.refresh(state).objects[name].id != "" {
			return state
		}
	}
	return ""
}

// listKnownTrees returns the sources of entries that the manual promises to read.
func (t *pair) listKnownTrees() []tree {
	known := append([]tree{t.here.tree}, t.here.applied...)
	for _, c := range t.main[:t.here.fetched+1] {
		known = append(known, c.tree)
	}
	return known
}

// isForetold reports whether the clone can know that a state has the object which a stack declares.
func (t *pair) isForetold(holder, declarer string) bool {
	var entries []entry
	knowsAddress := false
	for _, known := range t.listKnownTrees() {
		entries = append(entries, known.listEntries()...)
		knowsAddress = knowsAddress || known[declarer] != nil && known[declarer].state == holder
	}
	if stackOfState(holder) == declarer {
		declared := slices.Contains(entries, entry{declarer, move{source: declarer}})
		return declared && knowsAddress || t.main[t.here.base].tree[declarer].state == holder
	}
	if p := t.here; p.attempt != nil && p.owed.source == holder {
		return true
	}

	linked := map[string]bool{holder: true}
	for range pairStacks {
		for _, e := range entries {
			if e.from == moving && (linked[e.source] || linked[e.destination]) {
				linked[e.source], linked[e.destination] = true, true
			}
		}
	}
	return linked[declarer]
}

func (t *pair) checkApply(p *plan) {
	for _, ch := range p.changes {
		holder, declarer := t.findHolder(ch.name), t.here.tree.findDeclarer(ch.name)
		harms := ch.action == "delete" && declarer != "" || ch.action == "create" && holder != ""
		switch {
		case harms && !t.excused && t.isForetold(holder, declarer):
			t.violate("ownership: "+ch.action+" of a moved object", "%s ran it on %s, which %s has and %s declares", p.stack, ch.name, holder, declarer)
		case harms:
			t.excused = true
		case ch.action == "no-op" && holder != p.config.state:
			m := move{source: p.stack}
			if stackOfState(holder) != p.stack {
				m = move{holder, ch.name, ch.name}
			}
			t.here.applied = append(t.here.applied, tree{p.stack: {state: p.config.state, moved: []move{m}}})
		}
	}
}

// listWrongEntries returns the entries of the work tree or its last commit that do not describe the object's move.
func (t *pair) listWrongEntries() []entry {
	isAt := func(position int, e entry) bool {
		return slices.Contains(t.main[max(0, position)].tree.listEntries(), e)
	}
	edited := !maps.EqualFunc(t.here.tree, t.main[t.here.base].tree, func(a, b *config) bool { return a.String()+a.settings() == b.String()+b.settings() })
	return slices.DeleteFunc(t.here.tree.listEntries(), func(e entry) bool {
		isOld := isAt(t.here.base, e) && (edited || isAt(t.here.base-1, e))
		isHeld := slices.Contains([]string{e.source, e.destination}, t.findHolder(e.from))
		return e.from == "" || isOld || isHeld && t.here.tree.findDeclarer(e.to) == e.destination
	})
}

// isHarmless reports whether the plans of a selection only do what the configuration clearly asks for.
func (t *pair) isHarmless(selection string) bool {
	selects := func(key string) bool { return selection == "--all" || selection == key }
	concerns := func(e entry) bool {
		return selects(e.source) || selects(e.destination) || strings.Contains(e.from, "[")
	}
	if slices.ContainsFunc(t.listWrongEntries(), concerns) {
		return false
	}

	for holder := range t.states {
		for name := range t.refresh(holder).objects {
			source, declarer := stackOfState(holder), t.here.tree.findDeclarer(name)
			if declarer == "" || t.stacks[declarer].state == holder || !selects(source) && !selects(declarer) {
				continue
			}
			entries := t.stacks[declarer].moved
			movesObject := selection == "--all" && slices.Contains(entries, move{source, name, name})
			movesState := slices.Contains(entries, move{source: source}) && t.isForetold(holder, declarer)
			if !movesObject && !movesState {
				return false
			}
		}
	}
	return true
}

// runCommand plans or applies one stack, all stacks, or those that differ from the local main.
func (t *pair) runCommand(verb, selection string) (exit int) {
	t.writeCheckout()
	harmless := verb == "apply" && t.planned == selection || verb == "plan" && selection != "--base=main" && t.isHarmless(selection)
	t.running = &command{verb: verb, plans: map[string]*plan{}}
	t.output, exit = t.execute([]string{verb, selection})
	fmt.Fprintf(&t.transcript, "$ assize %s %s\n%sexit %d\n\n", verb, selection, t.output, exit)

	ignoresWarning := t.warned && verb == "apply" && selection == "--all"
	t.warned = verb == "plan" && strings.Contains(t.output, "Next: declare the move")
	t.planned = ""
	switch {
	case ignoresWarning && exit == 0:
		t.violate("ownership: suspected move applied", "the apply names no stack")
	case t.excused, verb == "apply" && t.isOutdated(exit):
	case harmless && exit != 0:
		t.violate("progress: harmless "+verb+" refused", "it exited with %d", exit)
	case suggestedEntry.MatchString(t.output) && strings.Contains(t.output, "Next: assize apply"):
		t.violate("progress: harmful next step", "the review suspects a move, and suggests the apply")
	case harmless && verb == "plan":
		t.planned = selection
	case harmless && selection == "--all":
		t.checkFinished()
	}
	return exit
}

// isOutdated reports whether the last command was refused because the clone lacks a fetched commit, which it could undo.
func (t *pair) isOutdated(exit int) bool {
	return exit == 3 && t.here.fetched > t.here.base && strings.Contains(t.output, "the branch is behind")
}

func (t *pair) checkFinished() {
	t.newest = t.running
	t.checkDeployed(pairStacks)
	for name, s := range t.states {
		if t.stacks[stackOfState(name)].state != name && len(s.objects)+len(s.outputs) > 0 {
			t.violate("truth: former state", "%s still has objects or outputs", name)
		}
	}
}

// checkConvergence removes the wrong entries. The hints must then lead to a complete apply.
func (t *pair) checkConvergence() {
	t.declare("")
	for _, e := range t.listWrongEntries() {
		t.removeEntry(e)
	}
	exit := t.runCommand("plan", "--all")
	if t.followHints() {
		exit = t.runCommand("plan", "--all")
	}
	planned := exit == 0
	if planned {
		exit = t.runCommand("apply", "--all")
	}
	switch {
	case planned && t.isOutdated(exit): // the hint says to update the branch
		t.pull()
		t.checkConvergence()
	case !planned || exit != 0 && !t.excused:
		t.violate("progress: no convergence", "a command failed after its hints were followed")
	}
}
