package forge

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestStandingApproval(t *testing.T) {
	at := func(n int64) time.Time { return time.UnixMilli(n) }
	versions := []Version{{"d", at(30)}, {"c", at(30)}, {"b", at(20)}, {"a", at(10)}}
	for given, want := range map[time.Time]string{{}: "", at(5): "", at(15): "a", at(20): "", at(21): "b", at(31): ""} {
		if got := StandingApproval("ann", given, versions).Commit; got != want {
			t.Errorf("at %v: approves %q, want %q", given, got, want)
		}
	}
}

func TestTrackedReviewsKeepTheirPlaces(t *testing.T) {
	approval := func(login string, id, at int64) Review {
		return Review{Author: login, AuthorID: id, Submitted: time.UnixMilli(at), State: Approved, Standing: true}
	}
	all := TrackReviews(nil, []Review{approval("bob", 2, 2), approval("ann", 1, 1)})
	all = TrackReviews(all, []Review{approval("renamed", 2, 2), approval("ann", 1, 3)})
	var got string
	for _, r := range all {
		got += r.Author + " " + string(r.State) + ";"
	}
	if want := "ann dismissed;bob approved;ann approved;"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestStandingApprovalNeedsAnOrder(t *testing.T) {
	early, late, given := time.Unix(1, 0), time.Unix(2, 0), time.Unix(3, 0)
	for _, tc := range []struct {
		name     string
		versions []Version
		want     string
	}{
		{name: "the last version counts", versions: []Version{{"a", early}, {"b", late}}, want: "b"},
		{name: "a repeated version is no tie", versions: []Version{{"a", late}, {"a", late}}, want: "a"},
		{name: "a version without a time could be the last", versions: []Version{{"a", early}, {Head: "b"}}},
	} {
		if got := StandingApproval("ann", given, tc.versions).Commit; got != tc.want {
			t.Errorf("%s: approves %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestTrackReviews(t *testing.T) {
	ann := Review{Author: "ann", State: Approved, Standing: true}
	revoked := Review{Author: "ann", State: Dismissed, Standing: true}
	bob := Review{Author: "bob", State: Approved, Standing: true}
	first := Review{Author: "ann", AuthorID: 1, State: Approved, Standing: true}
	second := Review{Author: "bob", AuthorID: 2, State: Approved, Standing: true}
	objection := Review{Author: "eve", State: ChangesRequested}
	full := slices.Repeat([]Review{ann}, StandingMax)
	for _, tc := range []struct {
		name                string
		known, listed, want []Review
	}{
		{name: "a comment is no decision", listed: []Review{{State: Commented}, objection}, want: []Review{objection}},
		{name: "a standing objection is not tracked", listed: []Review{{State: ChangesRequested, Standing: true}}},
		{name: "a listed approval stays", known: []Review{ann}, listed: []Review{ann}, want: []Review{ann}},
		{name: "an unlisted approval is dismissed", known: []Review{ann}, want: []Review{revoked}},
		{name: "logins differ without IDs", known: []Review{ann}, listed: []Review{bob}, want: []Review{revoked, bob}},
		{name: "two accounts approve at once", known: []Review{first}, listed: []Review{first, second}, want: []Review{first, second}},
		{name: "the list is limited", known: full, listed: []Review{ann, bob}, want: full},
	} {
		if got := TrackReviews(tc.known, tc.listed); !slices.Equal(got, tc.want) {
			t.Errorf("%s (-want +got):\n%s", tc.name, cmp.Diff(tc.want, got))
		}
	}
}
