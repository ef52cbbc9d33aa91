package spec

import (
	"errors"
	"maps"
	"reflect"
	"slices"

	"cuelang.org/go/cue"
)

// surveysMax limits how often a specification is surveyed. Each survey finds the resources of one more component
// in a chain of components that test their parameters for existence.
const surveysMax = 20

// An attempt is one way to evaluate a surveyed specification.
type attempt struct {
	translate bool          // leave loops and functions over unknown values to the tool
	strict    bool          // let no failure that an unknown value causes go unnoticed (strict.go)
	partial   []declaration // the declared structs that must not be looped over
	complete  []declaration // the declared structs whose fields the tool must check
}

// compileSpecification discovers a specification's items, and then evaluates it with their addresses.
// Errors are problems with CUE positions and a hint.
//
// Most specifications need one attempt, in which CUE computes everything. Only if that fails are expressions
// translated for the tool, and only if that fails are the declared fields of a struct taken to be all of its fields.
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

func (s *source) compileInAttempts(tools Toolbox) (*compiler, error) {
	a := attempt{partial: s.unknowns.declared}
	c, err := s.compileAttempt(tools, a)
	if err == nil || !s.constructs.loopsOrCalls && len(a.partial) == 0 {
		return c, err
	}
	first, _ := errors.AsType[*Error](err)
	a.translate = true
	if c, err = s.compileAttempt(tools, a); err != nil && len(a.partial) > 0 {
		c, err = s.compileWithDeclaredFields(tools)
	}
	if err != nil && first != nil && first.isConflict { // the first message is closest to the user's text
		return nil, first
	}
	return c, err
}

// compileWithDeclaredFields compiles a specification that may loop over declared structs. It finds them by
// forbidding loops over one struct at a time.
func (s *source) compileWithDeclaredFields(tools Toolbox) (*compiler, error) {
	a := attempt{translate: true}
	if _, err := s.compileAttempt(tools, a); err != nil {
		return nil, err
	}
	for _, d := range s.unknowns.declared {
		if _, err := s.compileAttempt(tools, attempt{translate: true, partial: []declaration{d}}); err != nil {
			a.complete = append(a.complete, d)
		}
	}
	return s.compileAttempt(tools, a)
}

// survey finds the items, their addresses and their unknown attributes. A test such as #key != _|_ can declare
// resources, and holds for an unknown value only once that is marked, so then the survey is repeated.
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
	first, hasGuards, err := s.compileOnce(tools, a)
	if err != nil || !hasGuards {
		return first, err
	}
	assumed, places := first.out, first.result.Places // only these are kept, to free the first evaluation
	a.strict = true
	c, _, err := s.compileOnce(tools, a)
	if err != nil {
		return nil, err
	}
	c.result.Places = places
	return c, c.compareWith(assumed)
}

func (s *source) compileOnce(tools Toolbox, a attempt) (c *compiler, hasGuards bool, err error) {
	r := s.newRewriter(a)
	value, err := s.evaluateValue(tools, false, map[string][]byte{addressFile: s.addresses, unknownFile: s.unknowns.file(a)}, r)
	if err != nil {
		return nil, false, err
	}
	if err := value.Validate(cue.Concrete(false)); err != nil {
		conflict := s.convertError(err)
		conflict.isConflict = true
		return nil, false, conflict
	}
	c = &compiler{src: s, tools: tools, value: value, items: map[string]*item{}, providers: map[string]*provider{}, targets: map[string]cue.Value{}}
	return c, r.hasGuards, c.emitSpecification(a)
}

// compareWith refuses a specification whose configuration differs from that of another evaluation.
func (c *compiler) compareWith(other configuration) error {
	if reflect.DeepEqual(c.out, other) {
		return nil
	}
	const what = "a value that is known only after apply decides whether a default or a comparison with _|_ applies"
	const hint = undecidedDefaultHint + "; for a fallback, call tofu.#try or tofu.#lookup"
	for _, at := range slices.Sorted(maps.Keys(c.items)) {
		if i := c.items[at]; !reflect.DeepEqual(c.out.blockOf(i), other.blockOf(i)) {
			return c.src.valueError(i.value, what).WithHint(hint)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.out.Outputs)) {
		if !reflect.DeepEqual(c.out.Outputs[name], other.Outputs[name]) {
			return c.src.valueError(fieldOf(fieldOf(c.value, "$output"), name), what).WithHint(hint)
		}
	}
	return invalidError("%s", withPositions("evaluating "+c.src.Name+":\n"+what, c.src.fallbackPositions())).WithHint(hint)
}

// fallbackPositions returns the positions of the defaults and comparisons that an unknown value could decide.
func (s *source) fallbackPositions() []string {
	var all []string
	for _, p := range s.constructs.fallbacks[:min(len(s.constructs.fallbacks), 10)] {
		all = append(all, s.displayPosition(p))
	}
	return all
}
