package identity

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// testID returns a different valid id for every n.
func testID(prefix string, n byte) string { return NewID(prefix, [16]byte{15: n}) }

var (
	acme  = Scope{Organisation: testID(OrganisationID, 1)}
	shop  = Scope{Organisation: acme.Organisation, Project: testID(ProjectID, 1)}
	prod  = Scope{Organisation: acme.Organisation, Project: shop.Project, Stack: testID(StackID, 1)}
	dev   = Scope{Organisation: acme.Organisation, Project: shop.Project, Stack: testID(StackID, 2)}
	other = Scope{Organisation: acme.Organisation, Project: testID(ProjectID, 2)}
	rival = Scope{Organisation: testID(OrganisationID, 2)}
)

func TestAllowed(t *testing.T) {
	for name, c := range map[string]struct {
		grants []Grant
		may    Permission
		at     Scope
		want   bool
	}{
		"at the stack itself":          {[]Grant{{Role: Applier, Scope: prod}}, StateWrite, prod, true},
		"below the project":            {[]Grant{{Role: Applier, Scope: shop}}, StateWrite, prod, true},
		"below the organisation":       {[]Grant{{Role: Applier, Scope: acme}}, StateWrite, prod, true},
		"all stacks at once":           {[]Grant{{Role: Applier, Scope: acme}}, StateWrite, acme, true},
		"the better of two":            {[]Grant{{Role: Reader, Scope: acme}, {Role: Applier, Scope: prod}}, StateWrite, prod, true},
		"on a sibling stack":           {[]Grant{{Role: Owner, Scope: dev}}, StateRead, prod, false},
		"above it":                     {[]Grant{{Role: Owner, Scope: prod}}, StateRead, shop, false},
		"in another project":           {[]Grant{{Role: Owner, Scope: other}}, StateRead, prod, false},
		"in another organisation":      {[]Grant{{Role: Owner, Scope: rival}}, StateRead, prod, false},
		"too little":                   {[]Grant{{Role: Planner, Scope: prod}}, StateWrite, prod, false},
		"a reader sees no secret":      {[]Grant{{Role: Reader, Scope: prod}}, StateRead, prod, false},
		"no grant":                     {nil, StackRead, prod, false},
		"an unknown word":              {[]Grant{{Role: Owner, Scope: acme}}, "state:everything", prod, false},
		"the empty word":               {[]Grant{{Role: Owner, Scope: acme}}, "", prod, false},
		"an unknown role":              {[]Grant{{Role: "root", Scope: acme}}, StackRead, prod, false},
		"the empty scope is requested": {[]Grant{{Role: Owner, Scope: acme}}, StackRead, Scope{}, false},
		"the empty scope is granted":   {[]Grant{{Role: Owner, Scope: Scope{}}}, StackRead, prod, false},
		"a stack without its project":  {[]Grant{{Role: Owner, Scope: acme}}, StackRead, Scope{Organisation: acme.Organisation, Stack: prod.Stack}, false},
		"an id in the wrong place":     {[]Grant{{Role: Owner, Scope: acme}}, StackRead, Scope{Organisation: acme.Organisation, Project: prod.Stack}, false},
		"a stack has no teams":         {[]Grant{{Role: Owner, Scope: acme}}, TeamAdmin, prod, false},
		"an organisation has":          {[]Grant{{Role: Owner, Scope: acme}}, TeamAdmin, acme, true},
	} {
		if got := Allowed(c.grants, c.may, c.at); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestMayGrant(t *testing.T) {
	for name, c := range map[string]struct {
		own  Grant
		give Grant
		want bool
	}{
		"an owner makes an owner":               {Grant{Role: Owner, Scope: acme}, Grant{Role: Owner, Scope: acme}, true},
		"a maintainer makes one of the project": {Grant{Role: Maintainer, Scope: acme}, Grant{Role: Maintainer, Scope: shop}, true},
		"but not of the organisation":           {Grant{Role: Maintainer, Scope: acme}, Grant{Role: Reader, Scope: acme}, false},
		"nor an owner of anything":              {Grant{Role: Maintainer, Scope: acme}, Grant{Role: Owner, Scope: prod}, false},
		"one of a stack lets others see it":     {Grant{Role: Maintainer, Scope: prod}, Grant{Role: Reader, Scope: prod}, true},
		"but no other stack":                    {Grant{Role: Maintainer, Scope: prod}, Grant{Role: Reader, Scope: dev}, false},
		"an applier cannot grant roles":         {Grant{Role: Applier, Scope: acme}, Grant{Role: Reader, Scope: prod}, false},
		"an unknown role":                       {Grant{Role: Owner, Scope: acme}, Grant{Role: "root", Scope: prod}, false},
		"no place":                              {Grant{Role: Owner, Scope: acme}, Grant{Role: Reader, Scope: Scope{}}, false},
	} {
		if got := MayGrant([]Grant{c.own}, c.give); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestMember(t *testing.T) {
	grants := []Grant{{Role: Reader, Scope: prod}, {Role: "root", Scope: rival}}
	if !Member(grants, acme.Organisation) || Member(grants, rival.Organisation) || Member(grants, "") || Member(nil, acme.Organisation) {
		t.Error("membership is wrong")
	}
}

// genScopes draws IDs from a small set so that scopes often overlap. Many of the scopes are invalid.
func genScopes() *rapid.Generator[Scope] {
	ids := func(prefix string) *rapid.Generator[string] {
		return rapid.SampledFrom([]string{"", testID(prefix, 1), testID(prefix, 2), testID(prefix, 1), testID(StackID, 1), prefix})
	}
	return rapid.Custom(func(t *rapid.T) Scope {
		return Scope{ids(OrganisationID).Draw(t, "organisation"), ids(ProjectID).Draw(t, "project"), ids(StackID).Draw(t, "stack")}
	})
}

func someGrants() *rapid.Generator[[]Grant] {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) Grant {
		return Grant{Role: rapid.SampledFrom(append(Roles(), "", "root")).Draw(t, "role"), Scope: genScopes().Draw(t, "scope")}
	}), 0, 4)
}

func genPermissions() *rapid.Generator[Permission] {
	return rapid.Custom(func(t *rapid.T) Permission {
		return rapid.SampledFrom(append(Permissions(), Meaning{Permission: "state:*"})).Draw(t, "word").Permission
	})
}

// TestAllowedProperties checks the invariants that hold for any grants.
func TestAllowedProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		grants, more := someGrants().Draw(t, "grants"), someGrants().Draw(t, "more")
		p, s, inner := genPermissions().Draw(t, "word"), genScopes().Draw(t, "scope"), genScopes().Draw(t, "inner")
		allowed := Allowed(grants, p, s)
		if allowed && !Allowed(append(slices.Clone(grants), more...), p, s) {
			t.Fatal("adding a grant removed a permission")
		}
		alone := slices.ContainsFunc(grants, func(g Grant) bool { return Allowed([]Grant{g}, p, s) })
		if allowed != alone {
			t.Fatal("combined grants allow more than each grant alone")
		}
		if allowed && !Member(grants, s.Organisation) {
			t.Fatal("a non-member has a permission")
		}
		i := slices.IndexFunc(Permissions(), func(m Meaning) bool { return m.Permission == p })
		if allowed && (i < 0 || s.Level() == Nowhere || s.Level() > Permissions()[i].Deepest) {
			t.Fatal("allowed an unknown permission, an invalid scope, or a permission at the wrong level")
		}
		if allowed && s.Contains(inner) && inner.Level() <= Permissions()[i].Deepest && !Allowed(grants, p, inner) {
			t.Fatal("a permission is not inherited by a child scope")
		}
	})
}

// TestGrantingNeverEscalates checks that a user cannot grant a permission that they lack.
func TestGrantingNeverEscalates(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		own, wanted := someGrants().Draw(t, "own"), someGrants().Draw(t, "wanted")
		given := slices.DeleteFunc(slices.Clone(wanted), func(g Grant) bool { return !MayGrant(own, g) })
		p, s := genPermissions().Draw(t, "word"), genScopes().Draw(t, "scope")
		if Allowed(given, p, s) && !Allowed(own, p, s) {
			t.Fatalf("%v was granted by a principal without %s", given, p)
		}
	})
}

func TestScopesContain(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b, c := genScopes().Draw(t, "a"), genScopes().Draw(t, "b"), genScopes().Draw(t, "c")
		if a.Contains(a) != (a.Level() != Nowhere) {
			t.Fatal("a valid scope, and no other, contains itself")
		}
		if a.Contains(b) && b.Contains(a) && a != b {
			t.Fatal("two scopes contain each other")
		}
		if a.Contains(b) && b.Contains(c) && !a.Contains(c) {
			t.Fatal("Contains is not transitive")
		}
	})
}
