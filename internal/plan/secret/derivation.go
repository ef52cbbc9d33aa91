package secret

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan/planjson"
)

// A Derivation says that the code computes an argument of a resource from an output of another state. Under
// ignore_changes, or after a failed apply, the object keeps a value of that output that no state records any longer.
type Derivation struct {
	Block    string `json:"block"` // the resource's address, without instance keys
	Argument string `json:"argument"`
	Output   string `json:"output"` // may be [AnyOutput]
}

// An OutdatedSearch finds the values that were computed from an earlier value of a secret output.
type OutdatedSearch struct {
	Found Collector

	readings []Reading
	declared Declarations
	known    map[string]*Set // the secrets that each output is known to have had
}

// NewOutdatedSearch returns a search that knows the values which the outputs have before and after the change.
func NewOutdatedSearch(readings []Reading, declared Declarations) *OutdatedSearch {
	return &OutdatedSearch{Found: Collector{}, readings: readings, declared: declared, known: map[string]*Set{}}
}

// Search takes the old value of a derived argument for a member of a secret, unless a known secret of its output is in it.
func (s *OutdatedSearch) Search(d Derivation, old any) {
	known := s.secretsOf(d.Output)
	if !known.Empty() && !planjson.AnyText(old, func(text string) bool { return known.Redact(text) != text }) {
		s.Found.addPassed(Reading{Name: d.Argument, Value: old})
	}
}

func (s *OutdatedSearch) secretsOf(output string) *Set {
	if s.known[output] == nil {
		readings := slices.DeleteFunc(slices.Clone(s.readings), func(r Reading) bool {
			r = s.declared.Classify(r)
			isSource := r.Output && (r.Name == output || output == AnyOutput)
			return !isSource || !r.Sensitive && !r.Passed
		})
		s.known[output] = new(CollectReadings(readings, s.declared, nil).Index())
	}
	return s.known[output]
}
