//go:build integration

package postgres_test

import (
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestCallerWithoutRole checks that every call is audited, changes nothing and does not reveal that
// the object exists. Reflection ensures that no method is missing
// (docs/operations/database.md#authorization).
func TestCallerWithoutRole(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	stranger := registerUser(t, store, "stranger")
	calls := w.guardedCalls(t.Context(), stranger)
	for _, name := range []string{"former", w.stack.Name} {
		err := store.Update(t.Context(), func(u *postgres.Update) error {
			renamed := w.stack
			renamed.Name = name
			_, err := u.ChangeStack(t.Context(), w.owner, renamed)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	calls["StackByFormerName"] = func(u *postgres.Update) error {
		_, err := u.StackByFormerName(t.Context(), stranger, w.org.Organisation, "former")
		return err
	}
	calls["Takeovers"] = func(u *postgres.Update) error {
		_, err := u.Takeovers(t.Context(), stranger, w.org.Organisation)
		return err
	}
	calls["BackendResources"] = func(u *postgres.Update) error {
		_, err := u.BackendResources(t.Context(), stranger, w.stack.ID)
		return err
	}
	calls["AllowTakeover"] = func(u *postgres.Update) error { return u.AllowTakeover(t.Context(), stranger, w.stack.ID, "a/b") }
	calls["DenyTakeover"] = func(u *postgres.Update) error { return u.DenyTakeover(t.Context(), stranger, w.stack.ID, "a/b") }
	before := auditEntries(t, store, w.owner, w.org.Organisation)
	// These authenticate, touch only the caller's own data, or belong to no organisation.
	// See TestSiteAdministration and TestUsersEditOnlyThemselves.
	free := []string{"AuthenticateUpload", "Uploader", "Organisations", "Projects", "Stacks", "StacksAfter", "OwnGrants", "HeldRoles", "Administrators", "Register", "CreateOrganisation", "Tx",
		"SetSiteAdmin", "User", "ChangeUser", "ConfirmEmail", "PutLoginCode",
		"Users", "DisableUser", "EnableUser", "MaxTokenLifetime", "SetMaxTokenLifetime", "TokensCreatedBy", "CurrentRuns", "LaunchControls", "SetLaunchControls", "RestoreStatus",
		"Pauses", "CreatePause", "EndPause"}
	// These need a restore. See TestSurvivingState in package control.
	free = append(free, "SurvivingStates", "ReadSurvivor", "AdoptSurvivor", "DiscardSurvivor")
	// These need a repository, and have their own tests with strangers.
	free = slices.AppendSeq(free, maps.Keys(forgeCalls(t.Context(), stranger, forge.Repository{})))
	free = slices.AppendSeq(free, maps.Keys(rolloutCalls(t.Context(), stranger, &hosted.Rollout{})))
	kind := reflect.TypeFor[*postgres.Update]()
	for i := range kind.NumMethod() {
		name := kind.Method(i).Name
		if slices.Contains(free, name) {
			continue
		}
		do, ok := calls[name]
		if !ok {
			t.Errorf("%s has no test case for a non-member", name)
			continue
		}
		if err := store.Update(t.Context(), do); problem.Code(err) != api.NotFound {
			t.Errorf("%s: %v, want not found", name, err)
		}
	}
	log := auditEntries(t, store, w.owner, w.org.Organisation)[len(before):]
	if len(log) != len(calls) {
		t.Errorf("%d entries for %d calls", len(log), len(calls))
	}
	for _, e := range log {
		if e.Outcome != "forbidden" || e.Principal != stranger || e.Detail["permission"] == "" {
			t.Errorf("%+v, want a forbidden entry for the non-member", e)
		}
	}
	if err := identity.Verify(slices.Values(append(before, log...))); err != nil {
		t.Error(err)
	}
}

// TestOwnerMayManageIdentities also checks that each change is audited.
func TestOwnerMayManageIdentities(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	calls := w.identityCalls(t.Context(), w.owner)
	reads := []string{"Organisation", "Home", "HomeOf", "StackNames", "Project", "Teams", "Grants", "Tokens", "AuditAfter"}
	changes := []string{"ChangeOrganisation", "CreateProject", "ChangeProject", "DeleteProject", "CreateTeam", "AddMember", "RemoveMember",
		"Grant", "Revoke", "CreateToken", "RevokeToken", "DeleteTeam"}
	if len(reads)+len(changes) != len(calls) {
		t.Errorf("%d calls, and %d are tried", len(calls), len(reads)+len(changes))
	}
	for _, name := range append(reads, changes...) {
		before := len(auditEntries(t, store, w.owner, w.org.Organisation))
		if err := store.Update(t.Context(), calls[name]); err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		log := auditEntries(t, store, w.owner, w.org.Organisation)[before:]
		if slices.Contains(reads, name) != (len(log) == 0) || len(log) > 0 && log[0].Outcome != "done" {
			t.Errorf("%s: entries %+v", name, log)
		}
	}
}

// TestForbidden checks that a caller with an insufficient role is told which one is needed.
func TestForbidden(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	grantRole(t, store, w.owner, w.member.ID, identity.Reader, w.org)
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		_, _ = u.CreateProject(t.Context(), w.member, w.org.Organisation, "p") // ignores the error and continues
		_, err := u.CreateProject(t.Context(), w.owner, w.org.Organisation, "q")
		return err
	})
	if err != nil {
		t.Errorf("%v, want the second one done", err)
	}
	log := auditEntries(t, store, w.owner, w.org.Organisation)
	if n := len(log); log[n-2].Outcome != "forbidden" || log[n-1].Outcome != "done" {
		t.Errorf("the last entries are %+v", log[n-2:])
	}
	err = store.Update(t.Context(), func(u *postgres.Update) error { return u.DeleteTeam(t.Context(), w.member, w.team) })
	if problem.Code(err) != api.Forbidden || !strings.Contains(err.Error(), "team:admin") {
		t.Errorf("%v, want the permission that is missing", err)
	}
}

// TestMaintainerCannotEscalate checks that a project's maintainer can grant access, but not ownership
// or anything outside the project.
func TestMaintainerCannotEscalate(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	friend := registerUser(t, store, "friend")
	grantRole(t, store, w.owner, w.member.ID, identity.Maintainer, w.project)
	grantRole(t, store, w.member, friend.ID, identity.Maintainer, w.project)
	for _, g := range []identity.Grant{
		{Role: identity.Owner, Scope: w.project},
		{Role: identity.Reader, Scope: w.org},
		{Role: "emperor", Scope: w.project},
		{Role: identity.Reader, Scope: identity.Scope{Organisation: w.org.Organisation, Stack: w.project.Project}},
	} {
		err := store.Update(t.Context(), func(u *postgres.Update) error { return u.Grant(t.Context(), w.member, w.member.ID, g) })
		if err == nil {
			t.Errorf("%+v was given", g)
		}
	}
	// Nor can they revoke a higher role, directly or by replacing it with a lower one.
	grantRole(t, store, w.owner, friend.ID, identity.Owner, w.project)
	for name, do := range map[string]func(*postgres.Update) error{
		"taken away": func(u *postgres.Update) error {
			return u.Revoke(t.Context(), w.member, friend.ID, identity.Grant{Role: identity.Owner, Scope: w.project})
		},
		"replaced": func(u *postgres.Update) error {
			return u.Grant(t.Context(), w.member, friend.ID, identity.Grant{Role: identity.Reader, Scope: w.project})
		},
	} {
		if err := store.Update(t.Context(), do); problem.Code(err) != api.Forbidden {
			t.Errorf("an owner was %s by a maintainer: %v", name, err)
		}
	}
	log := auditEntries(t, store, w.owner, w.org.Organisation)
	if last := log[len(log)-1]; last.Action[:5] != "role:" || last.Outcome != "forbidden" {
		t.Errorf("the last entry is %+v", last)
	}
}

// TestLastOwnerStays covers every kind of removal, including two concurrent ones.
func TestLastOwnerStays(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	owners := teamNamed(t, store, w.owner, w.org.Organisation, "owners")
	leave := map[string]func(*postgres.Update) error{
		"leaves the team": func(u *postgres.Update) error { return u.RemoveMember(t.Context(), w.owner, owners.ID, w.owner.ID) },
		"is no member": func(u *postgres.Update) error {
			return u.RemoveMembership(t.Context(), w.owner, owners.Members[0].ID)
		},
		"is taken out": func(u *postgres.Update) error {
			return u.RemoveMemberships(t.Context(), w.owner, owners.ID, []string{owners.Members[0].ID})
		},
		"deletes the team": func(u *postgres.Update) error { return u.DeleteTeam(t.Context(), w.owner, owners.ID) },
		"takes its role":   func(u *postgres.Update) error { return u.RemoveAccess(t.Context(), w.owner, owners.Access.ID) },
		"puts in less": func(u *postgres.Update) error {
			less := owners.Access
			less.Role = identity.Reader
			_, err := u.PutAccess(t.Context(), w.owner, less)
			return err
		},
		"leaves it to who is invited": func(u *postgres.Update) error {
			if _, err := u.Invite(t.Context(), w.owner, w.org.Organisation, "x@example.com", []string{owners.ID}); err != nil {
				return err
			}
			return u.RemoveMember(t.Context(), w.owner, owners.ID, w.owner.ID)
		},
	}
	for name, do := range leave {
		if err := store.Update(t.Context(), do); problem.Code(err) != api.Conflict {
			t.Errorf("the last owner %s: %v, want a conflict", name, err)
		}
	}
	grantRole(t, store, w.owner, w.member.ID, identity.Owner, w.org)
	left := make(chan error)
	go func() {
		left <- store.Update(t.Context(), func(u *postgres.Update) error {
			return u.Revoke(t.Context(), w.member, w.member.ID, identity.Grant{Role: identity.Owner, Scope: w.org})
		})
	}()
	errs := []error{store.Update(t.Context(), leave["deletes the team"]), <-left}
	if n := queryCount(t, conn, "SELECT count(*) FROM grants WHERE role = 'owner'"); n != 1 {
		t.Errorf("%d owners are left after %v", n, errs)
	}
}

func TestNamesAreUniqueIgnoringCase(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	for name, want := range map[string]api.Code{"ONE": api.Conflict, "../etc": api.Invalid, "": api.Invalid, "two": ""} {
		err := store.Update(t.Context(), func(u *postgres.Update) error {
			_, err := u.CreateProject(t.Context(), w.owner, w.org.Organisation, name)
			return err
		})
		if err == nil && want != "" || err != nil && problem.Code(err) != want {
			t.Errorf("%q: %v, want %q", name, err, want)
		}
	}
}

// TestInvalidText checks that bad input never causes an internal error, and that forbidden calls are
// still audited.
func TestInvalidText(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	stranger := registerUser(t, store, "stranger")
	for _, text := range []string{"", "\x00", "a\x00b", "\xff\xfe", "'; DROP TABLE users; --", strings.Repeat("x", 1<<20), "../../etc", w.org.Organisation + "\x00"} {
		project, org, team := w.project.Project, w.org.Organisation, w.team
		for name, do := range map[string]func(*postgres.Update) error{
			"id": func(u *postgres.Update) error {
				return u.ChangeProject(t.Context(), w.owner, postgres.Project{ID: text, Name: "name", Settings: []byte("{}")})
			},
			"name": func(u *postgres.Update) error {
				return u.ChangeProject(t.Context(), w.owner, postgres.Project{ID: project, Name: text, Settings: []byte("{}")})
			},
			"lookup": func(u *postgres.Update) error { _, err := u.Organisation(t.Context(), w.owner, text); return err },
			"place": func(u *postgres.Update) error {
				_, err := u.CreateTeam(t.Context(), stranger, text, "name")
				return err
			},
			"holder": func(u *postgres.Update) error {
				return u.Grant(t.Context(), w.owner, text, identity.Grant{Role: identity.Reader, Scope: w.org})
			},
			"description": func(u *postgres.Update) error {
				_, _, err := u.CreateToken(t.Context(), stranger, postgres.TokenRequest{Owner: team, Description: text})
				return err
			},
			"described": func(u *postgres.Update) error {
				_, _, err := u.CreateToken(t.Context(), w.owner, postgres.TokenRequest{Owner: team, Description: text + "\x00"})
				return err
			},
			"user": func(u *postgres.Update) error {
				return u.Register(t.Context(), identity.Principal{Kind: identity.Person, ID: text, Name: text})
			},
			"principal": func(u *postgres.Update) error {
				_, err := u.CreateProject(t.Context(), identity.Principal{Kind: identity.Person, ID: "x", Name: text}, org, "name")
				return err
			},
		} {
			err := store.Update(t.Context(), do)
			if code := problem.Code(err); err == nil || code != api.Invalid && code != api.NotFound {
				t.Errorf("%s %.20q: %v (%s)", name, text, err, code)
			}
		}
	}
	if n := queryCount(t, conn, "SELECT count(*) FROM audit_entries WHERE action = 'team:create' AND principal_id = $1 AND outcome = 'forbidden'", stranger.ID); n != 8 {
		t.Errorf("%d of 8 calls by a non-member were logged", n)
	}
	if n := queryCount(t, conn, "SELECT max(length(audit_entries::text)) FROM audit_entries"); n > 5000 {
		t.Errorf("an entry has %d characters", n)
	}
	if err := identity.Verify(slices.Values(auditEntries(t, store, w.owner, w.org.Organisation))); err != nil {
		t.Error(err)
	}
}

// TestUpdatesScanNoTable checks that no update reads a whole table, however small. Postgres would lock
// every row for it, causing repeated conflicts with other organisations' updates
// (docs/operations/database.md#transactions).
func TestUpdatesScanNoTable(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	undone := errors.New("it is enough to have seen it")
	calls := w.guardedCalls(t.Context(), w.owner)
	for _, name := range []string{"Overview", "Deployments", "AppliedCommits", "Releases"} { // these run only in views, which take no predicate locks
		delete(calls, name)
	}
	for name, do := range calls {
		err := store.Update(t.Context(), func(u *postgres.Update) error {
			_ = do(u) // some fail without an earlier call
			rows, err := u.Tx().Query(t.Context(), `
				SELECT DISTINCT relname::text FROM pg_locks JOIN pg_class ON pg_class.oid = relation
				WHERE pid = pg_backend_pid() AND mode = 'SIReadLock' AND locktype = 'relation' AND relkind = 'r'
					-- The predicate locks of this connection's earlier transactions can outlive them.
					AND virtualtransaction = (SELECT virtualxid FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'virtualxid')`)
			if err != nil {
				return err
			}
			tables, err := pgx.CollectRows(rows, pgx.RowTo[string])
			if len(tables) > 0 {
				t.Errorf("%s reads all of %v", name, tables)
			}
			return errors.Join(err, undone)
		})
		if !errors.Is(err, undone) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
