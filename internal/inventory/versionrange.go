package inventory

import (
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

const constraintMax = 200 // bytes

// A VersionFilter selects versions by their first components, or by a range of major, minor and patch.
type VersionFilter struct {
	Prefix   string
	From, To []int32 // To is exclusive; both are nil without a constraint
}

var constraintPattern = lazy.Regexp(`^\s*(=|<|<=|>|>=|~>)?\s*v?(\d{1,8}(?:\.\d{1,8}){0,2})\s*$`)

// ParseVersionFilter reads a version, a Git ref, or constraints as in required_version.
func ParseVersionFilter(text string) (VersionFilter, error) {
	if !strings.ContainsAny(text, "<>=~!^*, ") && !strings.HasSuffix(text, ".x") {
		return VersionFilter{Prefix: text}, nil
	}
	f := VersionFilter{From: []int32{0, 0, 0}, To: []int32{1 << 30, 0, 0}}
	for part := range strings.SplitSeq(text, ",") {
		match := constraintPattern().FindStringSubmatch(part)
		if match == nil || len(text) > constraintMax {
			return VersionFilter{}, problem.New(api.Invalid, "invalid version %.40q: must be a version, or up to %d bytes of constraints", text, constraintMax).
				WithHint(`for example 5.31, "< 4" or ">= 5.0, < 5.31"; the operators are =, <, <=, >, >= and ~>`)
		}
		from, to := constraintRange(match[1], strings.Split(match[2], "."))
		if slices.Compare(from, f.From) > 0 {
			f.From = from
		}
		if to != nil && slices.Compare(to, f.To) < 0 {
			f.To = to
		}
	}
	return f, nil
}

// constraintRange returns the range of versions that one constraint, such as ">= 1.2", allows. An unbounded end is nil.
func constraintRange(operator string, components []string) (from, to []int32) {
	v := make([]int32, 3)
	for i, component := range components {
		n, _ := strconv.ParseInt(component, 10, 32) // the pattern admits only eight digits
		v[i] = int32(n)
	}
	next := []int32{v[0], v[1], v[2] + 1}
	switch {
	case operator == "<":
		return nil, v
	case operator == "<=":
		return nil, next
	case operator == ">":
		return next, nil
	case operator == ">=":
		return v, nil
	case operator == "~>" && len(components) == 3:
		return v, []int32{v[0], v[1] + 1, 0}
	case operator == "~>":
		return v, []int32{v[0] + 1, 0, 0}
	}
	return v, next
}
