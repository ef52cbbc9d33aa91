package require

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
)

// The names of the checks that Assize publishes.
const (
	CheckPrefix      = "assize/"
	PlanCheck        = "assize/plan"
	ApplyCheck       = "assize/apply"
	StackCheckPrefix = "assize/plan: "
)

// Checks are the required checks that have not passed.
type Checks struct {
	Failed     []string
	Pending    []string
	Unreported []string // patterns that match nothing
}

// followsRollout reports whether a check shows the gate's own result, so that the gate must not wait for it.
func followsRollout(name string) bool {
	return name == PlanCheck || name == ApplyCheck || strings.HasPrefix(name, StackCheckPrefix)
}

// isNamedCheck reports whether a name or glob stands for results of assize rollout check.
func isNamedCheck(pattern string) bool {
	return strings.HasPrefix(pattern, CheckPrefix) && !followsRollout(pattern) && !strings.Contains(pattern, " ")
}

// selectsCheck is [forge.MatchCheck], except that a check which Assize itself publishes matches only its exact name,
// and no glob.
func selectsCheck(pattern, name string) bool {
	if strings.HasPrefix(name, CheckPrefix) {
		return name == pattern
	}
	return forge.MatchCheck(pattern, name)
}

// UnmetProtectedChecks returns the checks that branch protection requires and that have not passed, apart from those
// that show the rollout's own result.
func UnmetProtectedChecks(results []forge.CheckResult) Checks {
	return Set{Mergeable: true}.unmetChecks(results)
}

func (s Set) unmetChecks(results []forge.CheckResult) (unmet Checks) {
	patterns := slices.DeleteFunc(slices.Clone(s.Checks), func(pattern string) bool { return followsRollout(pattern) || isNamedCheck(pattern) })
	for _, pattern := range patterns {
		if !slices.ContainsFunc(results, func(c forge.CheckResult) bool { return selectsCheck(pattern, c.Name) }) {
			unmet.Unreported = append(unmet.Unreported, pattern)
		}
	}

	for _, c := range results {
		protected := s.Mergeable && c.Required && !followsRollout(c.Name)
		covered := s.AllChecks && !strings.HasPrefix(c.Name, CheckPrefix)
		listed := slices.ContainsFunc(patterns, func(pattern string) bool { return selectsCheck(pattern, c.Name) })
		switch required := protected || covered || listed; {
		case !required || c.State == forge.Success:
		case c.State == forge.Failure:
			unmet.Failed = append(unmet.Failed, c.Name)
		default:
			unmet.Pending = append(unmet.Pending, c.Name)
		}
	}
	return unmet
}

// unmetNamedChecks returns the required named checks that have not passed in a stack's results. It ignores the forge's
// check of the same name, because that check covers all stacks and anyone with write access can set it.
func (s Set) unmetNamedChecks(results []forge.CheckResult) (unmet Checks) {
	for _, pattern := range s.Checks {
		if !isNamedCheck(pattern) {
			continue
		}
		matches := slices.DeleteFunc(slices.Clone(results), func(c forge.CheckResult) bool { return !forge.MatchCheck(pattern, c.Name) })
		if len(matches) == 0 {
			unmet.Unreported = append(unmet.Unreported, pattern)
		} else if slices.ContainsFunc(matches, func(c forge.CheckResult) bool { return c.State != forge.Success }) {
			unmet.Failed = append(unmet.Failed, pattern)
		}
	}
	return unmet
}
