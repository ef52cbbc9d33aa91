package tfc

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The protocol's team access levels for a workspace or project. Each implies its flags, except the
// last, which lists them
// (docs/operations/identity.md#terraform-cloud-team-access).
const (
	readLevel     = "read"
	planLevel     = "plan"
	writeLevel    = "write"
	maintainLevel = "maintain"
	adminLevel    = "admin"
	customLevel   = "custom"
)

// A level pairs a role with its name in the protocol.
type level struct {
	name string
	role identity.Role
}

// levelOf returns the name of a team's access level. A role granted another way is shown as the
// first level that maps to it.
func levelOf(levels []level, a postgres.Access) string {
	if a.Level != "" {
		return a.Level
	}
	i := slices.IndexFunc(levels, func(l level) bool { return l.role == a.Role })
	switch {
	case hasAdditions(a):
		return customLevel
	case i >= 0:
		return levels[i].name
	case a.Role == identity.Reader:
		return readLevel
	case a.Role == identity.Owner:
		return adminLevel
	}
	return customLevel
}

// hasAdditions reports whether a is a role plus extra permissions, a combination that matches no Terraform Cloud access
// level.
func hasAdditions(a postgres.Access) bool { return a.Level == "" && a.Exact != 0 }

// nativeGrant returns the access a in the syntax of "assize grant give", or "" if its Terraform Cloud flags describe it
// exactly.
func nativeGrant(a postgres.Access) string {
	if a.Exact != 0 && !hasAdditions(a) {
		return ""
	}
	return string(a.Role) + strings.ReplaceAll(a.Differences(), " ", "")
}

// heldWord returns the highest value of an enumerated access flag whose permission is held. words lists the values in
// ascending order; the first needs no permission.
func heldWord(held identity.Set, words []string, permissions ...identity.Permission) string {
	word := words[0]
	for i, p := range permissions {
		if held.Has(p) {
			word = words[i+1]
		}
	}
	return word
}

// grantAt returns the access that a level and flags give a team at a scope. allowed lists the exact permissions; the
// access's role is only a name for them.
func grantAt(levels []level, name string, flags any, allowed []identity.Permission, team string, at identity.Scope) (postgres.Access, error) {
	a := postgres.Access{Level: name, Holding: postgres.Holding{Holder: team, Grant: identity.Grant{Scope: at, Exact: identity.SetOf(allowed...)}}}
	if name == customLevel {
		var err error
		a.Role = identity.Within(allowed, at.Level())
		a.Flags, err = json.Marshal(flags)
		return a, err
	}
	i := slices.IndexFunc(levels, func(l level) bool { return l.name == name })
	if i < 0 {
		return a, problem.New(api.Invalid, "invalid access level").WithHint("valid levels are %s and %s", levelNames(levels), customLevel)
	}
	a.Role = levels[i].role
	return a, nil
}

func levelNames(levels []level) string {
	var all []string
	for _, l := range levels {
		all = append(all, l.name)
	}
	return strings.Join(all, ", ")
}

// refuseFlags rejects flags given with a predefined level. Clients match on the message.
func (c change) refuseFlags(level string, flags []string) error {
	if level == customLevel || len(c.attributes) == 0 {
		return nil
	}
	var sent map[string]json.RawMessage
	if err := json.Unmarshal(c.attributes, &sent); err != nil {
		return notJSONAPI(err)
	}
	for _, name := range slices.Sorted(maps.Keys(sent)) {
		if slices.Contains(flags, name) && !isUnset(sent[name]) {
			words := strings.ReplaceAll(name, "-", " ")
			return verbatimError{title: "invalid attribute", problem: problem.New(api.Invalid,
				"%s is read-only when access level is '%s'; use the 'custom' access level to set this attribute.",
				strings.ToUpper(words[:1])+words[1:], level)}
		}
	}
	return nil
}

// isUnset reports whether a value is null or an object without values, which the tfe
// provider sends with every level.
func isUnset(value json.RawMessage) bool {
	var members map[string]any
	if json.Unmarshal(value, &members) != nil {
		return false
	}
	maps.DeleteFunc(members, func(_ string, member any) bool { return member == nil })
	return len(members) == 0
}

// workFlags are the flags of custom workspace access, at any scope.
type workFlags struct {
	Runs            string `json:"runs"`
	Variables       string `json:"variables"`
	StateVersions   string `json:"state-versions"`
	SentinelMocks   string `json:"sentinel-mocks"`
	RunTasks        bool   `json:"run-tasks"`
	PolicyOverrides bool   `json:"policy-overrides"`
}

// noWork returns the flags that only let a team see that a workspace exists.
func noWork() workFlags {
	return workFlags{Runs: "read", Variables: "none", StateVersions: "none", SentinelMocks: "none"}
}

// workOf returns the workspace permission flags that a predefined access level implies.
func workOf(level string) workFlags {
	switch level {
	case readLevel:
		return workFlags{Runs: "read", Variables: "read", StateVersions: "read", SentinelMocks: "none"}
	case planLevel:
		return workFlags{Runs: "plan", Variables: "read", StateVersions: "read", SentinelMocks: "none"}
	case writeLevel:
		return workFlags{Runs: "apply", Variables: "write", StateVersions: "write", SentinelMocks: "read"}
	case maintainLevel, adminLevel:
		return workFlags{Runs: "apply", Variables: "write", StateVersions: "write", SentinelMocks: "read", RunTasks: true}
	}
	return noWork()
}

// showHeld sets the flags from the permissions that a grant actually gives, for grants that were not made with these
// flags.
func (f *workFlags) showHeld(a postgres.Access) {
	held := a.Permissions()
	f.PolicyOverrides = f.PolicyOverrides || held.Has(identity.PolicyOverrideSoft)
	// A reader grant that predates the state-reader role must not gain access to the state when a client updates
	// another attribute.
	if a.Role == identity.Reader && !held.Has(identity.StateRead) {
		f.StateVersions = "read-outputs"
	}

	if a.Level == "" {
		f.Variables = heldWord(held, variablesWords, identity.VariableRead, identity.VariableWrite)
	}
	if hasAdditions(a) {
		f.Runs = heldWord(held, runsWords, identity.RunPlan, identity.RunApply)
		f.StateVersions = heldWord(held, stateWords, identity.StateOutputs, identity.StateRead, identity.StateWrite)
	}
}

// The values of enumerated flags, from least to most access.
var (
	runsWords      = []string{"read", "plan", "apply"}
	variablesWords = []string{"none", "read", "write"}
	stateWords     = []string{"none", "read-outputs", "read", "write"}
	mocksWords     = []string{"none", "read"}
)

func (f workFlags) validate() error {
	return firstError(oneOf("runs", f.Runs, runsWords), oneOf("variables", f.Variables, variablesWords),
		oneOf("state-versions", f.StateVersions, stateWords), oneOf("sentinel-mocks", f.SentinelMocks, mocksWords))
}

// oneOf returns an error unless value is in words.
func oneOf(name, value string, words []string) error {
	if slices.Contains(words, value) {
		return nil
	}
	return problem.New(api.Invalid, "invalid value for %s", name).WithHint("use one of: %s", strings.Join(words, ", "))
}

// firstError returns the first non-nil error.
func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// permissions returns the permissions of the flags (docs/reference/protocol.md#permissions).
func (f workFlags) permissions(locking bool) []identity.Permission {
	return slices.Concat(
		permitIf(true, identity.StackRead, identity.RunRead, identity.PolicyRead),
		permitIf(isAtLeast(runsWords, f.Runs, "plan"), identity.RunPlan, identity.ConfigurationRead, identity.ConfigurationWrite),
		permitIf(isAtLeast(runsWords, f.Runs, "apply"), identity.RunApply),
		permitIf(isAtLeast(variablesWords, f.Variables, "read"), identity.VariableRead),
		permitIf(isAtLeast(variablesWords, f.Variables, "write"), identity.VariableWrite),
		permitIf(isAtLeast(stateWords, f.StateVersions, "read-outputs"), identity.StateOutputs),
		permitIf(isAtLeast(stateWords, f.StateVersions, "read"), identity.StateRead),
		permitIf(isAtLeast(stateWords, f.StateVersions, "write"), identity.StateWrite, identity.StateEdit),
		permitIf(locking, identity.StateLock),
		permitIf(f.PolicyOverrides, identity.PolicyOverrideSoft),
	)
}

// adminPermissions returns the workspace permissions that the maintain and admin levels give and that no flag
// represents.
func adminPermissions(level string) []identity.Permission {
	return permitIf(level == maintainLevel || level == adminLevel, identity.StackAdmin, identity.StackDelete, identity.StateRecover, identity.StateForceUnlock)
}

func permitIf(condition bool, permissions ...identity.Permission) []identity.Permission {
	if !condition {
		return nil
	}
	return permissions
}

// Withheld returns the permissions that a team access's level and flags claim to give, but that its grant does not
// give.
func Withheld(a postgres.Access) (identity.Set, error) {
	var reported []identity.Permission
	var err error
	switch a.Scope.Level() {
	case identity.Stack:
		reported, err = stackAccess().permissionsOf(a.Level, a.Flags)
	case identity.Project:
		reported, err = projectAccess().permissionsOf(a.Level, a.Flags)
	default:
		var flags teamFlags
		flags, err = teamFlagsOf(a)
		reported = flags.permissions()
	}
	return identity.SetOf(reported...).Without(a.Permissions()), err
}

// isAtLeast reports whether a flag's value is least, or comes after least in the ordered list of values.
func isAtLeast(words []string, value, least string) bool {
	return slices.Index(words, value) >= slices.Index(words, least)
}

// A teamRef points to a team.
type teamRef struct {
	ID string `jsonapi:"primary,teams"`
}

// requireRelation rejects a document that lacks a required relation.
func requireRelation[T any](relation *T, name string) error {
	if relation == nil {
		return problem.New(api.Invalid, "missing relationship %s", name).WithHint("add it to relationships: %s", fmt.Sprintf(`"%s": {"data": {"type": ..., "id": ...}}`, name))
	}
	return nil
}
