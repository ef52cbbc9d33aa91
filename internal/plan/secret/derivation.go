package secret

import (
	"maps"
	"slices"
	"strings"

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

// secretsOf returns the whole secret texts of an output, and their credentials. It leaves out every line but those of
// a key, because an earlier value has many of the same.
func (s *OutdatedSearch) secretsOf(output string) *Set {
	if known := s.known[output]; known != nil {
		return known
	}
	readings := slices.DeleteFunc(slices.Clone(s.readings), func(r Reading) bool {
		r = s.declared.Classify(r)
		isSource := r.Output && (r.Name == output || output == AnyOutput)
		return !isSource || !r.Sensitive && !r.Passed
	})
	collected := CollectReadings(readings, s.declared, nil)
	var whole []string
	for _, r := range readings {
		planjson.AnyText(r.Value, func(text string) bool {
			if collected[text].resolve() != 0 {
				whole = append(whole, text)
			}
			return false
		})
	}

	texts := map[string]class{}
	for _, text := range slices.Concat(whole, Given(whole...).givenCredentials()) {
		texts[strings.TrimSpace(text)] = credential
		for line := range strings.Lines(text) {
			if line = strings.TrimSpace(line); opaqueKey().MatchString(line) {
				texts[line] = credential
			}
		}
	}
	s.known[output] = new(indexClasses(maps.All(texts)))
	return s.known[output]
}
