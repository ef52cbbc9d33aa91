package approval

import (
	"maps"
	"slices"
)

// An approval can come before the plans are ready, because a bot gives it at once or because the plans wait for it.
// Such an approval covers the first plan of each stack that the pull request's comment had announced, provided that the
// stack's inputs have not changed since the announcement.

// An Announcement names the stacks whose plans the pull request's comment has announced but not shown yet, and the code
// that they are planned from.
type Announcement struct {
	Stacks []string `json:"stacks,omitempty"`
	Code
}

// Code identifies the files that a rollout plans.
type Code struct {
	Commit string `json:"commit,omitempty"`
	// The base branch's commit that Commit is merged with for planning; "" if Commit is planned as it is.
	MergedWith string `json:"merged_with,omitempty"`
}

func (a *Announcement) equal(other *Announcement) bool {
	if a == nil || other == nil {
		return a == other
	}
	return a.Code == other.Code && slices.Equal(a.Stacks, other.Stacks)
}

// AddFirstPlans extends the approvals that were given before any plan was ready to the plans that v shows, and reports
// whether there are such approvals. An approval gets no further plans once v has all its plans, or shows another head
// commit. If an approval came even before the comment announced which stacks it would plan, affected stands in for that
// announcement. It holds the stacks that the head's changes select, and the code of v.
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
		// The approval was given for other code than is now planned. It covers no plans until [Ledger.FollowCode] moves
		// it to the current code.
		if e.Announced.Code != affected.Code {
			continue
		}

		e.Runs = maps.Collect(maps.All(e.Runs)) // copy the map first, because views share their maps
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

// ListAnnouncedCode returns the versions of the code, other than current, whose plans the approvals of the commit head
// are still waiting for.
func (l *Ledger) ListAnnouncedCode(head string, current Code) (earlier []Code) {
	for _, e := range l.Entries {
		awaits := e.Unfinished && e.Head == head && e.Announced != nil
		if awaits && e.Announced.Code != current && !slices.Contains(earlier, e.Announced.Code) {
			earlier = append(earlier, e.Announced.Code)
		}
	}
	return earlier
}

// FollowCode makes the approvals that await plans of the earlier code await plans of the current code instead. Each
// approval then covers only the stacks that are the same in both versions of the code.
func (l *Ledger) FollowCode(earlier, current Code, isSame func(key string) bool) {
	for i, e := range l.Entries {
		if e.Announced != nil && e.Announced.Code == earlier {
			stacks := slices.DeleteFunc(slices.Clone(e.Announced.Stacks), func(key string) bool { return !isSame(key) })
			l.Entries[i].Announced = &Announcement{Stacks: stacks, Code: current}
		}
	}
}

// plannedHeadsMax limits how many of a pull request's earlier head commits a [Ledger] remembers.
const plannedHeadsMax = 200

// notePlannedHead remembers the head commit that v shows, if v has plans. It is called when the pull request's comment
// moves on to another commit.
func (l *Ledger) notePlannedHead(v View) {
	if len(v.Runs) == 0 || slices.Contains(l.PlannedHeads, v.Head) {
		return
	}
	l.PlannedHeads = append(slices.Clip(l.PlannedHeads), v.Head)
	l.PlannedHeads = l.PlannedHeads[max(0, len(l.PlannedHeads)-plannedHeadsMax):]
}

// viewBeforeAnnouncement returns what an approval of the commit head refers to, if the approval came while Assize's
// comment still showed another commit. If a force push has brought back a head that was already planned, the approval
// can only refer to those earlier plans, and does not wait for new plans.
func (l *Ledger) viewBeforeAnnouncement(head string, shown View) View {
	for _, e := range slices.Backward(l.Entries) {
		if e.Head == head && !e.Unfinished {
			return e.View
		}
	}
	return View{Head: head, Operations: shown.Operations, Unfinished: !slices.Contains(l.PlannedHeads, head)}
}
