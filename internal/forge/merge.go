package forge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
)

// A MergeStatus is the forge's view of whether a pull request's head can be merged.
type MergeStatus struct {
	// Checks has the latest result of every check, including Assize's own. A required
	// check that nothing has reported is pending.
	Checks []CheckResult
	// Unmet lists the other rules of branch protection that forbid the merge, and the review rules
	// that cannot be evaluated, in phrases without text from the pull request.
	Unmet []string
	// MayNeedApprovals is false only if branch protection is known to require no approving review.
	MayNeedApprovals bool
}

// The entries of [MergeStatus.Unmet] for the reviews that Assize's own settings can require too.
const (
	ApprovalsRule       = "more approving reviews"
	GitLabApprovalsRule = "the approvals of GitLab's own rules"
	NoObjectionRule     = "no review that requests changes"
	OwnersRule          = "a review by the code owners"
)

// AsksForApprovals reports whether an entry of [MergeStatus.Unmet] asks for more approvals, whoever gives them.
func AsksForApprovals(rule string) bool {
	withoutCount, _, _ := strings.Cut(rule, " (")
	return withoutCount == ApprovalsRule || rule == GitLabApprovalsRule
}

// DescribeUnevaluated returns the entry of [MergeStatus.Unmet] for a rule that may or may not be met.
func DescribeUnevaluated(rule, reason string) string {
	return rule + ", which Assize cannot evaluate: " + reason
}

// DescribeUnknown returns the entry of [MergeStatus.Unmet] for a setting that is newer than the client.
func DescribeUnknown(setting string) string {
	return DescribeUnevaluated(fmt.Sprintf("the rule %.60q", setting), "this version does not know it")
}

// A CheckResult is the state of a check run or commit status.
type CheckResult struct {
	Name     string
	State    CheckState
	Required bool // by branch protection
}

// Require marks the checks that match as required, or adds a pending one if none does.
func (s *MergeStatus) Require(name string, match func(index int) bool) {
	found := false
	for i := range s.Checks {
		if match(i) {
			s.Checks[i].Required, found = true, true
		}
	}
	missing := CheckResult{Name: name, State: Pending, Required: true}
	if !found && !slices.Contains(s.Checks, missing) {
		s.Checks = append(s.Checks, missing)
	}
}

// MatchCheck reports whether a name or glob selects a check. As in Gitea's branch
// protection, * also matches slashes.
func MatchCheck(pattern, name string) bool {
	flatten := strings.NewReplacer("/", "\x00").Replace
	matched, _ := doublestar.Match(flatten(pattern), flatten(name)) // an invalid glob can still match as a literal name
	return matched || pattern == name
}
