package check

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// ChangedFiles is keyed by the paths that a pull request changes. It is empty for a merged commit, and nil if the paths
// are unknown. Only the records of older releases have line ranges as values.
type ChangedFiles map[string][]Lines

// NeedsBase reports whether running the check on the base commit could show that one of the results already existed
// there.
func (r Report) NeedsBase() bool { return slices.ContainsFunc(r.Results, Result.isComparable) }

func (r Result) isComparable() bool { return r.Located && !r.Unverified }

// WithBase marks the results that the same check also reports for the base commit
// (docs/reference/scanners.md#unchanged-code). If a result occurs more often than on the base, none of its occurrences
// is marked.
func (r Report) WithBase(base Report) Report {
	surplus := map[Result]int{}
	for _, result := range r.Results {
		surplus[result.withoutPosition()]++
	}
	for _, result := range base.Results {
		surplus[result.withoutPosition()]--
	}

	r.Results = slices.Clone(r.Results)
	for i, result := range r.Results {
		r.Results[i].InBase = result.isComparable() && surplus[result.withoutPosition()] <= 0
	}
	return r
}

// withoutPosition returns the parts of a result that stay the same when its code moves.
func (r Result) withoutPosition() Result {
	r.File, r.Lines, r.Instance, r.Commented = "", Lines{}, "", false
	return r
}

// counts reports whether a scanner's result becomes a finding for the resource instance t. By default, a result that
// the base commit has too counts only if the plan changes t.
func (s Subject) counts(r Result, t target) bool {
	if s.Deleted && (r.Located || tfconfig.HasExtension(r.File)) {
		return false
	}

	isOwnBase := s.Changed != nil && len(s.Changed) == 0
	isOld := r.InBase || isOwnBase && r.isComparable()
	// The plan deletes the resource, and the base commit had the result too, so the delete did not cause it.
	isRemoved := r.InBase && t.change != nil && t.change.Action == plan.Delete
	isPlanned := t.unknown || t.change != nil && t.change.Action != plan.NoOp && !isRemoved
	return !isOld || isPlanned || s.BlockUnchanged
}

// mayAddSuppression reports whether the pull request may have suppressed a scanner's result by other means than the
// ignore comments that [Ignores] recognises.
func (s Subject) mayAddSuppression(r Result) bool {
	_, changed := s.Changed[r.File]
	return changed && r.Suppressed && !r.Commented && !r.InBase
}
