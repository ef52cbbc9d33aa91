package simtest

import "slices"

// expectRestApplied precedes a permitted request whose first apply is going to fail. The stacks that do not
// come after the failed one must still be applied.
func (w *world) expectRestApplied(p *pull, stacks []int, isLeft func(slot int) bool) {
	fault := w.fault
	if fault != failedApply && fault != uncertainApply {
		return
	}
	w.fault = "" // this fault alone is no excuse
	excuse, excused := w.findExcuse(p, stacks)
	w.fault = fault

	before := len(w.applies)
	w.expected = append(w.expected, func() {
		if len(w.applies) == before {
			return
		}
		failed := w.applies[before].slot
		held := []int{failed}
		for slot := range ext {
			if slices.Contains(held, w.upstreamOf(slot)) || slices.Contains(held, w.leaderOf(slot)) || (w.Environments && slot > failed) {
				held = append(held, slot)
			}
		}
		for _, slot := range stacks {
			switch {
			case slices.Contains(held, slot):
			case !isLeft(slot):
				w.count("outcome", "applied beside a failure")
			case !w.exempt(excuse, excused):
				w.violate("needless: hold", "the failure of %s holds %s", slotNames[failed], slotNames[slot])
			}
		}
	})
}
