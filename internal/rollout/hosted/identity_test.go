package hosted

import (
	"testing"

	"github.com/assize-iac/assize/internal/stack"
)

func TestIdentity(t *testing.T) {
	remote := stack.State{Type: "s3", ID: "db"}
	for state, want := range map[stack.State]stack.State{remote: remote, {Type: "s3"}: {}, {Type: "local", ID: "db"}: {}} {
		if got := Identity(state); got != want {
			t.Errorf("%+v: got %+v, want %+v", state, got, want)
		}
	}
}

func TestFollow(t *testing.T) {
	db, local := stack.State{Type: "s3", ID: "db"}, stack.State{Type: "local", ID: "db"}
	for _, tc := range []struct {
		name   string
		state  stack.State
		commit States
		want   string
	}{
		{name: "a renamed stack is followed", state: db, commit: States{"new": db}, want: "new"},
		{name: "a copied stack keeps its key", state: db, commit: States{"copy": db, "db": db}, want: "db"},
		{name: "a deleted stack keeps its key", state: db, commit: States{"other": local}, want: "db"},
		{name: "a local state identifies no stack", state: local, commit: States{"new": local}, want: "db"},
	} {
		expectWords(t, tc.name, States{"db": tc.state}.Follow([]string{"db"}, tc.commit), tc.want)
	}
}

func TestOtherKeys(t *testing.T) {
	db := stack.State{Type: "s3", ID: "db"}
	for _, tc := range []struct {
		name          string
		member        Member
		defaultBranch States
		want          string
	}{
		{name: "a stack of the default branch has its own", defaultBranch: States{"db": db, "copy": db}},
		{name: "a declared rename", member: Member{Basis: Basis{Renames: true, MovedFrom: "old"}}, want: "old"},
		{name: "a key is listed once", member: Member{Basis: Basis{Renames: true, MovedFrom: "old"}}, defaultBranch: States{"old": db}, want: "old"},
		{name: "the default branch precedes the server", member: Member{ScanFacts: ScanFacts{Added: true}}, defaultBranch: States{"old": db}, want: "old"},
		{name: "an added stack succeeds a deleted one", member: Member{ScanFacts: ScanFacts{Added: true}}, want: "deleted"},
		{name: "an existing environment-only stack does not"},
	} {
		tc.member.Key, tc.member.State = "db", db
		expectWords(t, tc.name, tc.member.OtherKeys(tc.defaultBranch, States{"db": db, "deleted": db}), tc.want)
	}
}

func TestRenamedMemberIsTheSameStack(t *testing.T) {
	r := plannedRollout()
	renamed := r.Member("app")
	renamed.MovedFrom = "net"
	for key, want := range map[string]bool{"app": true, "net": true, "dns": false} {
		if other := r.Member(key); renamed.IsSameStack(other) != want || other.IsSameStack(renamed) != want {
			t.Errorf("%s: want %t", key, want)
		}
	}
}
