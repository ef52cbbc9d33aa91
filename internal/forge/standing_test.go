package forge

import (
	"testing"
	"time"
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
