package flow

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func TestPlansYieldForALimitedTime(t *testing.T) {
	other := func(pr forge.PullRequest, keys ...string) Contributor {
		return Contributor{Record: &Record{pullRequestRecord: pullRequestRecord{PullRequest: pr, Intends: keys}}}
	}
	older := other(forge.PullRequest{Number: 2}, "db")
	st := setup{}.build()
	st.PullRequest.Number = 5
	r := st.Rollout
	r.Created = st.Now
	st.QueuePlans(r, []Contributor{
		other(forge.PullRequest{Number: 7, Merged: true}, "db"),
		other(forge.PullRequest{Number: 6}, "db"),
		other(forge.PullRequest{Number: 3}, "dns"),
		older,
	})
	expect := func(when string, first *Record, want ...int) {
		st.ObserveFirstInLine(first)
		if !slices.Equal(r.YieldsTo, want) {
			t.Fatalf("%s: yields to %v, want %v", when, r.YieldsTo, want)
		}
	}

	expect("before the first apply", older.Record, 2, 7)
	lockedByOther(st)
	expect("after it", &Record{}, 7)
	expect("while the second holds its lock", &Record{}, 7)
	st.Now = st.Now.Add(yieldMax)
	expect("after the limit", &Record{})
}
