// Package mutate generates mutants of a policy: copies with one small change each.
// A mutant that no test plan detects shows a gap in the policy's tests.
package mutate

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
)

// A Mutant is a policy that differs from another one in one place.
type Mutant struct {
	api.Mutant
	Source policy.Source
}

// Of returns the mutants of a valid policy, in file order. Rego tests are not mutated.
func Of(src policy.Source) ([]Mutant, error) {
	switch src.Language {
	case api.Rules:
		return ofRules(src)
	case api.Rego:
		return ofTexts(src, regoEdits)
	case api.CUE:
		return ofTexts(src, cueEdits)
	}
	return nil, fmt.Errorf("mutation testing does not support %q", src.Language)
}

// Cut selects at most n mutants, spread evenly so that they cover the whole policy.
func Cut(mutants []Mutant, n int) []Mutant {
	if n <= 0 || len(mutants) <= n {
		return mutants
	}
	out := make([]Mutant, 0, n)
	for i := range n {
		out = append(out, mutants[i*len(mutants)/n])
	}
	return out
}

// An edit replaces part of a file and preserves all other bytes, so that a surviving mutant's line
// numbers match the original.
type edit struct {
	from, to int // offsets in bytes
	with     string
	line     int // from 1
	rule     string
	change   string
	killer   killingPlan
}

func (e edit) apply(text []byte) []byte {
	return slices.Concat(text[:e.from], []byte(e.with), text[e.to:])
}

// ofTexts creates mutants from each file's edits, skipping no-op and duplicate edits.
func ofTexts(src policy.Source, edits func(policy.File) ([]edit, error)) ([]Mutant, error) {
	var out []Mutant
	for i, f := range src.Files {
		all, err := edits(f)
		if err != nil {
			return nil, err
		}
		slices.SortStableFunc(all, func(a, b edit) int { return cmp.Or(a.from-b.from, a.to-b.to) })
		seen := map[string]bool{string(f.Data): true}
		for _, e := range all {
			text := e.apply(f.Data)
			if seen[string(text)] {
				continue
			}
			seen[string(text)] = true
			m := Mutant{Source: src}
			m.Source.Files = slices.Clone(src.Files)
			m.Source.Files[i].Data = text
			m.Position, m.Rule, m.Change = fmt.Sprintf("%s:%d", displayName(src, f), e.line), e.rule, e.change
			m.Tell = string(e.killer)
			out = append(out, m)
		}
	}
	return out, nil
}

// displayName returns a file's name as the user can open it.
func displayName(src policy.Source, f policy.File) string {
	if f.Name == path.Base(src.Path) {
		return src.Path
	}
	return path.Join(src.Path, f.Name)
}

// oppositeOperator returns the negation of a comparison operator.
func oppositeOperator(op string) string {
	return map[string]string{"==": "!=", "!=": "==", "<": ">=", ">=": "<", ">": "<=", "<=": ">", "=~": "!~", "!~": "=~"}[op]
}

// misspell adds a character inside the closing quote of a string as it is
// written, or to a bare word.
func misspell(text string) string {
	if text != "" && strings.ContainsAny(text[len(text)-1:], "\"`'") {
		return text[:len(text)-1] + "_" + text[len(text)-1:]
	}
	return text + "_"
}

// A killingPlan describes a plan that would detect a mutation.
type killingPlan string

const (
	violatesOnlyRule     killingPlan = "a plan that violates only this rule"
	breaksRule           killingPlan = "a plan that breaks this rule"
	lacksAttribute       killingPlan = "a plan in which the attribute is missing or null"
	meetsOnlyAlternative killingPlan = "a plan that breaks the rule where only this alternative holds"
	passesByCondition    killingPlan = "a plan that passes only because of this condition"
	breaksOnlyConstraint killingPlan = "a plan that breaks this and nothing else"
	hasUnselected        killingPlan = "a plan with an unselected resource that would violate the rule"
	matchesGuard         killingPlan = "a plan that matches the guard and violates its constraint"
	nearBoundary         killingPlan = "a plan that violates the rule here, or one that barely satisfies it"
)

// briefQuote quotes a piece of a policy in one short line.
func briefQuote(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if r := []rune(text); len(r) > 60 {
		text = string(r[:59]) + "…"
	}
	return text
}
