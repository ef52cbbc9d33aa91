package plan

import (
	"maps"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/internal/plan/secret"
)

// This file adds the secrets that a plan does not mark: those that the stack reads or used to read from elsewhere, and
// those that are only guessed (docs/reference/plans.md#sensitive-values).

// Outside holds the facts about a plan's secrets that its JSON lacks.
type Outside struct {
	// Readings are the values that the stack read at its last apply, and the planned outputs of its dependencies.
	Readings []secret.Reading `json:"readings,omitempty"`
	// PublicVariables names the root module's variables that are declared with sensitive = false.
	PublicVariables []string `json:"public_variables,omitempty"`
	// Derivations are the arguments that may be computed from the outputs of other states.
	Derivations []secret.Derivation `json:"derivations,omitempty"`
}

// Empty reports whether there are no facts.
func (o Outside) Empty() bool { return len(o.Readings)+len(o.PublicVariables)+len(o.Derivations) == 0 }

// A Declarer looks up how a stack's dependencies declare their outputs. It is called only if the stack reads any.
type Declarer func() secret.Declarations

// WithOutside returns a copy of p whose output also masks the secrets among the readings. declare may be nil.
func (p *Plan) WithOutside(o Outside, declare Declarer) *Plan {
	o.Readings = slices.DeleteFunc(slices.Clone(o.Readings), p.hasReading)
	o.Derivations = p.selectDerivations(o)
	out := *p
	out.Supplement.Outside = o
	declared := out.declareOutputs(declare)
	// Record the answer, because a later command may no longer know the former dependency.
	for i, r := range o.Readings {
		o.Readings[i] = declared.Classify(r)
	}
	out.readsSecrets = declared.HasSecrets() || slices.ContainsFunc(o.Readings, func(r secret.Reading) bool { return r.Output && r.Sensitive || r.Passed })
	out.unmarked = out.collectUnmarked(declared)
	if !maps.Equal(out.unmarked, p.unmarked) {
		out.exemptClearText(p.collected, false)
	}
	return &out
}

// hasReading reports whether the plan's JSON says all that a reading says.
func (p *Plan) hasReading(r secret.Reading) bool {
	if text, isText := r.Value.(string); isText && !r.Output {
		_, known := p.collected[text]
		return known
	}
	return slices.ContainsFunc(p.readings, func(own secret.Reading) bool { return reflect.DeepEqual(own, r) })
}

func (p *Plan) declareOutputs(declare Declarer) secret.Declarations {
	if declare == nil || len(p.readings) == 0 && !secret.HasOutput(p.Supplement.Outside.Readings) {
		return secret.Declarations{}
	}
	return declare()
}

// collectUnmarked returns the secrets that no mark in the plan reveals.
func (p *Plan) collectUnmarked(declared secret.Declarations) secret.Collector {
	o := p.Supplement.Outside
	readings := slices.Concat(p.readings, o.Readings)
	found := secret.CollectReadings(readings, declared, secret.OutputNames(p.readings))
	found.Merge(p.guessed)
	if p.readsSecrets {
		found.Merge(p.guessOutdated())
	}
	found.Merge(p.findDerived(secret.NewOutdatedSearch(readings, declared)))

	public := secret.PublicValues(readings, declared)
	for _, name := range o.PublicVariables {
		public = append(public, p.Variables[name])
	}
	return found.WithoutGuessesOf(public)
}

// outputReadings returns the outputs that a plan reads from other states.
func outputReadings(raw []byte) (readings []secret.Reading) {
	reads, _ := StateReads(raw) // an invalid prior state has no outputs to read
	for _, read := range reads {
		for name, value := range read.Outputs {
			readings = append(readings, secret.Reading{Name: name, Value: value, Output: true})
		}
	}
	return readings
}

// guessSecrets returns the generated values under a credential's name that a view of the plan can show.
func (p *Plan) guessSecrets() secret.Collector {
	g := secret.NewGuesser()
	g.Marked = p.collected
	for _, changes := range [][]Change{p.Changes, p.Deferred, p.Drifted} {
		for i := range changes {
			c := &changes[i]
			g.Search("", c.After)
			if c.Action != NoOp {
				g.SearchOld(c.Before, c.After)
			}
		}
	}
	for _, o := range p.Outputs {
		g.Search(o.Name, []any{o.Before, o.After})
	}
	for name, value := range p.Variables {
		g.Search(name, value)
	}
	return g.Found
}

// ReadsSecrets reports whether a present or former dependency has a sensitive output. Only [Plan.WithOutside] finds that out.
func (p *Plan) ReadsSecrets() bool { return p.readsSecrets }

// WithoutGuesses returns a copy of p that does not take a value for a secret only because it looks like one. Policies,
// rules and comparisons use it, so that a wrong guess changes no decision.
func (p *Plan) WithoutGuesses() *Plan {
	out := *p
	out.secrets = p.secrets.WithoutGuesses()
	return &out
}
