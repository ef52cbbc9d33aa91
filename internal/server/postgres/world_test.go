//go:build integration

package postgres_test

import (
	"context"
	"maps"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A world is an organisation with one object of each kind.
type world struct {
	owner, member  identity.Principal
	org, project   identity.Scope
	stack          postgres.Stack
	team, token    string
	tag            string
	version        string // of the stack's state
	refused        string // a quarantined state
	deletedStackID string // id of a stack that was deleted with a state
	membership     string // an invitation
	given          string // the team's access to the stack
	run            string
	policy         policyParts
	parts
	resources map[postgres.ResourceKind]postgres.Resource // one of each kind
}

func newWorld(t *testing.T, store *postgres.Store) world {
	t.Helper()
	w := world{member: registerUser(t, store, "member")}
	w.owner, w.org = createOrganisation(t, store, "acme")
	w.project = createProject(t, store, w.owner, w.org.Organisation, "one")
	mustUpdate(t, store, func(u *postgres.Update) error {
		team, err := u.CreateTeam(t.Context(), w.owner, w.org.Organisation, "the team")
		if err != nil {
			return err
		}
		w.team = team.ID
		_, created, err := u.CreateToken(t.Context(), w.owner, postgres.TokenRequest{Owner: w.team, Description: "for CI"})
		if err != nil {
			return err
		}
		w.token = created.ID
		home, err := u.CreateProject(t.Context(), w.owner, w.org.Organisation, "of stacks")
		if err != nil {
			return err
		}
		if w.stack, err = u.CreateStack(t.Context(), w.owner, postgres.Stack{Project: home.ID, Name: "network"}); err != nil {
			return err
		}
		if err := u.AddTags(t.Context(), w.owner, w.stack.ID, []postgres.Tag{{Key: "app"}}); err != nil {
			return err
		}
		if w.stack, err = u.Stack(t.Context(), w.owner, w.stack.ID); err != nil {
			return err
		}
		w.tag = w.stack.Tags[0].ID
		invited, err := u.Invite(t.Context(), w.owner, w.org.Organisation, "invited@example.com", nil)
		if err != nil {
			return err
		}
		w.membership = invited.ID
		given, err := u.AddAccess(t.Context(), w.owner, w.teamAccess(identity.Planner))
		if err != nil {
			return err
		}
		w.given = given.ID
		if err := w.addStates(t.Context(), u); err != nil {
			return err
		}
		return w.createResources(t.Context(), u)
	})
	w.parts = newParts(t, store, w)
	w.run = newRun(t, store, w)
	w.policy = newPolicyParts(t, store, w)
	return w
}

// guardedCalls returns every guarded method of View and Update, with arguments that succeed for an
// owner.
func (w world) guardedCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	all := map[string]func(*postgres.Update) error{}
	maps.Copy(all, w.identityCalls(ctx, who))
	maps.Copy(all, w.stackCalls(ctx, who))
	maps.Copy(all, w.tagCalls(ctx, who))
	maps.Copy(all, w.variableCalls(ctx, who))
	maps.Copy(all, w.agentCalls(ctx, who))
	maps.Copy(all, w.configurationCalls(ctx, who))
	maps.Copy(all, w.stateCalls(ctx, who))
	maps.Copy(all, w.auditPageCalls(ctx, who))
	maps.Copy(all, w.adoptCalls(ctx, who))
	maps.Copy(all, w.accessCalls(ctx, who))
	all["DeleteOrganisation"] = func(u *postgres.Update) error { return u.DeleteOrganisation(ctx, who, w.org.Organisation) }
	all["MigrationCopies"] = func(u *postgres.Update) error {
		_, err := u.MigrationCopies(ctx, who, w.org.Organisation, "", 1)
		return err
	}
	all["SaveMigrationCopies"] = func(u *postgres.Update) error { return u.SaveMigrationCopies(ctx, who, w.org.Organisation, nil) }
	all["DeleteState"] = func(u *postgres.Update) error { return u.DeleteState(ctx, who, w.version) }
	maps.Copy(all, w.resourceCalls(ctx, who))
	maps.Copy(all, w.runCalls(ctx, who))
	maps.Copy(all, w.policyCalls(ctx, who, w.policy))
	maps.Copy(all, w.overviewCalls(ctx, who))
	maps.Copy(all, w.credentialCalls(ctx, who))
	maps.Copy(all, w.explorerCalls(ctx, who))
	return all
}

func (w world) stackCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	return map[string]func(*postgres.Update) error{
		"Stack": func(u *postgres.Update) error { _, err := u.Stack(ctx, who, w.stack.ID); return err },
		"StackByName": func(u *postgres.Update) error {
			_, err := u.StackByName(ctx, who, w.org.Organisation, "Network")
			return err
		},
		"FindStack": func(u *postgres.Update) error {
			_, err := u.FindStack(ctx, who, w.org.Organisation, "Network")
			return err
		},
		"ChangeStack": func(u *postgres.Update) error { _, err := u.ChangeStack(ctx, who, w.stack); return err },
		"DeleteStack": func(u *postgres.Update) error { return u.DeleteStack(ctx, who, w.stack.ID, false) },
		"CreateStack": func(u *postgres.Update) error {
			_, err := u.CreateStack(ctx, who, postgres.Stack{Project: w.project.Project, Name: "second"})
			return err
		},
	}
}

func (w world) identityCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	org := w.org.Organisation
	reader := identity.Grant{Role: identity.Reader, Scope: w.org}
	return map[string]func(*postgres.Update) error{
		"Organisation": func(u *postgres.Update) error { _, err := u.Organisation(ctx, who, "acme"); return err },
		"Home":         func(u *postgres.Update) error { _, err := u.Home(ctx, who, "acme"); return err },
		"StackNames": func(u *postgres.Update) error {
			_, err := u.StackNames(ctx, who, org, []string{w.stack.ID})
			return err
		},
		"HomeOf": func(u *postgres.Update) error { _, err := u.HomeOf(ctx, who, org); return err },
		"ChangeOrganisation": func(u *postgres.Update) error {
			return u.ChangeOrganisation(ctx, who, postgres.Organisation{ID: org, Name: "acme", Settings: []byte("{}"), UserTokens: true})
		},
		"Project":       func(u *postgres.Update) error { _, err := u.Project(ctx, who, w.project.Project); return err },
		"Teams":         func(u *postgres.Update) error { _, err := u.Teams(ctx, who, org); return err },
		"Grants":        func(u *postgres.Update) error { _, err := u.Grants(ctx, who, w.org); return err },
		"Tokens":        func(u *postgres.Update) error { _, err := u.Tokens(ctx, who, w.team); return err },
		"AuditAfter":    func(u *postgres.Update) error { _, err := u.AuditAfter(ctx, who, org, 0, 1); return err },
		"CreateProject": func(u *postgres.Update) error { _, err := u.CreateProject(ctx, who, org, "two"); return err },
		"ChangeProject": func(u *postgres.Update) error {
			return u.ChangeProject(ctx, who, postgres.Project{ID: w.project.Project, Name: "three", Settings: []byte("{}")})
		},
		"DeleteProject": func(u *postgres.Update) error { return u.DeleteProject(ctx, who, w.project.Project) },
		"CreateTeam":    func(u *postgres.Update) error { _, err := u.CreateTeam(ctx, who, org, "second"); return err },
		"DeleteTeam":    func(u *postgres.Update) error { return u.DeleteTeam(ctx, who, w.team) },
		"AddMember":     func(u *postgres.Update) error { return u.AddMember(ctx, who, w.team, who.ID) },
		"RemoveMember":  func(u *postgres.Update) error { return u.RemoveMember(ctx, who, w.team, w.member.ID) },
		"Grant":         func(u *postgres.Update) error { return u.Grant(ctx, who, w.team, reader) },
		"Revoke":        func(u *postgres.Update) error { return u.Revoke(ctx, who, w.team, reader) },
		"CreateToken": func(u *postgres.Update) error {
			_, _, err := u.CreateToken(ctx, who, postgres.TokenRequest{Owner: w.team})
			return err
		},
		"RevokeToken": func(u *postgres.Update) error { return u.RevokeToken(ctx, who, w.token) },
	}
}

func grantRole(t *testing.T, store *postgres.Store, who identity.Principal, holder string, role identity.Role, at identity.Scope) {
	t.Helper()
	mustUpdate(t, store, func(u *postgres.Update) error {
		return u.Grant(t.Context(), who, holder, identity.Grant{Role: role, Scope: at})
	})
}
