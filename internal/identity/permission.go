package identity

import "slices"

// A Permission names an action that a principal may be allowed.
type Permission string

// The permissions. [Permissions] describes each.
const (
	OrganisationRead   Permission = "organisation:read"
	OrganisationAdmin  Permission = "organisation:admin"
	ProjectRead        Permission = "project:read"
	ProjectAdmin       Permission = "project:admin"
	StackRead          Permission = "stack:read"
	StackAdmin         Permission = "stack:admin"
	StateOutputs       Permission = "state:outputs"
	StateRead          Permission = "state:read"
	StateLock          Permission = "state:lock"
	StateWrite         Permission = "state:write"
	StateRecover       Permission = "state:recover"
	StateForceUnlock   Permission = "state:force_unlock"
	ConfigurationRead  Permission = "configuration:read"
	ConfigurationWrite Permission = "configuration:write"
	RunRead            Permission = "run:read"
	RunPlan            Permission = "run:plan"
	RunApply           Permission = "run:apply"
	ModuleRead         Permission = "module:read"
	VariableRead       Permission = "variable:read"
	VariableWrite      Permission = "variable:write"
	PolicyRead         Permission = "policy:read"
	PolicyAdmin        Permission = "policy:admin"
	PolicyOverrideSoft Permission = "policy:override_soft"
	TeamAdmin          Permission = "team:admin"
	TokenAdmin         Permission = "token:admin"
	AuditRead          Permission = "audit:read"
	StateEdit          Permission = "state:edit"
	StackCreate        Permission = "stack:create"
	StackCreateDefault Permission = "stack:create_default"
	StackMove          Permission = "stack:move"
	StackDelete        Permission = "stack:delete"
	ProjectReadGrants  Permission = "project:read_grants"
	ProjectUpdate      Permission = "project:update"
	ProjectDelete      Permission = "project:delete"
	VariableSetRead    Permission = "variable_set:read"
	VariableSetWrite   Permission = "variable_set:write"
	SSHKeyRead         Permission = "ssh_key:read"
	SSHKeyAdmin        Permission = "ssh_key:admin"
	ForgeAdmin         Permission = "forge:admin"
	ModuleAdmin        Permission = "module:admin"
	AgentPoolAdmin     Permission = "agent_pool:admin"
	MemberAdmin        Permission = "member:admin"
	TeamSecret         Permission = "team:secret"
	OrganisationGrant  Permission = "organisation:grant"
)

// SiteAdmin is the site administrators' permission. It belongs to no organisation, so it has no
// scope and no role includes it (docs/operations/identity.md#site-administrators).
const SiteAdmin Permission = "site:admin"

// A Role is a named set of permissions.
type Role string

// The roles. Each includes the previous role's permissions.
const (
	Reader      Role = "reader"
	StateReader Role = "state-reader"
	Planner     Role = "planner"
	Applier     Role = "applier"
	Maintainer  Role = "maintainer"
	Owner       Role = "owner"
)

// Custom names a grant whose permissions include no whole role.
const Custom Role = "custom"

var roles = []Role{Reader, StateReader, Planner, Applier, Maintainer, Owner}

// Internal roles are outside the ladder. The server derives them; they cannot be granted.
const (
	RunPlanRole     Role = "run-plan"     // a run's token on its own stack, while planning
	RunApplyRole    Role = "run-apply"    // a run's token on its own stack, while applying
	RunConsumerRole Role = "run-consumer" // a run's token on stacks that share their state with the run's stack
	RunModulesRole  Role = "run-modules"  // a run's token on the run's organisation
	MemberRole      Role = "member"       // every member and team token, on their own organisation
)

var internalRoles = map[Role][]Permission{
	RunPlanRole:     {StackRead, StateOutputs, StateRead},
	RunApplyRole:    {StackRead, StateOutputs, StateRead, StateWrite},
	RunConsumerRole: {StackRead, StateOutputs, StateRead},
	RunModulesRole:  {ModuleRead},
	MemberRole:      {ModuleRead},
}

// Grantable reports whether r can be granted to a user, team or token.
func (r Role) Grantable() bool { return slices.Contains(roles, r) }

// Roles lists the grantable roles, the least first.
func Roles() []Role { return slices.Clone(roles) }

// A Meaning is one row of the permission table.
type Meaning struct {
	Permission Permission
	Deepest    Level  // the deepest scope it applies to: a stack has no teams
	Least      Role   // the lowest role that has this permission
	Lets       string // description of the permitted actions
}

// New permissions go last: the API lists them in this order.
var permissions = slices.Concat(basicPermissions, finerPermissions)

var basicPermissions = []Meaning{
	{OrganisationRead, Organisation, Reader, "view the organisation, teams and members"},
	{OrganisationAdmin, Organisation, Owner, "manage the organisation, its repositories and cloud credentials"},
	{ProjectRead, Project, Reader, "view a project"},
	{ProjectAdmin, Project, Maintainer, "manage a project's grants; on the organisation, create projects"},
	{StackRead, Stack, Reader, "view a stack, its lock and state metadata"},
	{StackAdmin, Stack, Maintainer, "manage a stack's settings and grants"},
	{StateOutputs, Stack, Reader, "read non-sensitive outputs"},
	{StateRead, Stack, StateReader, "download state, including secrets"},
	{StateLock, Stack, Planner, "acquire and release your own lock"},
	{StateWrite, Stack, Applier, "write state while holding the lock"},
	{StateRecover, Stack, Maintainer, "roll back, import or overwrite state; read quarantine"},
	{StateForceUnlock, Stack, Maintainer, "break another user's lock"},
	{ConfigurationRead, Stack, Planner, "download configurations"},
	{ConfigurationWrite, Stack, Planner, "upload configurations"},
	{VariableRead, Stack, Planner, "read variables, except sensitive values"},
	{VariableWrite, Stack, Maintainer, "set and delete variables"},
	{PolicyRead, Stack, Reader, "read policies and their results"},
	{PolicyAdmin, Stack, Owner, "manage policies"},
	{PolicyOverrideSoft, Stack, Maintainer, "override a soft failure, once"},
	{TeamAdmin, Organisation, Owner, "manage teams and their tokens"},
	{TokenAdmin, Organisation, Owner, "manage organisation tokens"},
	{AuditRead, Organisation, Owner, "read and export the audit log"},
	{RunRead, Stack, Reader, "view runs and their logs"},
	{RunPlan, Stack, Planner, "start and comment on runs; cancel or discard your own"},
	{RunApply, Stack, Applier, "approve, discard and cancel runs"},
	{ModuleRead, Organisation, Reader, "download private registry modules"},
}

// finerPermissions are the narrower permissions that custom access can grant one by one. [Within] ignores them when it
// chooses the name of a role.
var finerPermissions = []Meaning{
	{StateEdit, Stack, Maintainer, "write state outside a run on a stack that runs remotely"},
	{StackCreate, Project, Maintainer, "create stacks"},
	{StackCreateDefault, Organisation, Maintainer, "create stacks in the default project"},
	{StackMove, Stack, Maintainer, "move a stack out of or into a project"},
	{StackDelete, Stack, Maintainer, "delete a stack"},
	{ProjectReadGrants, Project, Reader, "view a project's grants"},
	{ProjectUpdate, Project, Maintainer, "rename and tag a project"},
	{ProjectDelete, Project, Maintainer, "delete a project"},
	{VariableSetRead, Project, Planner, "read variable sets, except sensitive values"},
	{VariableSetWrite, Project, Maintainer, "manage variable sets"},
	{SSHKeyRead, Organisation, Planner, "list SSH keys"},
	{SSHKeyAdmin, Organisation, Maintainer, "manage SSH keys"},
	{ForgeAdmin, Organisation, Owner, "manage forges and OAuth clients"},
	{ModuleAdmin, Organisation, Owner, "publish and delete modules"},
	{AgentPoolAdmin, Organisation, Owner, "manage agent pools and their tokens"},
	{MemberAdmin, Organisation, Owner, "invite and remove members, and change teams' members"},
	{TeamSecret, Organisation, Owner, "also change secret teams"},
	{OrganisationGrant, Organisation, Owner, "manage grants on the organisation"},
}

// Permissions returns the table of all permissions, which docs/operations/identity.md repeats. A
// permission that is not in it is never allowed.
func Permissions() []Meaning { return slices.Clone(permissions) }

// LeastRole returns the lowest grantable role that has p, or "" if p is unknown.
func (p Permission) LeastRole() Role {
	if i := slices.IndexFunc(permissions, func(m Meaning) bool { return m.Permission == p }); i >= 0 {
		return permissions[i].Least
	}
	return ""
}

func (r Role) hasPermission(m Meaning) bool {
	return r.atLeast(m.Least) || slices.Contains(internalRoles[r], m.Permission)
}

// atLeast reports whether r is least or a higher role. Both must be known roles.
func (r Role) atLeast(least Role) bool {
	i := slices.Index(roles, least)
	return i >= 0 && slices.Index(roles, r) >= i
}

// Within returns the highest role whose basic permissions at this level are all in set, or "" if there is none. That
// role serves as the name of a custom set of permissions.
func Within(set []Permission, at Level) Role {
	if at == Nowhere {
		return ""
	}
	var greatest Role
	for _, r := range roles {
		for _, m := range basicPermissions {
			if m.Deepest >= at && r.hasPermission(m) && !slices.Contains(set, m.Permission) {
				return greatest
			}
		}
		greatest = r
	}
	return greatest
}
