package approval

import (
	"maps"
	"slices"
	"time"
)

// A View records which commit and plans Assize's comment on a pull request showed to reviewers at one time.
type View struct {
	Since   time.Time `json:"since,omitzero"`
	Head    string    `json:"head,omitempty"`
	Rollout string    `json:"rollout,omitempty"`

	Runs map[string]string `json:"runs,omitempty"` // the run that made each plan, by stack key; "" for a stack that ended without changes to apply
	// By stack key, digests of the parts of the operation (such as imports) that users have requested.
	Operations map[string][]string `json:"operations,omitempty"`
	Spent      map[string]Spent    `json:"spent,omitempty"` // the applied changes of the plans in Runs, by stack key

	// Unfinished means that some plans are still to come: the first plans of the head commit, or plans that cannot
	// start without an approval.
	Unfinished bool `json:"unfinished,omitempty"`
	// Announced names the plans that are still to come. It is nil if the comment did not show the head commit yet.
	Announced *Announcement `json:"announced,omitempty"`
	// Lost means that the comment was written by a server whose records a restore has lost.
	Lost bool `json:"lost,omitempty"`
}

// Progress lists the stacks that the pull request's comment shows without a plan yet.
type Progress struct {
	Planning []string
	Code     Code
	Held     bool // a stack's plan waits for an approval or a comment
}

// Show records that the pull request's comment now shows the view v. While a stack is being planned again, the view
// keeps the stack's previous plan, because that is the plan that a reviewer has read.
func (l *Ledger) Show(v View, p Progress) {
	last := l.Shown
	switch {
	case p.Held:
		v.Unfinished = true
	case len(p.Planning) == 0 || last.Lost:
	case last.Head != v.Head || last.Unfinished:
		v.Unfinished = true
	default:
		v.Rollout = last.Rollout
		v.Operations = last.Operations
		v.Runs = maps.Collect(maps.All(v.Runs))
		for _, key := range p.Planning {
			if run := last.Runs[key]; run != "" {
				v.Runs[key] = run
			}
		}
	}
	if v.Unfinished {
		v.Announced = &Announcement{Stacks: p.Planning, Code: p.Code}
	}
	if v.Head != last.Head {
		l.notePlannedHead(last)
	}
	v.Spent = maps.Clone(last.Spent)
	maps.DeleteFunc(v.Spent, func(key string, _ Spent) bool { return v.Runs[key] != last.Runs[key] })
	if !v.equal(last) {
		l.Shown = v
	}
}

func (v View) equal(other View) bool {
	sameState := v.Head == other.Head && v.Unfinished == other.Unfinished && v.Lost == other.Lost && v.Announced.equal(other.Announced)
	return sameState && maps.Equal(v.Runs, other.Runs) && maps.EqualFunc(v.Operations, other.Operations, slices.Equal)
}

// viewAt returns the view at the time t of an event that the server reads for the first time. The forge's clock may be
// off and has only whole seconds, so t only chooses between the view at the last read and the current view.
func (l *Ledger) viewAt(t time.Time) View {
	if t.Before(l.Shown.Since.Truncate(time.Second)) {
		return l.Read
	}
	return l.Shown
}

// SeenBy returns the plans that the author of a new comment can have seen. Call it before [Ledger.Record].
func (l *Ledger) SeenBy(predates func(time.Time) bool) View {
	if predates(l.Shown.Since) {
		return l.Read
	}
	return l.Shown
}

// viewOf returns the plans of the reviewed commit that the author of a new review can have seen.
func (l *Ledger) viewOf(commit, head string, submitted time.Time) View {
	switch v := l.viewAt(submitted); {
	case v.Lost:
		return View{}
	case v.Head == commit:
		return v
	case commit == head:
		return l.viewBeforeAnnouncement(head, v)
	}
	return View{}
}
