package spec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/internal/support/problem"
)

// This file collects the refusals of a specification, so that one run reports them all.

// refusalsMax limits the refusals in one error.
const refusalsMax = 50

const conflictHint = `every declaration of a field must hold, including patterns; to let a value be replaced, make it a default, as in string | *"a"`

// A refusal is one mistake in a specification.
type refusal struct {
	path       string // of the refused value; "" if there is none
	text       string // the message, with its positions on further lines
	hint       string
	isFromCUE  bool
	isConflict bool // CUE rejected the specification, before the compiler looked at it
}

// refusalsOf returns the refusals in an error, which may be nil.
func refusalsOf(err error) []refusal {
	if err == nil {
		return nil
	}
	if e, is := errors.AsType[*Error](err); is && len(e.refusals) > 0 {
		return slices.Clone(e.refusals)
	}
	return []refusal{{text: err.Error(), hint: problem.Hint(err)}}
}

// overlaps reports whether two refusals are about the same value, or about a value and its part.
func (r refusal) overlaps(other refusal) bool {
	return r.text == other.text || isWithin(r.path, other.path) || isWithin(other.path, r.path)
}

// isSameCUEError reports whether two attempts have got CUE's error for the same mistake. A translation can hide the
// path of a value, and a constraint that many values violate has one position.
func (r refusal) isSameCUEError(later refusal) bool {
	if !r.isFromCUE || !later.isFromCUE {
		return false
	}
	if r.isConflict {
		return later.isConflict && r.path == later.path
	}
	hasLostPath := later.path == "" || unicode.IsDigit(rune(later.path[0]))
	return r.firstPosition() == later.firstPosition() && (r.path == later.path || hasLostPath)
}

// firstPosition returns the refusal's first position, or "".
func (r refusal) firstPosition() string {
	_, positions, _ := strings.Cut(r.text, ":\n    ")
	first, _, _ := strings.Cut(positions, "\n")
	return first
}

// firstLine returns the file and line of the refusal's first position, or "".
func (r refusal) firstLine() string { return filePosition().FindString(r.firstPosition()) }

// refuse records an error, which may be nil, so that the compilation can go on. It keeps one refusal for each value.
func (c *compiler) refuse(err error) {
	earlier := c.refusals
	for _, r := range refusalsOf(err) {
		if !slices.ContainsFunc(earlier, r.overlaps) {
			c.refusals = append(c.refusals, r)
		}
	}
}

// refuseConflict records the errors with which CUE rejects the specification.
func (c *compiler) refuseConflict(err error) {
	for _, r := range c.src.convertError(err).refusals {
		r.isConflict = true
		c.refusals = append(c.refusals, r)
	}
}

// selectRefusals returns the error of a specification that no attempt could compile. first and last are the errors of
// those attempts, and strict is that of the last attempt's strict evaluation, which may be nil.
func (s *source) selectRefusals(first, last, strict error) error {
	all := refusalsOf(last)
	for i, r := range all {
		// CUE's error in the first attempt is closest to the user's text.
		for _, earlier := range refusalsOf(first) {
			if earlier.isSameCUEError(r) {
				all[i] = earlier
			}
		}
		if all[i].isConflict {
			all[i].hint = cmp.Or(all[i].hint, conflictHint)
		}
	}
	// A conflict outside the resources, as in a parameter, makes all its users fail too.
	if causes := s.findSharedConflicts(first, all); len(causes) > 0 {
		return s.joinRefusals(causes)
	}
	for _, r := range refusalsOf(strict) {
		isKnown := slices.ContainsFunc(all, func(known refusal) bool {
			return known.overlaps(r) || known.path == "" || known.firstLine() == r.firstLine()
		})
		if !isKnown && !r.isFromCUE && r.hint != "" {
			all = append(all, r)
		}
	}
	return s.joinRefusals(all)
}

// findSharedConflicts returns the refusals that are conflicts of the first attempt too, if one is outside the resources.
func (s *source) findSharedConflicts(first error, all []refusal) []refusal {
	conflicts := slices.DeleteFunc(slices.Clone(all), func(r refusal) bool {
		return !r.isConflict || !slices.ContainsFunc(refusalsOf(first), r.isSameCUEError)
	})
	isShared := func(r refusal) bool { return len(s.found.enclosingResource(strings.Split(r.path, ".")).path) == 0 }
	if !slices.ContainsFunc(conflicts, isShared) {
		return nil
	}
	if len(s.Tags) > 0 {
		for i := range conflicts {
			conflicts[i].hint = "check that each --var has a value that the field with its @tag allows"
		}
	}
	return conflicts
}

// joinRefusals returns one error for all refusals, or nil if there is none.
func (s *source) joinRefusals(all []refusal) error {
	if len(all) == 0 {
		return nil
	}
	return s.formatRefusals(all)
}

// formatRefusals lists refusals. The last hint is the error's own, and any other follows the refusals that it is for.
func (s *source) formatRefusals(all []refusal) *Error {
	var lines []string
	if len(all) > 1 || len(all) == 1 && all[0].isFromCUE {
		lines = append(lines, "evaluating "+s.Name+":")
	}
	hint := ""
	for _, r := range all[:min(len(all), refusalsMax)] {
		if hint != "" && r.hint != "" && r.hint != hint {
			lines = append(lines, "    hint: "+hint)
		}
		lines = append(lines, r.text)
		hint = cmp.Or(r.hint, hint)
	}
	if len(all) > refusalsMax {
		lines = append(lines, fmt.Sprintf("and %d more", len(all)-refusalsMax))
	}
	e := invalidError("%s", strings.Join(lines, "\n"))
	e.problem.Hint = hint
	e.refusals = all
	return e
}
