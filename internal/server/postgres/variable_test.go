//go:build integration

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// parts holds one of each kind of run input for the world's stack.
type parts struct {
	variable, set, sshKey, source, trigger, pool, agentToken, configuration, secret string
}

// fakeCiphertext returns bytes that a column of secrets accepts. They cannot be decrypted.
func fakeCiphertext(text string) []byte { return []byte("SEALED\x00" + text) }

func newVariable(key string) postgres.Variable {
	return postgres.Variable{ID: postgres.NewVariableID(), Category: "terraform", Key: key, Value: fakeCiphertext("a")}
}

func newParts(t *testing.T, store *postgres.Store, w world) (p parts) {
	t.Helper()
	ctx, org := t.Context(), w.org.Organisation
	mustUpdate(t, store, func(u *postgres.Update) error {
		x, err1 := u.CreateVariable(ctx, w.owner, w.stack.ID, newVariable("region"))
		s, err2 := u.CreateVariableSet(ctx, w.owner, postgres.VariableSet{Organisation: org, Name: "a set"})
		k, err3 := u.CreateSSHKey(ctx, w.owner, postgres.SSHKey{ID: postgres.NewSSHKeyID(), Organisation: org, Name: "a key", Value: fakeCiphertext("k")})
		source, err4 := u.CreateStack(ctx, w.owner, postgres.Stack{Project: w.stack.Project, Name: "source"})
		r, err5 := u.CreateRunTrigger(ctx, w.owner, w.stack.ID, source.ID)
		pool, err6 := u.CreateAgentPool(ctx, w.owner, postgres.AgentPool{Organisation: org, Name: "a pool", ForAll: true})
		_, a, err7 := u.CreateAgentToken(ctx, w.owner, pool.ID, "of an agent", time.Time{})
		c, secret, err8 := u.CreateConfiguration(ctx, w.owner, w.stack.ID, postgres.Configuration{Source: "tfe-api"})
		p = parts{variable: x.ID, set: s.ID, sshKey: k.ID, source: source.ID, trigger: r.ID, pool: pool.ID, agentToken: a.ID, configuration: c.ID, secret: secret}
		return errors.Join(err1, err2, err3, err4, err5, err6, err7, err8)
	})
	mustUpdate(t, store, func(u *postgres.Update) error { // a newer one, so that the first can be archived
		c, _, err := u.CreateConfiguration(ctx, w.owner, w.stack.ID, postgres.Configuration{Source: "tfe-api"})
		if err != nil {
			return err
		}
		_, err = u.KeepConfiguration(ctx, w.owner, c.ID, anArchive)
		return err
	})
	return p
}

func (w world) variableCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	org, stacks := w.org.Organisation, []string{w.stack.ID}
	return map[string]func(*postgres.Update) error{
		"Variables":          func(u *postgres.Update) error { _, err := u.Variables(ctx, who, w.stack.ID); return err },
		"VariableIDs":        func(u *postgres.Update) error { _, err := u.VariableIDs(ctx, who, w.stack.ID); return err },
		"EffectiveVariables": func(u *postgres.Update) error { _, err := u.EffectiveVariables(ctx, who, w.stack.ID); return err },
		"Variable":           func(u *postgres.Update) error { _, err := u.Variable(ctx, who, w.stack.ID, w.variable); return err },
		"CreateVariable": func(u *postgres.Update) error {
			_, err := u.CreateVariable(ctx, who, w.set, newVariable("zone"))
			return err
		},
		"ChangeVariable": func(u *postgres.Update) error {
			_, err := u.ChangeVariable(ctx, who, w.stack.ID, w.variable, postgres.VariableChange{})
			return err
		},
		"HasApplyOnlySecret": func(u *postgres.Update) error {
			_, err := u.HasApplyOnlySecret(ctx, who, postgres.Variable{Organisation: org, Project: w.project.Project})
			return err
		},
		"OwnedVariables": func(u *postgres.Update) error {
			_, err := u.OwnedVariables(ctx, who, postgres.VariableOwner{Project: w.project.Project})
			return err
		},
		"SecretReaders": func(u *postgres.Update) error { _, err := u.SecretReaders(ctx, who, w.stack.ID); return err },
		"SaveVariables": func(u *postgres.Update) error {
			return u.SaveVariables(ctx, who, postgres.VariableOwner{Project: w.project.Project}, postgres.VariableBatch{Set: []postgres.Variable{newVariable("zone")}})
		},
		"DeleteVariable": func(u *postgres.Update) error { return u.DeleteVariable(ctx, who, w.stack.ID, w.variable) },
		"VariableSet":    func(u *postgres.Update) error { _, err := u.VariableSet(ctx, who, w.set); return err },
		"VariableSets":   func(u *postgres.Update) error { _, err := u.VariableSets(ctx, who, org); return err },
		"VariableSetsOf": func(u *postgres.Update) error { _, err := u.VariableSetsOf(ctx, who, w.stack.ID); return err },
		"CreateVariableSet": func(u *postgres.Update) error {
			_, err := u.CreateVariableSet(ctx, who, postgres.VariableSet{Project: w.project.Project, Name: "of a project"})
			return err
		},
		"ChangeVariableSet": func(u *postgres.Update) error {
			_, err := u.ChangeVariableSet(ctx, who, w.set, postgres.VariableSetChange{})
			return err
		},
		"ApplyVariableSet":  func(u *postgres.Update) error { return u.ApplyVariableSet(ctx, who, w.set, stacks, nil) },
		"RemoveVariableSet": func(u *postgres.Update) error { return u.RemoveVariableSet(ctx, who, w.set, stacks, nil) },
		"DeleteVariableSet": func(u *postgres.Update) error { return u.DeleteVariableSet(ctx, who, w.set) },
		"SSHKey":            func(u *postgres.Update) error { _, err := u.SSHKey(ctx, who, w.sshKey); return err },
		"SSHKeyStacks":      func(u *postgres.Update) error { _, err := u.SSHKeyStacks(ctx, who, org); return err },
		"SSHKeys":           func(u *postgres.Update) error { _, err := u.SSHKeys(ctx, who, org); return err },
		"CreateSSHKey": func(u *postgres.Update) error {
			_, err := u.CreateSSHKey(ctx, who, postgres.SSHKey{ID: postgres.NewSSHKeyID(), Organisation: org, Name: "k", Value: fakeCiphertext("k")})
			return err
		},
		"ReplaceSSHKey": func(u *postgres.Update) error { return u.ReplaceSSHKey(ctx, who, w.sshKey, fakeCiphertext("other")) },
		"ChooseSSHKey":  func(u *postgres.Update) error { _, err := u.ChooseSSHKey(ctx, who, w.sshKey, true); return err },
		"RenameSSHKey":  func(u *postgres.Update) error { _, err := u.RenameSSHKey(ctx, who, w.sshKey, "other"); return err },
		"DeleteSSHKey":  func(u *postgres.Update) error { return u.DeleteSSHKey(ctx, who, w.sshKey) },
	}
}

func (w world) agentCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	org := w.org.Organisation
	return map[string]func(*postgres.Update) error{
		"RunTrigger":  func(u *postgres.Update) error { _, err := u.RunTrigger(ctx, who, w.trigger); return err },
		"RunTriggers": func(u *postgres.Update) error { _, err := u.RunTriggers(ctx, who, w.stack.ID, false); return err },
		"CreateRunTrigger": func(u *postgres.Update) error {
			_, err := u.CreateRunTrigger(ctx, who, w.source, w.stack.ID)
			return err
		},
		"DeleteRunTrigger": func(u *postgres.Update) error { return u.DeleteRunTrigger(ctx, who, w.trigger) },
		"Agents":           func(u *postgres.Update) error { _, err := u.Agents(ctx, who, w.pool); return err },
		"AgentPool":        func(u *postgres.Update) error { _, err := u.AgentPool(ctx, who, w.pool); return err },
		"AgentPools":       func(u *postgres.Update) error { _, err := u.AgentPools(ctx, who, org); return err },
		"CreateAgentPool": func(u *postgres.Update) error {
			_, err := u.CreateAgentPool(ctx, who, postgres.AgentPool{Organisation: org, Name: "p"})
			return err
		},
		"ChangeAgentPool": func(u *postgres.Update) error {
			_, err := u.ChangeAgentPool(ctx, who, w.pool, postgres.AgentPoolChange{})
			return err
		},
		"DeleteAgentPool": func(u *postgres.Update) error { return u.DeleteAgentPool(ctx, who, w.pool) },
		"AgentToken":      func(u *postgres.Update) error { _, err := u.AgentToken(ctx, who, w.agentToken); return err },
		"AgentTokens":     func(u *postgres.Update) error { _, err := u.AgentTokens(ctx, who, w.pool); return err },
		"CreateAgentToken": func(u *postgres.Update) error {
			_, _, err := u.CreateAgentToken(ctx, who, w.pool, "t", time.Time{})
			return err
		},
		"RevokeAgentToken": func(u *postgres.Update) error { return u.RevokeAgentToken(ctx, who, w.agentToken) },
	}
}

// TestRunInputPermissions checks that an owner may make every call, that changes are audited, and that
// a reader can see everything but variables.
func TestRunInputPermissions(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	grantRole(t, store, w.owner, w.member.ID, identity.Reader, w.org)
	kinds := []func(context.Context, identity.Principal) map[string]func(*postgres.Update) error{w.variableCalls, w.agentCalls, w.configurationCalls}
	seen := []string{"RunTrigger", "RunTriggers", "AgentPool", "AgentPools", "Agents", "Configuration", "Configurations", "CurrentConfiguration",
		"CheckConfigurationSource"}
	for _, calls := range kinds {
		all := calls(t.Context(), w.owner)
		// Deletions run last, because the other calls need their objects.
		names := slices.SortedFunc(maps.Keys(all), func(a, b string) int { return strings.Compare(callOrder(a), callOrder(b)) })
		for _, name := range names {
			if err := store.Update(t.Context(), calls(t.Context(), w.member)[name]); slices.Contains(seen, name) != (err == nil) || err != nil && problem.Code(err) != api.Forbidden {
				t.Errorf("%s by a reader: %v", name, err)
			}
			before := len(auditEntries(t, store, w.owner, w.org.Organisation))
			if err := store.Update(t.Context(), all[name]); err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			log := auditEntries(t, store, w.owner, w.org.Organisation)[before:]
			if (callOrder(name)[0] == '0') != (len(log) == 0) || len(log) > 0 && (len(log) > 1 || log[0].Outcome != "done") {
				t.Errorf("%s: entries %+v", name, log)
			}
		}
	}
}

// callOrder sorts reads first and deletions last, with sets and pools after their contents.
func callOrder(name string) string {
	for prefix, at := range map[string]string{"Create": "1", "Keep": "1", "Apply": "1", "Change": "2", "Choose": "2", "Save": "2", "Rename": "2", "Replace": "2", "Archive": "3", "Remove": "3", "Revoke": "3", "Delete": "4"} {
		if strings.HasPrefix(name, prefix) {
			return at + name
		}
	}
	return "0" + name
}

// TestEncryptedColumns checks that every binary column rejects plaintext and is rotated
// (docs/reference/secrets.md#encryption).
func TestEncryptedColumns(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		_, err := u.ChangeVariable(t.Context(), w.owner, w.stack.ID, w.variable, postgres.VariableChange{Value: []byte("in the clear")})
		return err
	})
	if problem.Code(err) != api.Invalid {
		t.Errorf("a value in the clear: %v", err)
	}
	rows, err := conn.Query(t.Context(), `SELECT table_name || '.' || column_name FROM information_schema.columns
		WHERE table_schema = 'public' AND data_type = 'bytea' AND table_name NOT LIKE 'river%'
			AND table_name NOT IN ('provider_schemas', 'store_claim') ORDER BY 1`) // those hold no user input
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for rows.Next() {
		var column string
		if err := rows.Scan(&column); err != nil {
			t.Fatal(err)
		}
		want = append(want, column)
	}
	if got := postgres.SecretColumns(); !cmp.Equal(slices.Sorted(slices.Values(got)), want) {
		t.Errorf("secrets are rotated in %q, and there are %q", got, want)
	}
}

// TestRotateSecrets checks that every secret is visited, that an undecryptable one stops no other, and
// that concurrent writes are kept.
func TestRotateSecrets(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	mustUpdate(t, store, func(u *postgres.Update) error {
		for i := range 250 {
			if _, err := u.CreateVariable(t.Context(), w.owner, w.set, newVariable(fmt.Sprint("key", i))); err != nil {
				return err
			}
		}
		return nil
	})
	broken, seen := errors.New("it does not open"), 0
	done, err := store.RotateSecrets(t.Context(), func(id, field string, ciphertext []byte) ([]byte, bool, error) {
		seen++
		switch {
		case id == w.sshKey:
			return nil, false, broken
		case id == w.variable:
			mustUpdate(t, store, func(u *postgres.Update) error {
				_, err := u.ChangeVariable(t.Context(), w.owner, w.stack.ID, id, postgres.VariableChange{Value: fakeCiphertext("set meanwhile")})
				return err
			})
		}
		return append(ciphertext, field...), true, nil
	})
	if done != 250 || seen != 252 || !errors.Is(err, broken) {
		t.Errorf("%d of %d, %v", done, seen, err)
	}
	for value, want := range map[string]int{"avariables.value": 250, "set meanwhile": 1, "k": 1} {
		n := queryCount(t, conn, "SELECT (SELECT count(*) FROM variables WHERE value = $1) + (SELECT count(*) FROM ssh_keys WHERE value = $1)", fakeCiphertext(value))
		if n != want {
			t.Errorf("%d secrets are %q, want %d", n, value, want)
		}
	}
}

// TestVariableRefused covers invalid variables, and changes that would reveal a secret.
func TestVariableRefused(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	yes, no := true, false
	ctx := t.Context()
	for name, do := range map[string]struct {
		want api.Code
		call func(u *postgres.Update) error
	}{
		"another with the key": {api.Conflict, func(u *postgres.Update) error {
			_, err := u.CreateVariable(ctx, w.owner, w.stack.ID, newVariable("region"))
			return err
		}},
		"no key": {api.Invalid, func(u *postgres.Update) error {
			_, err := u.CreateVariable(ctx, w.owner, w.stack.ID, newVariable(""))
			return err
		}},
		"a line in the key": {api.Invalid, func(u *postgres.Update) error {
			_, err := u.CreateVariable(ctx, w.owner, w.stack.ID, newVariable("a\nb"))
			return err
		}},
		"a key that is too long": {api.Invalid, func(u *postgres.Update) error {
			_, err := u.CreateVariable(ctx, w.owner, w.stack.ID, newVariable(strings.Repeat("é", 256)))
			return err
		}},
		"a name that is too long": {api.Invalid, func(u *postgres.Update) error {
			_, err := u.CreateVariableSet(ctx, w.owner, postgres.VariableSet{Organisation: w.org.Organisation, Name: strings.Repeat("é", 91)})
			return err
		}},
		"no text": {api.Invalid, func(u *postgres.Update) error {
			_, err := u.CreateVariable(ctx, w.owner, w.stack.ID, newVariable("\xff"))
			return err
		}},
		"of a stack, looked for in a set": {api.NotFound, func(u *postgres.Update) error {
			_, err := u.Variable(ctx, w.owner, w.set, w.variable)
			return err
		}},
		"a secret made readable": {api.Invalid, func(u *postgres.Update) error {
			if _, err := u.ChangeVariable(ctx, w.owner, w.stack.ID, w.variable, postgres.VariableChange{Sensitive: &yes}); err != nil {
				return fmt.Errorf("marking the variable sensitive: %w", err)
			}
			_, err := u.ChangeVariable(ctx, w.owner, w.stack.ID, w.variable, postgres.VariableChange{Sensitive: &no})
			return err
		}},
		"a set applied to a stack of another project": {api.Invalid, func(u *postgres.Update) error {
			s, err := u.CreateVariableSet(ctx, w.owner, postgres.VariableSet{Project: w.project.Project, Name: "of one"})
			if err != nil {
				return fmt.Errorf("there is no set: %w", err)
			}
			return u.ApplyVariableSet(ctx, w.owner, s.ID, []string{w.stack.ID}, nil)
		}},
		"a set applied to nothing": {api.NotFound, func(u *postgres.Update) error {
			return u.ApplyVariableSet(ctx, w.owner, w.set, []string{"stk_0000000000000000000000"}, nil)
		}},
	} {
		if err := store.Update(ctx, do.call); problem.Code(err) != do.want {
			t.Errorf("%s: %v, want %s", name, err, do.want)
		}
	}
	mustUpdate(t, store, func(u *postgres.Update) error {
		_, err := u.CreateVariable(ctx, w.owner, w.stack.ID, newVariable(strings.Repeat("é", 255)))
		return err
	})
}

// TestVariableOfAnotherOrganisation checks that nothing can be attached, triggered or assigned across
// organisations, even by an owner of both.
func TestVariableOfAnotherOrganisation(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	ctx := t.Context()
	var theirs postgres.Stack
	mustUpdate(t, store, func(u *postgres.Update) error {
		o, err := u.CreateOrganisation(ctx, w.owner, "other")
		if err != nil {
			return err
		}
		p, err := u.CreateProject(ctx, w.owner, o.ID, "p")
		if err != nil {
			return err
		}
		theirs, err = u.CreateStack(ctx, w.owner, postgres.Stack{Project: p.ID, Name: "theirs"})
		return err
	})
	stacks, projects := []string{theirs.ID}, []string{theirs.Project}
	for name, do := range map[string]func(u *postgres.Update) error{
		"a set, to a stack":   func(u *postgres.Update) error { return u.ApplyVariableSet(ctx, w.owner, w.set, stacks, nil) },
		"a set, to a project": func(u *postgres.Update) error { return u.ApplyVariableSet(ctx, w.owner, w.set, nil, projects) },
		"a trigger": func(u *postgres.Update) error {
			_, err := u.CreateRunTrigger(ctx, w.owner, w.stack.ID, theirs.ID)
			return err
		},
		"a pool, for a stack": func(u *postgres.Update) error {
			_, err := u.ChangeAgentPool(ctx, w.owner, w.pool, postgres.AgentPoolChange{Allowed: &stacks})
			return err
		},
		"a pool, not for one": func(u *postgres.Update) error {
			_, err := u.ChangeAgentPool(ctx, w.owner, w.pool, postgres.AgentPoolChange{Excluded: &stacks})
			return err
		},
		"a pool, for a project": func(u *postgres.Update) error {
			_, err := u.ChangeAgentPool(ctx, w.owner, w.pool, postgres.AgentPoolChange{AllowedProjects: &projects})
			return err
		},
	} {
		if err := store.Update(ctx, do); problem.Code(err) != api.NotFound {
			t.Errorf("%s: %v", name, err)
		}
	}
}
