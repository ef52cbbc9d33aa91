package statemove

import (
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/strict"
)

// respell returns corrected copies of the moved entries that may be misspelt, and that were probably meant for an object
// which a plan deletes or creates. A misspelt entry is an error only in the change that adds it. That change can be pushed
// without a plan, so later plans must allow for the mistake.
func respell(own place, change *plan.Change, entries []Entry, stacks Stacks) (meant []Entry) {
	for _, e := range entries {
		leaves := e.Source == own.Key && change.Action == plan.Delete
		arrives := e.Destination == own.Key && change.Action == plan.Create
		if e.Dropped || e.Gone || !(leaves || arrives) {
			continue
		}

		var from, to string
		switch {
		case stacks.FindDeclaration(e.Destination, e.To) == Absent:
			if stacks.FindDeclaration(e.Destination, own.address) == Present {
				from, to = own.address, own.address
			}
		case e.From == e.To: // the destination declares the same address, which confirms the spelling
		case leaves:
			from, to = findSimilar(own.address, e.From), e.To
		case covers(e.To, own.address):
			from, to = e.findSimilarOrphan(stacks), e.To
		}
		if from == "" {
			continue
		}

		if stacks.FindDeclaration(e.Source, from) == Absent && stacks.FindDeclaration(e.Source, e.From) == Absent {
			e.From, e.To = from, to
			e.Dropped = true
			e.Position += " may be misspelt"
			meant = append(meant, e)
		}
	}
	return meant
}

// findSimilarOrphan returns an address that resembles the entry's From, and that the source stack has in its state but not in
// its configuration. It returns "" if there is none.
func (e Entry) findSimilarOrphan(stacks Stacks) string {
	state, err := stacks.ReadState(Side{Key: e.Source})
	if err != nil {
		return "" // an unreadable state is reported when the entry itself is checked
	}
	if state.Has(e.From) {
		return ""
	}
	for _, o := range state.find("") {
		similar := findSimilar(o.name, e.From)
		if similar != "" && stacks.FindDeclaration(e.Source, similar) == Absent {
			return similar
		}
	}
	return ""
}

// findSimilar returns the address of an object, or of its resource or module, if that address differs from written only by a
// typing mistake. Otherwise it returns "".
func findSimilar(object, written string) string {
	if covers(written, object) {
		return ""
	}
	for end := len(object); end > 0; end = strings.LastIndexAny(object[:end], ".[") {
		sameDepth := strings.Count(object[:end], ".") == strings.Count(written, ".")
		if sameDepth && strict.Nearest(written, []string{object[:end]}) != "" {
			return object[:end]
		}
	}
	return ""
}
