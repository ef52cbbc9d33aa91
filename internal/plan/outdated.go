package plan

import (
	"iter"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// This file finds the secrets of dependencies that only the old values of a stack's objects still hold.

// guessOutdated returns the passwords and generated words that the changes remove. An object can hold a dependency's
// secret for longer than any state records it: under ignore_changes, or after an apply that has failed.
func (p *Plan) guessOutdated() secret.Collector {
	g := secret.NewGuesser()
	for c := range p.changesOfObjects() {
		for name, before := range differingFields(c.Before, c.After) {
			g.SearchWords(name, before, func(word string) bool {
				return planjson.AnyText(objectField(c.After, name), func(text string) bool { return strings.Contains(text, word) })
			})
		}
	}
	return g.Found
}

// findDerived returns the outdated secrets in the derived arguments and outputs that the plan removes or overwrites.
func (p *Plan) findDerived(search *secret.OutdatedSearch) secret.Collector {
	for c, derivations := range p.derivedChanges(p.Supplement.Outside.Derivations) {
		for name, old := range differingFields(c.Before, c.After) {
			isOfOther := func(d secret.Derivation) bool { return d.Argument != name && d.Argument != secret.AnyArgument }
			search.Search(name, old, slices.DeleteFunc(slices.Clone(derivations), isOfOther))
		}
	}
	for o, derivations := range p.derivedOutputs(p.Supplement.Outside.Derivations) {
		search.Search(o.Name, o.Before, derivations)
	}
	return search.Except(p.currentTexts)
}

// currentTexts yields the texts that hold no outdated secret: the IDs and ARNs of objects, and new values.
func (p *Plan) currentTexts(yield func(string) bool) {
	for i := range p.Changes {
		c := &p.Changes[i]
		values := []any{objectField(c.Before, "id"), objectField(c.Before, "arn"), writtenValues(c.Before, c.After)}
		if planjson.AnyText(values, func(text string) bool { return !yield(text) }) {
			return
		}
	}
	for _, o := range p.Outputs {
		if planjson.AnyText(writtenValues(o.Before, o.After), func(text string) bool { return !yield(text) }) {
			return
		}
	}
}

// writtenValues returns the texts that a change writes. It skips those that stay as they are, because ignore_changes
// may have kept them.
func writtenValues(before, after any) (written []any) {
	switch after := after.(type) {
	case map[string]any:
		for key, value := range after {
			written = append(written, writtenValues(objectField(before, key), value)...)
		}
	case []any:
		old, _ := before.([]any)
		for i, value := range after {
			var former any
			if i < len(old) {
				former = old[i]
			}
			written = append(written, writtenValues(former, value)...)
		}
	case string:
		if before != after {
			written = append(written, after)
		}
	}
	return written
}

// selectDerivations returns the derivations that apply to a change of the plan. A derivation has ended if the plan no
// longer reads its output, which a count of 0 can bring about with no edit of the code.
func (p *Plan) selectDerivations(o Outside) []secret.Derivation {
	unread := secret.OutputNames(o.Readings)
	for name := range secret.OutputNames(p.readings) {
		delete(unread, name)
	}
	all := slices.Clone(o.Derivations)
	for i, d := range all {
		if d.Status == "" && (unread[d.Output] || d.Output == secret.AnyOutput && len(unread) > 0) {
			all[i].Status = secret.Ended
		}
	}

	applies := map[secret.Derivation]bool{}
	for _, derivations := range p.derivedChanges(all) {
		for _, d := range derivations {
			applies[d] = true
		}
	}
	for _, derivations := range p.derivedOutputs(all) {
		for _, d := range derivations {
			applies[d] = true
		}
	}
	return slices.DeleteFunc(all, func(d secret.Derivation) bool { return !applies[d] })
}

func groupByBlock(all []secret.Derivation) map[string][]secret.Derivation {
	byBlock := map[string][]secret.Derivation{}
	for _, d := range all {
		byBlock[d.Block] = append(byBlock[d.Block], d)
	}
	return byBlock
}

// derivedOutputs yields the outputs that lose their value, with their derivations.
func (p *Plan) derivedOutputs(all []secret.Derivation) iter.Seq2[Output, []secret.Derivation] {
	byBlock := groupByBlock(all)
	return func(yield func(Output, []secret.Derivation) bool) {
		for _, o := range p.Outputs {
			derivations := byBlock[secret.OutputBlock(o.Name)]
			if o.losesValue() && len(derivations) > 0 && !yield(o, derivations) {
				return
			}
		}
	}
}

func (o Output) losesValue() bool { return o.Action != NoOp && o.Before != nil }

// derivedChanges yields the changes of existing objects, with the derivations that apply to them. If an object stays,
// and its argument is still computed from the output, the new value shows where the old one had its secret.
func (p *Plan) derivedChanges(all []secret.Derivation) iter.Seq2[*Change, []secret.Derivation] {
	byBlock := groupByBlock(all)
	return func(yield func(*Change, []secret.Derivation) bool) {
		if len(all) == 0 {
			return
		}
		for c := range p.changesOfObjects() {
			derivations := slices.Concat(byBlock[c.BlockAddress()], byBlock[planjson.WithoutKeys(c.PreviousAddress)])
			if c.After != nil {
				derivations = slices.DeleteFunc(derivations, func(d secret.Derivation) bool { return d.Status == "" })
			}
			if len(derivations) > 0 && !yield(c, derivations) {
				return
			}
		}
	}
}

// DropsValues reports whether the plan, or the drift that it has found, removes or overwrites a value of an object or an output.
func (p *Plan) DropsValues() bool {
	for range p.changesOfObjects() {
		return true
	}
	return slices.ContainsFunc(p.Outputs, Output.losesValue)
}

// changesOfObjects yields the planned, deferred and drifted changes of the objects that the state has.
func (p *Plan) changesOfObjects() iter.Seq[*Change] {
	return func(yield func(*Change) bool) {
		for _, changes := range [][]Change{p.Changes, p.Deferred, p.Drifted} {
			for i := range changes {
				if c := &changes[i]; c.Action != NoOp && c.Before != nil && !yield(c) {
					return
				}
			}
		}
	}
}

// differingFields yields the attributes of an object that have another value, or none, in other.
func differingFields(object, other any) iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		attributes, _ := object.(map[string]any)
		for name, value := range attributes {
			if !reflect.DeepEqual(value, objectField(other, name)) && !yield(name, value) {
				return
			}
		}
	}
}
