package identity

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Grant is a set of permissions held at a scope and everything below it.
type Grant struct {
	Role  Role  `json:"role"`
	Scope Scope `json:"scope"`
	// Exact, unless empty, replaces the permissions of Role. Role then serves only as the grant's name.
	Exact Set `json:"-"`
}

// prerequisites are the permissions without which another is of no use.
var prerequisites = map[Permission][]Permission{VariableWrite: {VariableRead}, VariableSetWrite: {VariableSetRead}}

// ParseGrant reads a role and any further permissions, such as applier+variable:write.
func ParseGrant(text string, at Scope) (Grant, error) {
	name, more, hasMore := strings.Cut(strings.ReplaceAll(text, " +", "+"), "+")
	g := Grant{Role: Role(name), Scope: at}
	if !hasMore {
		return g, nil
	}

	g.Exact = g.Permissions()
	for name := range strings.SplitSeq(more, "+") {
		added := SetOf(Permission(name)).At(at.Level())
		if added == 0 {
			return g, problem.New(api.Invalid, "%.100q is not a permission in this scope", name).WithHint("see docs/operations/identity.md#roles-and-permissions")
		}
		g.Exact |= added | SetOf(prerequisites[Permission(name)]...)
	}
	return g, nil
}

// Permissions returns what g allows at its scope and below.
func (g Grant) Permissions() Set {
	if g.Exact != 0 {
		return g.Exact.At(g.Scope.Level())
	}
	return setWhere(g.Role.hasPermission).At(g.Scope.Level())
}

// Differences lists the permissions that g adds to its role and those that it lacks, such as
// "+variable:read -state:lock".
func (g Grant) Differences() string {
	own, named := g.Permissions(), Grant{Role: g.Role, Scope: g.Scope}.Permissions()
	return strings.TrimSpace(own.Without(named).Join(" +") + named.Without(own).Join(" -"))
}

// heldAt returns the permissions that grants give at s.
func heldAt(grants []Grant, s Scope) (held Set) {
	for _, g := range grants {
		if g.Scope.Contains(s) {
			held |= g.Permissions()
		}
	}
	return held.At(s.Level())
}

// Allowed reports whether these grants permit p at s. A role holds where it was granted and below,
// and never above or beside it. An unknown permission, role or scope is never allowed, nor is a
// permission that does not apply at that level (docs/operations/identity.md#scopes-and-grants).
func Allowed(grants []Grant, p Permission, s Scope) bool { return heldAt(grants, s).Has(p) }

// MayGrant reports whether the holder of own may grant or revoke g. The holder must administer the
// scope, and cannot grant more than they have there
// (docs/operations/identity.md#scopes-and-grants).
func MayGrant(own []Grant, g Grant) bool {
	held := heldAt(own, g.Scope)
	return (g.Role.Grantable() || g.Exact != 0) && held.Has(ToGrant(g.Scope.Level())) && g.Permissions().Without(held) == 0
}

// ToGrant returns the permission to change the grants at a level.
func ToGrant(at Level) Permission {
	switch at {
	case Stack:
		return StackAdmin
	case Project:
		return ProjectAdmin
	}
	return OrganisationGrant
}

// Sees reports whether these grants allow knowing that s exists. Other callers get a not-found
// error.
func Sees(grants []Grant, s Scope) bool {
	switch s.Level() {
	case Stack:
		return Allowed(grants, StackRead, s)
	case Project:
		return Allowed(grants, ProjectRead, s)
	}
	return Member(grants, s.Organisation)
}

// Member reports whether grants include any role in an organisation. A role on one stack reveals
// only the organisation's name.
func Member(grants []Grant, organisation string) bool {
	return slices.ContainsFunc(grants, func(g Grant) bool {
		return (g.Exact != 0 || g.Role.Grantable() || internalRoles[g.Role] != nil) && Scope{Organisation: organisation}.Contains(g.Scope)
	})
}
