package postgres

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A ResourceKind is a resource's resource type, and the prefix of its ID.
type ResourceKind string

// The kinds of resources.
const (
	Policy             ResourceKind = "pol_"  // its parent is an organisation
	PolicySet          ResourceKind = "pset_" // its parent is an organisation
	PolicySetParameter ResourceKind = "par_"  // its parent is a policy set
	PolicySetVersion   ResourceKind = "psv_"  // its parent is a policy set
	OAuthClient        ResourceKind = "oac_"  // its parent is an organisation
	Notification       ResourceKind = "ntf_"  // its parent is a stack, a project or a team
	Module             ResourceKind = "mod_"  // its parent is an organisation
	ModuleVersion      ResourceKind = "mver_" // its parent is a module
)

// A resourceKindInfo describes one resource kind.
type resourceKindInfo struct {
	noun         string // as used in action names
	read, change identity.Permission
	into         []string            // ID prefixes of the allowed parents
	links        map[string][]string // allowed target ID prefixes, by relation
	naming       *identity.Naming    // nil if any name, or none, is valid
}

// info describes the kind. An unknown kind permits nothing.
func (k ResourceKind) info() resourceKindInfo {
	organisation := []string{identity.OrganisationID}
	named := func(n identity.Naming) *identity.Naming { return &n }
	switch k {
	case Policy:
		return resourceKindInfo{noun: "policy", read: identity.PolicyRead, change: identity.PolicyAdmin, into: organisation,
			naming: named(identity.PolicyName())}
	case PolicySet:
		return resourceKindInfo{noun: "policy_set", read: identity.PolicyRead, change: identity.PolicyAdmin, into: organisation,
			naming: named(identity.PolicySetName()),
			links: map[string][]string{"policies": {string(Policy)}, "stacks": {identity.StackID}, "stack_exclusions": {identity.StackID},
				"projects": {identity.ProjectID}, "project_exclusions": {identity.ProjectID}}}
	case PolicySetParameter:
		return resourceKindInfo{noun: "policy_set_parameter", read: identity.PolicyRead, change: identity.PolicyAdmin, into: []string{string(PolicySet)}}
	case PolicySetVersion:
		return resourceKindInfo{noun: "policy_set_version", read: identity.PolicyRead, change: identity.PolicyAdmin, into: []string{string(PolicySet)}}
	case OAuthClient:
		return resourceKindInfo{noun: "oauth_client", read: identity.OrganisationRead, change: identity.ForgeAdmin, into: organisation,
			links: map[string][]string{"projects": {identity.ProjectID}}}
	case Notification:
		// A notification's URL can be a secret, so reading a notification needs the permission to change it.
		return resourceKindInfo{noun: "notification", read: identity.StackAdmin, change: identity.StackAdmin,
			into: []string{identity.StackID, identity.ProjectID, identity.TeamID}, links: map[string][]string{"users": {identity.UserID, identity.MembershipID}}}
	case Module:
		return resourceKindInfo{noun: "module", read: identity.ModuleRead, change: identity.ModuleAdmin, into: organisation}
	case ModuleVersion:
		return resourceKindInfo{noun: "module_version", read: identity.ModuleRead, change: identity.ModuleAdmin, into: []string{string(Module)}}
	}
	return resourceKindInfo{noun: "deposit"}
}

// kindOf returns the kind that an ID's prefix indicates, if any.
func kindOf(id string) ResourceKind {
	prefix, _, _ := strings.Cut(id, "_")
	return ResourceKind(prefix + "_")
}

func (k ResourceKind) noun() string                          { return k.info().noun }
func (k ResourceKind) readPermission() identity.Permission   { return k.info().read }
func (k ResourceKind) changePermission() identity.Permission { return k.info().change }

// goesInto reports whether a resource of this kind may have the given parent.
func (k ResourceKind) goesInto(parent string) bool {
	return slices.ContainsFunc(k.info().into, func(prefix string) bool { return identity.IsID(prefix, parent) })
}

// checkName rejects a name that is invalid for this kind.
func (k ResourceKind) checkName(name string) error {
	if naming := k.info().naming; naming != nil {
		return naming.Check(name)
	}
	if len(name) > 255 || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return problem.New(api.Invalid, "invalid name: too long or not printable text").WithHint("use a single line of at most 255 bytes")
	}
	return nil
}
