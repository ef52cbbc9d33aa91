package tfc

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// TestFewerFlagsNeverRaiseTheRole checks that removing a flag never raises the role.
func TestFewerFlagsNeverRaiseTheRole(t *testing.T) {
	t.Parallel()
	word := func(rt *rapid.T, words []string, name string) (less, more string) {
		a, b := rapid.IntRange(0, len(words)-1).Draw(rt, name), rapid.IntRange(0, len(words)-1).Draw(rt, name)
		return words[min(a, b)], words[max(a, b)]
	}
	rapid.Check(t, func(rt *rapid.T) {
		var less, more customProject
		l, m := &less.Workspace, &more.Workspace
		l.Runs, m.Runs = word(rt, runsWords, "runs")
		l.Variables, m.Variables = word(rt, variablesWords, "variables")
		l.StateVersions, m.StateVersions = word(rt, stateWords, "state")
		less.Project.Settings, more.Project.Settings = word(rt, settingsWords, "settings")
		less.Project.Teams, more.Project.Teams = word(rt, teamsWords, "teams")
		for i, flag := range [][2]*bool{{&l.PolicyOverrides, &m.PolicyOverrides}, {&l.Create, &m.Create}, {&l.Locking, &m.Locking}, {&l.Move, &m.Move}, {&l.Delete, &m.Delete}} {
			*flag[1] = rapid.Bool().Draw(rt, fmt.Sprint("flag ", i))
			*flag[0] = *flag[1] && rapid.Bool().Draw(rt, fmt.Sprint("fewer ", i))
		}
		rank := func(allowed []identity.Permission, at identity.Level) int {
			return slices.Index(identity.Roles(), identity.Within(allowed, at))
		}
		if rank(less.permissions(), identity.Project) > rank(more.permissions(), identity.Project) ||
			rank(l.permissions(l.Locking), identity.Stack) > rank(m.permissions(m.Locking), identity.Stack) {
			rt.Fatalf("%+v is more than %+v", less, more)
		}
	})
}

func TestWithheldPermissionsOfEarlierGrants(t *testing.T) {
	id := func(prefix string) string { return identity.NewID(prefix, [16]byte{}) }
	at := identity.Scope{Organisation: id(identity.OrganisationID), Project: id(identity.ProjectID), Stack: id(identity.StackID)}
	for _, c := range []struct {
		level string
		role  identity.Role
		want  string
	}{
		{readLevel, identity.Reader, " state:read variable:read"},
		{planLevel, identity.Planner, ""},
		{writeLevel, identity.Applier, " variable:write state:edit"},
		{adminLevel, identity.Maintainer, ""},
	} {
		got, err := Withheld(postgres.Access{Level: c.level, Holding: postgres.Holding{Grant: identity.Grant{Role: c.role, Scope: at}}})
		if err != nil || got.Join(" ") != c.want {
			t.Errorf("%s as %s lacks %q, %v; want %q", c.level, c.role, got.Join(" "), err, c.want)
		}
	}
}

func TestAdditionsAreReported(t *testing.T) {
	id := func(prefix string) string { return identity.NewID(prefix, [16]byte{}) }
	at := identity.Scope{Organisation: id(identity.OrganisationID), Project: id(identity.ProjectID), Stack: id(identity.StackID)}
	g, err := identity.ParseGrant("reader+run:apply", at)
	if err != nil {
		t.Fatal(err)
	}

	a := postgres.Access{Holding: postgres.Holding{Grant: g}}
	f, err := stackFlagsOf(a)
	if err != nil || levelOf(stackLevels, a) != customLevel || f.Runs != "apply" || f.StateVersions != "read-outputs" || nativeGrant(a) != "reader+run:apply" {
		t.Errorf("shown as %s %+v (%v)", nativeGrant(a), f, err)
	}
}
