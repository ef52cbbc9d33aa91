package spec

import (
	"errors"
	"maps"
	"reflect"
	"slices"

	"cuelang.org/go/cue"

	"github.com/assize-iac/assize/internal/support/problem"
)

// surveysMax limits how often a specification is surveyed. Each survey finds the resources of one more component
// in a chain of components that test their parameters for existence.
const surveysMax = 20

// defaultRounds is the number of extra evaluations that turn the defaults of referenced arguments into fixed values:
// one for the arguments that have no references of their own, and one for the other arguments.
const defaultRounds = 2

// An attempt is one way to evaluate a surveyed specification.
type attempt struct {
	translate bool          // leave loops and functions over unknown values to the tool
	lookups   bool          // also leave lookups in unknown collections to it, and the encoding of unknown values
	strict    bool          // let no failure that an unknown value causes go unnoticed (strict.go)
	partial   []declaration // the declared structs that must not be looped over
	complete  []declaration // the declared structs whose fields the tool must check
	defaults  []string      // the CUE declarations from [compiler.fixReferencedDefaults]
}

// compileSpecification discovers a specification's items, and then evaluates it with their addresses.
// Errors are problems with CUE positions and a hint.
func (s *source) compileSpecification(tools Toolbox) (*Specification, error) {
	if err := s.survey(tools); err != nil {
		return nil, err
	}
	c, err := s.compileInAttempts(tools)
	if err != nil {
		return nil, err
	}
	return c.finish()
}

// compileInAttempts leaves as little to the tool as possible. Most specifications need one attempt, in which CUE computes
// everything. Only if that fails are loops and functions translated, and only if that fails are lookups and encodings.
func (s *source) compileInAttempts(tools Toolbox) (*compiler, error) {
	c, first := s.compileAttempt(tools, attempt{partial: s.unknowns.declared})
	if first == nil {
		return c, nil
	}
	if s.constructs.loopsOrCalls {
		if c, err := s.compileTranslated(tools, attempt{translate: true}); err == nil {
			return c, nil
		}
	}
	last := attempt{translate: true, lookups: true}
	c, err := s.compileTranslated(tools, last)
	if err == nil {
		return c, nil
	}

	last.strict = true
	_, _, strict := s.compileOnce(tools, last)
	return nil, s.selectRefusals(first, err, strict)
}

// compileTranslated compiles a specification with translations. Only if that fails are the declared fields of a struct
// taken to be all of its fields.
func (s *source) compileTranslated(tools Toolbox, a attempt) (*compiler, error) {
	a.partial = s.unknowns.declared
	c, err := s.compileAttempt(tools, a)
	if err == nil || len(a.partial) == 0 {
		return c, err
	}

	a.partial = nil
	if _, err := s.compileAttempt(tools, a); err != nil {
		return nil, err
	}
	// Find the structs that are looped over, by forbidding loops over one struct at a time.
	complete := a
	for _, d := range s.unknowns.declared {
		a.partial = []declaration{d}
		if _, err := s.compileAttempt(tools, a); err != nil {
			complete.complete = append(complete.complete, d)
		}
	}
	return s.compileAttempt(tools, complete)
}

// survey evaluates the specification to find its resources, their addresses and their unknown attributes. A condition
// such as #key != _|_ can declare resources, and holds for an unknown value only after that value is marked as unknown.
// If the source has such conditions, survey therefore repeats the evaluation.
func (s *source) survey(tools Toolbox) error {
	var files map[string][]byte
	var rewrite *rewriter
	for range surveysMax {
		surveyed, err := s.evaluateValue(tools, true, files, rewrite)
		if err != nil {
			return err
		}
		s.found = surveySpecification(surveyed, tools)
		earlier := s.unknowns
		s.unknowns, s.addresses = s.found.findUnknowns(s.words), s.found.addressFile()
		s.found.forgetValues(s.firstPosition)
		if !s.constructs.testsExistence || earlier != nil && slices.Equal(earlier.marks, s.unknowns.marks) {
			return nil
		}
		files, rewrite = map[string][]byte{unknownFile: s.unknowns.file(attempt{})}, s.newRewriter(attempt{})
	}
	return invalidError("evaluating %s: more than %d components in a chain depend on whether a value exists", s.Name, surveysMax).
		WithHint("decide with a boolean parameter instead of a comparison with _|_ or null")
}

// compileAttempt compiles a specification twice if a guard could make a difference. The first evaluation assumes that
// each computation with an unknown value fails, and that no unknown value rules out a default. The strict evaluation
// assumes the opposite. If both give the same configuration, it does not depend on those assumptions.
func (s *source) compileAttempt(tools Toolbox, a attempt) (*compiler, error) {
	first, hasGuards, err := s.compileWithFixedDefaults(tools, &a)
	if hasGuards && lacksHint(err) {
		return nil, s.explainFailure(tools, a, err)
	}
	if err != nil || !hasGuards {
		return first, err
	}
	// Keep only these two results, so that the memory of the first evaluation can be freed.
	assumed, places := first.out, first.result.Places
	a.strict = true
	c, _, err := s.compileOnce(tools, a)
	// The first evaluation succeeded, and the strict one differs only in its assumptions about unknown values, so those
	// assumptions caused this failure.
	if lacksHint(err) {
		return nil, s.assumptionError()
	}
	if err != nil {
		return nil, err
	}
	c.result.Places = places
	return c, c.compareWith(assumed)
}

// compileWithFixedDefaults compiles a specification again if it refers to arguments that have defaults, and adds
// their values to the attempt. A conflict with those values means that the specification overrides a default on purpose.
func (s *source) compileWithFixedDefaults(tools Toolbox, a *attempt) (c *compiler, hasGuards bool, err error) {
	c, hasGuards, err = s.compileOnce(tools, *a)
	for round := 0; err == nil && round < defaultRounds; round++ {
		found := slices.DeleteFunc(c.fixReferencedDefaults(), func(d string) bool { return slices.Contains(a.defaults, d) })
		if len(found) == 0 {
			break
		}
		next := *a
		next.defaults = slices.Concat(a.defaults, found)
		fixed, _, errFixed := s.compileOnce(tools, next)
		if isConflict(errFixed) {
			break
		}
		*a, c, err = next, fixed, errFixed
	}
	return c, hasGuards, err
}

// explainFailure returns the strict evaluation's refusal if that has a hint, and otherwise the failure itself. An
// unknown value can cause a failure that looks like the user's, as when an unknown pattern matches every field.
func (s *source) explainFailure(tools Toolbox, a attempt, failure error) error {
	a.strict = true
	if _, _, err := s.compileOnce(tools, a); problem.Hint(err) != "" && !isConflict(err) {
		return err
	}
	return failure
}

func lacksHint(err error) bool { return err != nil && problem.Hint(err) == "" }

func isConflict(err error) bool {
	e, is := errors.AsType[*Error](err)
	return is && slices.ContainsFunc(e.refusals, func(r refusal) bool { return r.isConflict })
}

func (s *source) compileOnce(tools Toolbox, a attempt) (c *compiler, hasGuards bool, err error) {
	r := s.newRewriter(a)
	value, err := s.evaluateValue(tools, false, map[string][]byte{addressFile: s.addresses, unknownFile: s.unknowns.file(a)}, r)
	if err != nil {
		return nil, false, err
	}
	c = &compiler{src: s, tools: tools, value: value, items: map[string]*item{}, providers: map[string]*provider{}, targets: map[string]cue.Value{}}
	if err := value.Validate(cue.Concrete(false)); err != nil {
		c.refuseConflict(err)
	}
	c.refuse(c.emitSpecification(a))
	return c, r.hasGuards, s.joinRefusals(c.refusals)
}

const (
	decidedByUnknown     = "a value that is known only after apply decides whether a default or a comparison with _|_ applies"
	decidedByUnknownHint = undecidedDefaultHint + "; for a fallback, call tofu.#try or tofu.#lookup"
)

// compareWith refuses a specification whose configuration differs from that of another evaluation.
func (c *compiler) compareWith(other configuration) error {
	if reflect.DeepEqual(c.out, other) {
		return nil
	}
	for _, at := range slices.Sorted(maps.Keys(c.items)) {
		if i := c.items[at]; !reflect.DeepEqual(c.out.blockOf(i), other.blockOf(i)) {
			return c.src.valueError(i.value, decidedByUnknown).WithHint(decidedByUnknownHint)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.out.Outputs)) {
		if !reflect.DeepEqual(c.out.Outputs[name], other.Outputs[name]) {
			return c.src.valueError(fieldOf(fieldOf(c.value, "$output"), name), decidedByUnknown).WithHint(decidedByUnknownHint)
		}
	}
	return c.src.assumptionError()
}

// assumptionError returns the error for a specification whose result depends on an unknown value, when the responsible
// expression is not known. It lists all defaults and comparisons that could be the cause.
func (s *source) assumptionError() error {
	return invalidError("%s", withPositions("evaluating "+s.Name+":\n"+decidedByUnknown, s.fallbackPositions())).WithHint(decidedByUnknownHint)
}

// fallbackPositions returns the positions of the defaults and comparisons that an unknown value could decide.
func (s *source) fallbackPositions() []string {
	var all []string
	for _, operand := range s.constructs.fallbacks[:min(len(s.constructs.fallbacks), 10)] {
		all = append(all, s.displayPosition(operand.Pos()))
	}
	return all
}
