// Package approval records which plans each approver of a pull request was shown, and decides which later plans the
// approval covers (docs/reference/pull-requests.md#approvals). It compares no plans itself: the caller supplies the
// results of those comparisons.
package approval

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/forge"
)

// EntriesMax limits the approvals of one pull request. Later ones do not count.
const EntriesMax = 1000

// A Ledger holds the approvals of one pull request. Its fields are exported to be stored; only its methods change them.
type Ledger struct {
	Entries []Entry `json:"entries,omitempty"` // oldest first

	Shown View `json:"shown,omitzero"`
	Read  View `json:"read,omitzero"`  // what the pull request's comment showed when the reviews were last read
	Merge View `json:"merge,omitzero"` // what the pull request's comment showed at the merge

	PlannedHeads []string `json:"planned_heads,omitempty"` // the earlier head commits for which the pull request's comment has shown plans

	// VoidFirst is the number of leading reviews that an older release has voided. [Ledger.Record] resets it.
	VoidFirst int `json:"void_first,omitempty"`
}

// An Entry is one approval of a pull request. It is void if the approved commit is not the head commit whose plans the
// reviewer was shown.
type Entry struct {
	View
	Review   string `json:"review,omitempty"`   // identifies the review on the forge; "" for an approval by comment
	Position int    `json:"position,omitempty"` // the review's position in the forge's list of reviews, from 1
	Reviewer string `json:"reviewer"`
	Commit   string `json:"commit,omitempty"` // the approved commit as first read: after a rebase, GitHub can report the new head
}

// IsVoid reports whether the entry can never count.
func (e Entry) IsVoid() bool { return e.Commit == "" || e.Commit != e.Head }

func identify(r forge.Review) string {
	if r.ID != 0 {
		return fmt.Sprint(r.ID)
	}
	return fmt.Sprint(r.Author, " ", r.Submitted.UnixNano())
}

func (l *Ledger) find(r forge.Review) int {
	id := identify(r)
	return slices.IndexFunc(l.Entries, func(e Entry) bool { return e.Review == id })
}

// Record adds the approvals that are read for the first time, and returns them. head is the pull request's head commit.
func (l *Ledger) Record(reviews []forge.Review, head string) (added []Entry) {
	for i, r := range reviews {
		known := l.find(r)
		switch {
		// The review is already recorded, but the forge may not have named the approved commit when the review was
		// first read.
		case known >= 0:
			l.Entries[known].Commit = cmp.Or(l.Entries[known].Commit, r.Commit)
		case r.State != forge.ChangesRequested && len(l.Entries) < EntriesMax: // record dismissed approvals too, because a dismissal can be taken back
			e := Entry{Review: identify(r), Position: i + 1, Reviewer: r.Author, Commit: r.Commit}
			if i >= l.VoidFirst {
				e.View = l.viewOf(cmp.Or(r.Commit, head), head, r.Submitted)
			}
			l.add(e)
			added = append(added, e)
		}
	}
	l.VoidFirst = 0
	l.Read = l.Shown
	return added
}

// RecordComment adds an approval by comment, and reports whether the limit allows it.
func (l *Ledger) RecordComment(reviewer string, v View) bool {
	if len(l.Entries) >= EntriesMax {
		return false
	}
	l.add(Entry{View: v, Reviewer: reviewer, Commit: v.Head})
	return true
}

// add appends an approval. It voids the same reviewer's earlier approvals of the same kind (by review or by comment),
// so that the plans that those approvals refer to need not be stored.
func (l *Ledger) add(e Entry) {
	for i, earlier := range l.Entries {
		if strings.EqualFold(earlier.Reviewer, e.Reviewer) && (earlier.Review == "") == (e.Review == "") {
			l.Entries[i].View = View{}
		}
	}
	l.Entries = append(l.Entries, e)
}

// RecordMerge notes what the user who merged the pull request can have seen. It must precede [Ledger.Record].
func (l *Ledger) RecordMerge(merged time.Time) { l.Merge = l.viewAt(merged) }

// VoidComments voids the approvals that were given by comment. They approved the base branch's code, which has since
// changed.
func (l *Ledger) VoidComments() {
	for i, e := range l.Entries {
		if e.Review == "" {
			l.Entries[i].View = View{}
		}
	}
}

// VoidAll voids every approval after the server is restored from a backup. Since that backup, applies may have used up
// the approvals, and reviewers may have been shown other plans.
func (l *Ledger) VoidAll() {
	for i := range l.Entries {
		l.Entries[i].View = View{}
	}
	l.Shown = View{Lost: true}
	l.Read = l.Shown
}

// Standing returns the entry of each user whose latest decision is an approval, newest first. Some may be void.
func (l *Ledger) Standing(reviews []forge.Review) (standing []Entry) {
	seen := map[string]bool{}
	isLatest := func(login string) bool {
		latest := !seen[strings.ToLower(login)]
		seen[strings.ToLower(login)] = true
		return latest
	}

	for _, e := range slices.Backward(l.Entries) {
		if e.Review == "" && isLatest(e.Reviewer) {
			standing = append(standing, e)
		}
	}
	for _, r := range slices.Backward(reviews) {
		if i := l.find(r); isLatest(r.Author) && r.State == forge.Approved && i >= 0 {
			e := l.Entries[i]
			e.Reviewer = r.Author // use the reviewer's current login, because the account may have been renamed
			standing = append(standing, e)
		}
	}
	return standing
}

// ForStack returns a copy that has only what concerns one stack.
func (l *Ledger) ForStack(key string) *Ledger {
	narrow := func(v View) View {
		return View{Head: v.Head, Lost: v.Lost, Runs: only(v.Runs, key), Operations: only(v.Operations, key), Spent: only(v.Spent, key)}
	}
	part := &Ledger{Shown: narrow(l.Read), VoidFirst: l.VoidFirst}
	for _, e := range l.Entries {
		e.View = narrow(e.View)

		part.Entries = append(part.Entries, e)
	}
	return part
}

func only[T any](all map[string]T, key string) map[string]T {
	if value, found := all[key]; found {
		return map[string]T{key: value}
	}
	return nil
}
