package shown

import (
	"slices"
	"strings"
)

// Variables records which input variables a job's environment has set. It has names only.
type Variables struct {
	Set []string `json:"set,omitempty"`
	// Unset lists, for each stack of the job, the variables that its root module declares and that are not in Set.
	Unset map[string][]string `json:"unset,omitempty"`
}

// NewVariables returns the record of a job that sets the variables in set. declared lists the variables that each stack
// declares.
func NewVariables(set []string, declared map[string][]string) Variables {
	v := Variables{Set: set, Unset: map[string][]string{}}
	for key, names := range declared {
		v.Unset[key] = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(set, name) })
	}
	return v
}

// A VariableDifference lists the variables of a stack that its reviewed plans had and a job lacks (Missing), or the
// reverse (Added).
type VariableDifference struct{ Missing, Added []string }

// CompareVariables compares a job that sets some variables with the reviews of a stack. One review that
// agrees about a variable is enough, because its plan has shown the effect.
func CompareVariables(reviews []Variables, key string, declared, set []string) (d VariableDifference) {
	for _, name := range declared {
		var wasSet, wasUnset bool
		for _, review := range reviews {
			if unset, hasStack := review.Unset[key]; hasStack {
				wasSet = wasSet || slices.Contains(review.Set, name)
				wasUnset = wasUnset || slices.Contains(unset, name)
			}
		}
		switch isSet := slices.Contains(set, name); {
		case !isSet && wasSet && !wasUnset:
			d.Missing = append(d.Missing, name)
		case isSet && wasUnset && !wasSet:
			d.Added = append(d.Added, name)
		}
	}
	return d
}

// AcceptCode returns the code that a user supplies to accept exactly this difference in a stack's variables. The code
// is valid until the stack is applied at a commit after base.
func (d VariableDifference) AcceptCode(key, base string) string {
	return digest(key, base, strings.Join(d.Missing, " "), strings.Join(d.Added, " "))
}
