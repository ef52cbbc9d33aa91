package secret

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/planjson"
)

// Provenance lists the dependencies of a state's resources on terraform_remote_state blocks. The addresses have no
// instance keys.
type Provenance struct {
	Blocks  []string            // all the managed resources
	Reads   map[string][]string // the terraform_remote_state blocks that each resource depends on
	Outputs map[string][]string // the names of the outputs, for each such block whose result the state has
}

// With returns the records of both.
func (p Provenance) With(other Provenance) Provenance {
	both := Provenance{Blocks: slices.Concat(p.Blocks, other.Blocks), Reads: map[string][]string{}, Outputs: map[string][]string{}}
	for _, side := range []Provenance{p, other} {
		for block, reads := range side.Reads {
			both.Reads[block] = append(both.Reads[block], reads...)
		}
		for read, names := range side.Outputs {
			both.Outputs[read] = append(both.Outputs[read], names...)
		}
	}
	return both
}

// LostReads returns the blocks that a resource depends on, but whose results the state no longer has. The tools drop
// a result as soon as they write the state, even if the apply then fails to change the objects that hold it.
func (p Provenance) LostReads() map[string]bool {
	lost := map[string]bool{}
	for _, reads := range p.Reads {
		for _, read := range reads {
			if _, isRecorded := p.Outputs[read]; !isRecorded {
				lost[read] = true
			}
		}
	}
	return lost
}

// A Derivation says that an argument of a resource may be computed from an output of another state. Under
// ignore_changes, or after a failed apply, the object keeps a value of that output that no state records any longer.
type Derivation struct {
	Block    string           `json:"block"`    // the resource's address without instance keys, or the result of [OutputBlock]
	Argument string           `json:"argument"` // may be [AnyArgument]
	Output   string           `json:"output"`   // may be [AnyOutput]
	Status   DerivationStatus `json:"status,omitempty"`
}

// OutputBlock returns the Block of the derivations of a root module's output. No resource has such an address.
func OutputBlock(name string) string { return "output " + name }

// AnyArgument stands for the arguments of a resource whose code is not known.
const AnyArgument = "*"

// A DerivationStatus says why the new value of a derived argument no longer shows where the old one had its secret.
// It is empty if the code still computes the argument from the output.
type DerivationStatus string

// The statuses of a derivation.
const (
	Ended DerivationStatus = "ended" // the argument is no longer computed from the output
	Lost  DerivationStatus = "lost"  // nothing is known about the output, not even whether it was sensitive
)

// An OutdatedSearch finds the values that were computed from an earlier value of a secret output.
type OutdatedSearch struct {
	found    Collector
	readings []Reading
	sources  map[string]secretSource // by the output's name
}

// A secretSource describes the readings of an output that is sensitive or may pass on a secret.
type secretSource struct {
	values     []knownValue
	isMarked   bool // see [Reading.hasMarkedValue]
	isLikeName bool // it is marked, and one of its secrets is made of words
}

// NewOutdatedSearch returns a search that knows the values which the outputs have before and after the change.
func NewOutdatedSearch(readings []Reading, declared Declarations) *OutdatedSearch {
	s := &OutdatedSearch{found: Collector{}, sources: map[string]secretSource{}}
	for _, r := range readings {
		s.readings = append(s.readings, declared.Classify(r))
	}
	return s
}

// IsOutdated reports whether the old value of a derived argument may hold a secret that the search does not know. That
// is so unless old has all of a known value, because a rotation can replace one part of several.
func (s *OutdatedSearch) IsOutdated(d Derivation, old any) bool {
	if d.Status == Lost {
		return true
	}
	known := s.describeSource(d.Output).values
	return len(known) > 0 && !slices.ContainsFunc(known, func(value knownValue) bool { return value.isIn(old) })
}

// Search takes the old value of an argument or an output for a member of a secret, if one of its derivations is outdated.
func (s *OutdatedSearch) Search(name string, old any, derivations []Derivation) {
	r := Reading{Name: name, Value: old}
	for _, d := range derivations {
		if s.IsOutdated(d, old) {
			r.Passed = true
			r.Presumed = r.Presumed || s.mayHoldMarked(d)
		}
	}
	if r.Passed {
		s.add(r)
	}
}

// mayHoldMarked reports whether even a name in a derived value may be an earlier value of a sensitive output. If no code
// says which argument has the output, that would hide all the names of an object, so a known secret must be like a name.
func (s *OutdatedSearch) mayHoldMarked(d Derivation) bool {
	if d.Status == Lost {
		return true
	}
	source := s.describeSource(d.Output)
	if d.Argument == AnyArgument && !strings.HasPrefix(d.Block, OutputBlock("")) {
		return source.isLikeName
	}
	return source.isMarked
}

// add adds a document only by its lines and members, so that the harmless ones stay readable.
func (s *OutdatedSearch) add(r Reading) {
	found := Collector{}
	found.addPassed(r)
	maps.DeleteFunc(found, func(text string, _ evidence) bool {
		_, isJSON, _ := planjson.Inner(text)
		return isJSON || strings.Contains(strings.TrimSpace(text), "\n")
	})
	s.found.Merge(found)
}

// Except returns the texts that were added, without those that are part of a public text.
func (s *OutdatedSearch) Except(public iter.Seq[string]) Collector {
	if len(s.found) == 0 {
		return nil
	}
	search := ClearText{Found: map[string]bool{}, candidates: indexForms(maps.Collect(s.found.secrets()))}
	for text := range public {
		search.Literal(text)
	}
	return s.found.Without(search.Found)
}

// describeSource returns the zero value for a harmless output.
func (s *OutdatedSearch) describeSource(output string) secretSource {
	source, isListed := s.sources[output]
	if isListed {
		return source
	}
	for _, r := range s.readings {
		isSource := r.Output && (r.Name == output || output == AnyOutput)
		if !isSource || !r.Sensitive && !r.Passed {
			continue
		}
		if value := newKnownValue(r); len(value) > 0 {
			source.values = append(source.values, value)
		}
		if r.hasMarkedValue() {
			source.isMarked = true
			source.isLikeName = source.isLikeName || hasSecretName(r)
		}
	}
	s.sources[output] = source
	return source
}

// hasSecretName reports whether one of a reading's secrets could pass for a name.
func hasSecretName(r Reading) bool {
	for text := range CollectReadings([]Reading{r}, Declarations{}, nil).secrets() {
		if isSettingValue(text) && !hasTechnicalForm(text) {
			return true
		}
	}
	return false
}
