package input

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
)

// Copies is an input that keeps the values which may match a secret by coincidence.
// It shows whether removing them changed a decision. Never print or store it.
type Copies struct {
	Text      []byte
	Addresses []string // sorted addresses of the resources that hold unmarked copies of secrets
}

// WithCopies returns the [Copies] of an input that was built from p, or the zero value
// if there are none. Marked and declared secrets stay hidden.
func (in *Input) WithCopies(p *plan.Plan, from Provenance) (Copies, error) {
	if len(in.Notes) == 0 { // every removed copy of a secret adds a note, so none was removed
		return Copies{}, nil
	}
	finder, addresses := p.CopyFinder(), map[string]bool{}
	d, _ := projectInput(in.Contract, p, from, func(c *plan.Change, attribute string, v any) bool {
		if finder.Mirrors(c, attribute, v) || from.Secrets.Refuse("", []byte(plan.Quote(v))) != nil {
			return false
		}
		addresses[c.Address] = true
		return true
	})
	tree, err := treeOf(&d)
	if err != nil || len(addresses) == 0 {
		return Copies{}, err
	}
	text, err := canonicalJSON(tree)
	return Copies{text, slices.Sorted(maps.Keys(addresses))}, err
}
