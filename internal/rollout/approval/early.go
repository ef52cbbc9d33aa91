package approval

import (
	"maps"
	"slices"
)

// An approval can come before its plans: a bot gives it at once, or the plans wait for it. It then covers the
// first plans of the stacks that the comment had announced, as long as those have the inputs that they had then.

// An Announcement names the plans that a view is still waiting for.
type Announcement struct {
	Stacks []string `json:"stacks,omitempty"`
	Code
}

// Code identifies the files that a rollout plans.
type Code struct {
	Commit     string `json:"commit,omitempty"`
	MergedWith string `json:"merged_with,omitempty"` // the base's commit; "" if Commit is planned as it is
}

func (a *Announcement) equal(other *Announcement) bool {
	if a == nil || other == nil {
		return a == other
	}
	return a.Code == other.Code && slices.Equal(a.Stacks, other.Stacks)
}

// AddFirstPlans gives the plans of v to the approvals that came before them, and reports whether there are any.
// An approval gets no more once v is finished, or is of another head. One that even preceded the announcement
// takes affected as its own: the stacks that the head's changes select, and the code of v.
func (l *Ledger) AddFirstPlans(v View, affected Announcement) (added bool) {
	for i := range l.Entries {
		e := &l.Entries[i]
		if !e.Unfinished {
			continue
		}
		if e.Head != v.Head {
			e.Unfinished, e.Announced = false, nil
			continue
		}
		if e.Announced == nil {
			e.Announced = &affected
		}
		if e.Announced.Code != affected.Code { // until [Ledger.FollowCode]
			continue
		}

		e.Runs = maps.Collect(maps.All(e.Runs)) // views share their maps
		for _, key := range e.Announced.Stacks {
			run, isPlanned := v.Runs[key]
			if _, hasFirst := e.Runs[key]; isPlanned && !hasFirst {
				e.Runs[key] = run
			}
		}
		added = true
		if !v.Unfinished {
			e.Unfinished, e.Announced = false, nil
		}
	}
	return added
}

// ListAnnouncedCode returns the code, other than current, for which approvals of a head still await plans.
func (l *Ledger) ListAnnouncedCode(head string, current Code) (earlier []Code) {
	for _, e := range l.Entries {
		awaits := e.Unfinished && e.Head == head && e.Announced != nil
		if awaits && e.Announced.Code != current && !slices.Contains(earlier, e.Announced.Code) {
			earlier = append(earlier, e.Announced.Code)
		}
	}
	return earlier
}

// FollowCode lets the approvals that await plans of earlier take those of current, for the stacks that are the same in both.
func (l *Ledger) FollowCode(earlier, current Code, isSame func(key string) bool) {
	for i, e := range l.Entries {
		if e.Announced != nil && e.Announced.Code == earlier {
			stacks := slices.DeleteFunc(slices.Clone(e.Announced.Stacks), func(key string) bool { return !isSame(key) })
			l.Entries[i].Announced = &Announcement{Stacks: stacks, Code: current}
		}
	}
}

// plannedHeadsMax limits the heads that a ledger remembers.
const plannedHeadsMax = 200

// notePlannedHead remembers the head of a view that had plans, when the comment moves on to another.
func (l *Ledger) notePlannedHead(v View) {
	if len(v.Runs) == 0 || slices.Contains(l.PlannedHeads, v.Head) {
		return
	}
	l.PlannedHeads = append(slices.Clip(l.PlannedHeads), v.Head)
	l.PlannedHeads = l.PlannedHeads[max(0, len(l.PlannedHeads)-plannedHeadsMax):]
}

// viewBeforeAnnouncement returns the view of an approval of head that came while the comment showed another commit.
// If a force push has brought the head back, its first plans are past, and the approval can only be of those.
func (l *Ledger) viewBeforeAnnouncement(head string, shown View) View {
	for _, e := range slices.Backward(l.Entries) {
		if e.Head == head && !e.Unfinished {
			return e.View
		}
	}
	return View{Head: head, Operations: shown.Operations, Unfinished: !slices.Contains(l.PlannedHeads, head)}
}
