//go:build integration

package postgres_test

import (
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/server/postgres"
)

// TestEffectiveVariables checks the precedence of variables with the same key
// (docs/reference/secrets.md#variable-precedence).
func TestEffectiveVariables(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	ctx, org := t.Context(), w.org.Organisation
	// Each set defines every key for which its precedence is tested.
	create := func(s postgres.VariableSet, keys string) {
		mustUpdate(t, store, func(u *postgres.Update) error {
			s.Organisation = org
			set, err := u.CreateVariableSet(ctx, w.owner, s)
			if err != nil {
				return err
			}
			for _, key := range strings.Fields(keys) {
				x := newVariable(key)
				x.Description = s.Name
				if _, err := u.CreateVariable(ctx, w.owner, set.ID, x); err != nil {
					return err
				}
			}
			return nil
		})
	}
	mustUpdate(t, store, func(u *postgres.Update) error {
		for _, key := range []string{"a", "b"} {
			x := newVariable(key)
			x.Description = "its own"
			if _, err := u.CreateVariable(ctx, w.owner, w.stack.ID, x); err != nil {
				return err
			}
		}
		return nil
	})
	here, home, elsewhere := []string{w.stack.ID}, []string{w.stack.Project}, []string{w.project.Project}
	create(postgres.VariableSet{Name: "priority, global", Priority: true, Global: true}, "a")
	create(postgres.VariableSet{Name: "priority, stack", Priority: true, Stacks: here}, "a c")
	create(postgres.VariableSet{Name: "stack, second", Stacks: here}, "b d e")
	create(postgres.VariableSet{Name: "stack, first", Stacks: here, Global: true}, "b d e")
	create(postgres.VariableSet{Name: "project", Projects: home}, "b c d f g")
	create(postgres.VariableSet{Name: "of the project", Project: w.stack.Project, Global: true}, "f h")
	create(postgres.VariableSet{Name: "global", Global: true}, "b c f g h i")
	create(postgres.VariableSet{Name: "of another project", Project: w.project.Project, Global: true, Priority: true}, "a b z")
	create(postgres.VariableSet{Name: "elsewhere", Projects: elsewhere, Priority: true}, "a b z")
	create(postgres.VariableSet{Name: "Zulu", Stacks: here}, "j")
	create(postgres.VariableSet{Name: "alpha", Stacks: here}, "j k")
	create(postgres.VariableSet{Name: "priority, of the project", Project: w.stack.Project, Priority: true, Projects: home}, "c")
	create(postgres.VariableSet{Name: "the project's, applied to it", Project: w.stack.Project, Projects: home}, "k l")
	create(postgres.VariableSet{Name: "the project's, for the stack", Project: w.stack.Project, Stacks: here}, "l")
	want := map[string]string{"a": "priority, global", "b": "its own", "c": "priority, stack", "d": "stack, first", "e": "stack, first",
		"f": "of the project", "g": "project", "h": "of the project", "i": "global", "j": "Zulu", "k": "the project's, applied to it",
		"l": "the project's, for the stack", "region": ""}
	check := func() {
		t.Helper()
		got := map[string]string{}
		mustView(t, store, func(v *postgres.View) error {
			all, err := v.EffectiveVariables(ctx, w.owner, w.stack.ID)
			for _, x := range all {
				got[x.Key] = x.Description
			}
			return err
		})
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got)\n%s", diff)
		}
	}
	check()

	// Sets that predate the migration keep their order.
	migration, err := os.ReadFile("migrations/000045_variable_set_order.up.sql")
	if err != nil {
		t.Fatal(err)
	}
	executeSQL(t, conn, "ALTER TABLE variable_sets DROP COLUMN legacy_order; "+string(migration))
	maps.Copy(want, map[string]string{"c": "priority, of the project", "f": "project", "h": "global", "j": "alpha", "k": "alpha"})
	check()
}
