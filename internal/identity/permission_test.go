package identity

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestManualListsPermissions(t *testing.T) {
	page, err := os.ReadFile("../../docs/operations/identity.md")
	if err != nil {
		t.Fatal(err)
	}
	var want strings.Builder
	for _, m := range Permissions() {
		fmt.Fprintf(&want, "| `%s` | %s | `%s` | %s |\n", m.Permission, levelName(m.Deepest), m.Least, m.Lets)
	}
	if !strings.Contains(string(page), "|---|---|---|---|\n"+want.String()+"\n") {
		t.Errorf("docs/operations/identity.md wants this table:\n%s", want.String())
	}
}

func levelName(l Level) string {
	return []string{"nowhere", "organisation", "project", "stack"}[l]
}

func TestPermissionTableIsComplete(t *testing.T) {
	seen := map[Permission]bool{}
	for _, m := range Permissions() {
		if seen[m.Permission] {
			t.Errorf("%s is in the table twice", m.Permission)
		}
		seen[m.Permission] = true
		if m.Lets == "" || m.Deepest == Nowhere || !slices.Contains(Roles(), m.Least) {
			t.Errorf("%+v is incomplete", m)
		}
	}
}

func permissionsOf(r Role) (set []Permission) {
	for _, m := range permissions {
		if r.hasPermission(m) {
			set = append(set, m.Permission)
		}
	}
	return set
}

func TestEachRoleIncludesThePrevious(t *testing.T) {
	var before []Permission
	for _, r := range Roles() {
		set := permissionsOf(r)
		for _, p := range before {
			if !slices.Contains(set, p) {
				t.Errorf("%s lacks %s, which the previous role has", r, p)
			}
		}
		if len(set) <= len(before) {
			t.Errorf("%s adds no permission to the previous role", r)
		}
		before = set
	}
	if len(before) != len(Permissions()) {
		t.Errorf("an owner has %d of %d permissions", len(before), len(Permissions()))
	}
	for _, none := range []Role{"", "admin", "Owner"} {
		if set := permissionsOf(none); len(set) > 0 {
			t.Errorf("the unknown role %q has permissions %v", none, set)
		}
	}
}

// TestGreatestRoleWithinPermissions checks that the greatest role contained in a permission set is chosen
// (docs/operations/identity.md#terraform-cloud-team-access).
func TestGreatestRoleWithinPermissions(t *testing.T) {
	for _, at := range []Level{Organisation, Project, Stack} {
		for _, r := range Roles() {
			if got := Within(permissionsOf(r), at); got != r {
				t.Errorf("the permissions of %s map to role %q", r, got)
			}
		}
	}
	if got := Within(nil, Stack); got != "" {
		t.Errorf("no permissions map to role %s", got)
	}
	if got := Within(permissionsOf(Owner), Nowhere); got != "" {
		t.Errorf("all permissions at an invalid level map to role %s", got)
	}
	rapid.Check(t, func(t *rapid.T) {
		set := rapid.SliceOfDistinct(rapid.SampledFrom(permissionsOf(Owner)), func(p Permission) Permission { return p }).Draw(t, "set")
		at := rapid.SampledFrom([]Level{Organisation, Project, Stack}).Draw(t, "at")
		role := Within(set, at)
		for _, m := range Permissions() {
			if m.Deepest >= at && slices.Contains(permissionsOf(role), m.Permission) && !slices.Contains(set, m.Permission) {
				t.Fatalf("%s may also %s", role, m.Permission)
			}
		}
	})
}

func TestInternalRoles(t *testing.T) {
	org := Scope{Organisation: NewID(OrganisationID, [16]byte{1})}
	for role, set := range internalRoles {
		grant := Grant{Role: role, Scope: org}
		if role.Grantable() || MayGrant([]Grant{{Role: Owner, Scope: org}}, grant) {
			t.Errorf("%s can be granted", role)
		}
		if !Sees([]Grant{grant}, org) {
			t.Errorf("%s cannot see its organisation", role)
		}
		for _, m := range Permissions() {
			if got := Allowed([]Grant{grant}, m.Permission, org); got != slices.Contains(set, m.Permission) {
				t.Errorf("%s allows %s: %t", role, m.Permission, got)
			}
		}
	}
}
