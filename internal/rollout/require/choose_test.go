package require

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A commit has the number of approvals by key. A new stack gets that of "root".
type commit map[string]int

const unreadable = -1

func (c commit) lookUp(key string) (Set, bool, error) {
	approvals, found := c[key]
	if !found {
		approvals = c["root"]
	}
	if approvals == unreadable {
		return Set{}, false, errors.New("invalid settings")
	}
	return Set{Approvals: approvals}, found, nil
}

func TestChoose(t *testing.T) {
	for _, tc := range []struct {
		name             string
		tip, last        commit // of the default branch
		envTip, envLast  commit
		elsewhere        commit
		head             commit
		otherKeys        []string
		retired          []string
		requires, lowers int
		fails            bool
	}{
		{name: "the tip replaces earlier commits", tip: commit{"db": 1}, last: commit{"db": 3}, head: commit{"db": 1}, requires: 1},
		{name: "a change cannot lower its own", tip: commit{"db": 2}, head: commit{"db": 0}, requires: 2, lowers: 2},
		{name: "a change cannot raise its own", tip: commit{"db": 1}, head: commit{"db": 2}, requires: 1},
		{name: "a new stack takes the root's", tip: commit{"root": 1}, head: commit{"db": 1}, requires: 1},
		{name: "deleting a stack lowers nothing", tip: commit{"db": 2}, last: commit{"db": 2}, requires: 2},
		{name: "a deleted stack keeps its last", tip: commit{"root": 1}, last: commit{"db": 2}, requires: 2},
		{name: "a deleted stack does not take the root's", tip: commit{"root": 3}, last: commit{"db": 1}, requires: 1},
		{name: "a rename keeps the former key's", tip: commit{"old": 2}, head: commit{"db": 2}, otherKeys: []string{"old"}, requires: 2},
		{name: "a rename without its settings lowers them", tip: commit{"old": 2}, head: commit{"db": 0}, otherKeys: []string{"old"}, requires: 2, lowers: 2},
		{name: "a rename needs the new key's too", tip: commit{"old": 1, "root": 2}, head: commit{"db": 2}, otherKeys: []string{"old"}, requires: 2},
		{name: "a deleted former key counts", last: commit{"old": 2}, head: commit{"db": 2}, otherKeys: []string{"old"}, requires: 2},

		{name: "the default branch overrules an environment", tip: commit{"db": 1}, envTip: commit{"db": 3}, head: commit{"db": 0}, requires: 1},
		{name: "an environment-only stack has its own", envTip: commit{"db": 2}, envLast: commit{"db": 3}, head: commit{"db": 2}, requires: 2},
		{name: "an environment-only stack is lowered", envTip: commit{"db": 2}, head: commit{"db": 1}, requires: 2, lowers: 2},
		{name: "an environment cannot go below the root", tip: commit{"root": 1}, envTip: commit{"db": 0}, requires: 1},
		{name: "an environment cannot go below a deleted stack", last: commit{"db": 2}, envTip: commit{"db": 1}, requires: 2},
		{name: "a deleted environment-only stack keeps its last", envTip: commit{}, envLast: commit{"db": 2}, requires: 2},
		{name: "a deleted stack keeps its last after a rename", last: commit{"old": 2}, envTip: commit{"db": 1}, retired: []string{"old"}, requires: 2},
		{name: "a key that the default branch never had adds nothing", last: commit{"root": 2}, envTip: commit{"db": 0}, retired: []string{"old"}},
		{name: "an environment's root does not cover a new stack", envTip: commit{"root": 3}},

		{name: "a copy needs what the stack's own branch requires", elsewhere: commit{"db": 2}, head: commit{"db": 2}, requires: 2},
		{name: "a copy without those settings lowers them", elsewhere: commit{"db": 2}, head: commit{"db": 0}, requires: 2, lowers: 2},
		{name: "another branch adds to an environment", elsewhere: commit{"db": 2}, envTip: commit{"db": 1}, requires: 2},
		{name: "another branch cannot go below the root", tip: commit{"root": 2}, elsewhere: commit{"db": 1}, head: commit{"db": 2}, requires: 2},
		{name: "the default branch overrules another", tip: commit{"db": 1}, elsewhere: commit{"db": 3}, head: commit{"db": 1}, requires: 1},

		{name: "unreadable other branch", elsewhere: commit{"db": unreadable}, fails: true},
		{name: "unreadable tip", tip: commit{"db": unreadable}, fails: true},
		{name: "unreadable history", last: commit{"db": unreadable}, fails: true},
		{name: "unreadable earlier key", last: commit{"old": unreadable}, retired: []string{"old"}, fails: true},
		{name: "unreadable environment", envTip: commit{"db": unreadable}, fails: true},
		{name: "unreadable head", head: commit{"db": unreadable}, fails: true},
	} {
		from := Sources{Default: Branch{Tip: tc.tip.lookUp, Last: tc.last.lookUp}, Head: tc.head.lookUp, Retired: map[string][]string{"db": tc.retired}}
		if tc.envTip != nil {
			from.Environment = &Branch{Tip: tc.envTip.lookUp, Last: tc.envLast.lookUp}
		}
		if tc.elsewhere != nil {
			from.Elsewhere = tc.elsewhere.lookUp
		}
		got, err := Choose(from, "db", tc.otherKeys...)
		want := Choice{Requires: Set{Approvals: tc.requires}, Lowers: Set{Approvals: tc.lowers}}
		for _, c := range []commit{tc.tip, tc.last, tc.envTip, tc.envLast, tc.elsewhere} {
			if _, found := c["db"]; found {
				want.HasHistory = !tc.fails
			}
		}
		if diff := cmp.Diff(want, got); diff != "" || (err != nil) != tc.fails {
			t.Errorf("%s: error %v (-want +got):\n%s", tc.name, err, diff)
		}
	}
}
