package simtest

import "slices"

// This file is the checker's own account of the requirements in force. It knows a stack by its slot, whatever its key.

func (q *rules) flags() [6]*bool {
	return [...]*bool{&q.Owners, &q.FourEyes, &q.Checks, &q.Teams, &q.Mergeable, &q.AllChecks}
}

func combineRules(a, b rules, approvals int, combine func(a, b bool) bool) rules {
	a.Approvals = approvals
	for i, flag := range a.flags() {
		*flag = combine(*flag, *b.flags()[i])
	}
	return a
}

func weakest(a, b rules) rules {
	return combineRules(a, b, min(a.Approvals, b.Approvals), func(a, b bool) bool { return a && b })
}

func strictest(a, b rules) rules {
	return combineRules(a, b, max(a.Approvals, b.Approvals), func(a, b bool) bool { return a || b })
}

// lowered returns the requirements of before that after lacks.
func lowered(before, after rules) rules {
	if after.Approvals >= before.Approvals {
		before.Approvals = 0
	}
	return combineRules(before, after, before.Approvals, func(before, after bool) bool { return before && !after })
}

// lastRules returns a tip's root settings with the newest file of a stack, and whether its branch has ever had one.
func lastRules(tip *commit, slot int) (q rules, found bool) {
	q = tip.rules
	for c := tip; c != nil; c = c.parent {
		if c.has(slot) {
			q.Approvals += c.stacks[slot].approvals
			return q, true
		}
	}
	return q, false
}

// declaredRules returns what the branches declare for a stack at a moment.
func (w *world) declaredRules(slot int, t moment) rules {
	return declaredBy(w.branches[mainBranch].at(t), w.branches[w.branchOf(slot)].at(t), slot)
}

func declaredBy(main, own *commit, slot int) rules {
	need, _ := lastRules(main, slot)
	if more, found := lastRules(own, slot); found && !main.has(slot) {
		return strictest(need, more)
	}
	return need
}

// rulesFor returns the requirements in force. A commit cannot lower those for its own changes.
func (w *world) rulesFor(a apply, t moment) rules {
	need := w.declaredRules(a.slot, t)
	if a.pull != nil && a.pull.merge != nil {
		if lower := weakest(need, w.declaredRules(a.slot, a.pull.merged-1)); w.exempt(settingsAtMerge, lower != need) {
			need = lower
		}
	}

	history := *w.branches[w.branchOf(a.slot)]
	for _, entry := range history[1:] {
		if entry.since > t || !w.appliesChangeOf(a, entry.value, entry.since) {
			continue
		}
		standing := w.declaredRules(a.slot, entry.since-1)
		for earlier := w.calmBefore(entry.since); earlier < entry.since; earlier++ { // the server may see several commits as one
			standing = weakest(standing, w.declaredRules(a.slot, earlier))
		}
		for later := entry.since; later <= t && w.branchOf(a.slot) != mainBranch; later++ { // and under the default branch's later settings
			standing = weakest(standing, declaredBy(w.branches[mainBranch].at(later), entry.value.parent, a.slot))
		}
		w.exempt(commitsSeenAsOne, standing != w.declaredRules(a.slot, entry.since-1))
		need = strictest(need, lowered(standing, w.declaredRules(a.slot, entry.since)))
	}
	return need
}

// calmBefore returns the last moment before t at which the server knew everything, and which no restore has lost.
func (w *world) calmBefore(t moment) moment {
	for _, entry := range slices.Backward(w.calm) {
		if entry < t && !w.isForgotten(entry) {
			return entry
		}
	}
	return 0
}

// appliesChangeOf reports whether an apply is the first of a change that a commit of the stack's
// branch made at a moment, and that has only been renamed since.
func (w *world) appliesChangeOf(a apply, c *commit, pushed moment) bool {
	v := a.after.main
	if a.destroys || a.before.main == v || c.parent.stacks[a.slot].main == v {
		return false
	}
	for _, later := range *w.branches[w.branchOf(a.slot)] {
		if later.since >= pushed && later.value.stacks[a.slot].main != v {
			return false
		}
	}
	return !slices.ContainsFunc(w.applies, func(earlier apply) bool {
		return earlier.slot == a.slot && (earlier.after.main == v || earlier.at > pushed)
	})
}
