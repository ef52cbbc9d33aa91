package forge

import (
	"slices"
	"time"
)

// StandingMax limits the approvals of one pull request that [TrackReviews] counts.
const StandingMax = 1000

// A Version is a head that a pull request has had.
type Version struct {
	Head    string
	Created time.Time
}

// StandingApproval returns the review for an approval that names no commit. The review approves the last version that
// was created before the approval. It has no commit if a time is missing or the order is ambiguous.
func StandingApproval(login string, given time.Time, versions []Version) Review {
	r := Review{Author: login, State: Approved, Submitted: given, Standing: true}
	var last Version
	for _, v := range versions {
		switch {
		case v.Created.IsZero() || v.Created.Equal(given):
			return r
		case v.Created.Equal(last.Created) && v.Head != last.Head:
			last.Head = ""
		case v.Created.Before(given) && v.Created.After(last.Created):
			last = v
		}
	}
	r.Commit = last.Head
	return r
}

// TrackReviews returns a list of decisions that only grows, as the stored counts of reviews require. known holds the
// standing approvals from the previous call's result. Known approvals that the forge no longer lists become dismissed.
func TrackReviews(known, listed []Review) []Review {
	listed = slices.DeleteFunc(slices.Clone(listed), func(r Review) bool { return r.Standing && r.State != Approved })
	if len(known) == 0 && !slices.ContainsFunc(listed, func(r Review) bool { return r.Standing }) {
		return Decisions(listed)
	}

	all := slices.Clone(known)
	for i, r := range all {
		if !slices.ContainsFunc(listed, r.isSame) {
			all[i].State = Dismissed
		}
	}
	for _, r := range slices.SortedStableFunc(slices.Values(listed), func(a, b Review) int { return a.Submitted.Compare(b.Submitted) }) {
		if len(all) < StandingMax && !slices.ContainsFunc(known, r.isSame) {
			all = append(all, r)
		}
	}
	return all
}

// isSame reports whether two reviews have the same time and author. It also compares account IDs, so that an approval
// does not look new after its author is renamed.
func (r Review) isSame(other Review) bool {
	return r.Submitted.Equal(other.Submitted) && (r.Author == other.Author || r.AuthorID != 0 && r.AuthorID == other.AuthorID)
}
