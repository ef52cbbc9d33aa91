package tfc

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// TestCustomAccess checks how custom access flags map to roles
// (docs/operations/identity.md#terraform-cloud-team-access).
func TestCustomAccess(t *testing.T) {
	t.Parallel()
	stack := func(runs, variables, state string, locking, overrides bool) stackFlags {
		return stackFlags{workFlags{Runs: runs, Variables: variables, StateVersions: state, SentinelMocks: "none", PolicyOverrides: overrides}, locking}
	}
	for want, flags := range map[identity.Role][]stackFlags{
		"":                   {stack("read", "write", "none", true, true), {workFlags: noWork()}},
		identity.Reader:      {stack("read", "none", "read-outputs", false, false)},
		identity.StateReader: {stack("read", "write", "write", true, true), stack("apply", "none", "write", true, true), stack("apply", "write", "write", false, true)},
		identity.Planner:     {stack("plan", "read", "read", true, false), stack("plan", "write", "write", true, true), stack("apply", "write", "read", true, true)},
		identity.Applier:     {stack("apply", "read", "write", true, false), stack("apply", "write", "write", true, true)},
	} {
		for _, f := range flags {
			if got := identity.Within(f.permissions(f.Locking), identity.Stack); got != want {
				t.Errorf("%+v is %q, want %q", f, got, want)
			}
		}
	}
	all := customProject{projectFlags{Settings: "delete", Teams: "manage", VariableSets: "write"},
		projectStackFlags{workFlags: workOf(adminLevel), Create: true, Locking: true, Move: true, Delete: true}}
	if got := identity.Within(all.permissions(), identity.Project); got != identity.Maintainer {
		t.Errorf("everything at a project is %q", got)
	}
	for name, less := range map[string]func(*customProject){
		"settings": func(f *customProject) { f.Project.Settings = "update" }, "teams": func(f *customProject) { f.Project.Teams = "read" },
		"create": func(f *customProject) { f.Workspace.Create = false }, "delete": func(f *customProject) { f.Workspace.Delete = false },
		"move": func(f *customProject) { f.Workspace.Move = false }, "overrides": func(f *customProject) { f.Workspace.PolicyOverrides = false },
	} {
		f := all
		less(&f)
		if got := identity.Within(f.permissions(), identity.Project); got != identity.Applier {
			t.Errorf("all but %s is %q", name, got)
		}
	}
}

// TestOrganisationAccess checks how a team's organisation flags map to roles
// (docs/operations/identity.md#terraform-cloud-team-access).
func TestOrganisationAccess(t *testing.T) {
	t.Parallel()
	every, err := teamFlagsOf(postgres.Access{Holding: postgres.Holding{Grant: identity.Grant{Role: identity.Owner}}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		flags teamFlags
		want  identity.Role
	}{
		{teamFlags{}, ""},
		{teamFlags{ReadWorkspaces: true}, ""},
		{teamFlags{ManageTeams: true, ManageMembership: true, ManageAccess: true, ManagePolicies: true}, ""},
		{teamFlags{ReadWorkspaces: true, ReadProjects: true}, identity.Reader},
		{teamFlags{ManageWorkspaces: true, ReadProjects: true}, identity.Applier},
		{teamFlags{ManageWorkspaces: true, ManageProjects: true}, identity.Applier},
		{teamFlags{ManageWorkspaces: true, ManageProjects: true, ManagePolicyOverrides: true}, identity.Maintainer},
		{every, identity.Maintainer},
	} {
		if got := identity.Within(c.flags.permissions(), identity.Organisation); got != c.want {
			t.Errorf("%+v is %q, want %q", c.flags, got, c.want)
		}
	}
	// A directly granted role shows as flags that map to no higher role.
	for _, role := range identity.Roles() {
		flags, err := teamFlagsOf(postgres.Access{Holding: postgres.Holding{Grant: identity.Grant{Role: role}}})
		if err != nil {
			t.Fatal(err)
		}
		if got := identity.Within(flags.permissions(), identity.Organisation); slices.Index(identity.Roles(), got) > slices.Index(identity.Roles(), role) {
			t.Errorf("%s shows as flags of %s", role, got)
		}
	}
}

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
