//go:build integration

package postgres_test

import (
	"context"
	"maps"
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (w world) tagCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	app := []postgres.Tag{{Key: "app", Value: "shop"}}
	return map[string]func(*postgres.Update) error{
		"AddTags":         func(u *postgres.Update) error { return u.AddTags(ctx, who, w.stack.ID, app) },
		"PutTags":         func(u *postgres.Update) error { return u.PutTags(ctx, who, w.project.Project, app, true) },
		"ReplaceBindings": func(u *postgres.Update) error { return u.ReplaceBindings(ctx, who, w.stack.ID, app) },
		"DeleteTags":      func(u *postgres.Update) error { return u.DeleteTags(ctx, who, w.stack.ID, app) },
		"TagUsages": func(u *postgres.Update) error {
			_, err := u.TagUsages(ctx, who, w.org.Organisation, "", "")
			return err
		},
		"DeleteWords": func(u *postgres.Update) error { return u.DeleteWords(ctx, who, w.org.Organisation, []string{w.tag}) },
		"TagStacks":   func(u *postgres.Update) error { return u.TagStacks(ctx, who, w.tag, []string{w.stack.ID}) },
		"Consumers":   func(u *postgres.Update) error { _, err := u.Consumers(ctx, who, w.stack.ID); return err },
		"PutConsumers": func(u *postgres.Update) error {
			return u.PutConsumers(ctx, who, w.stack.ID, []string{w.stack.ID}, true)
		},
		"HiddenConsumers":  func(u *postgres.Update) error { _, err := u.HiddenConsumers(ctx, who, w.stack.ID); return err },
		"StacksApprovedBy": func(u *postgres.Update) error { _, err := u.StacksApprovedBy(ctx, who, w.team); return err },
		"InRepository":     func(u *postgres.Update) error { _, err := u.InRepository(ctx, who, w.stack.ID); return err },
		"DeleteConsumers": func(u *postgres.Update) error {
			return u.DeleteConsumers(ctx, who, w.stack.ID, []string{w.stack.ID})
		},
	}
}

// TestOwnerMayManageTags also checks that each change is audited.
func TestOwnerMayManageTags(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	calls := w.tagCalls(t.Context(), w.owner)
	reads := []string{"TagUsages", "Consumers", "HiddenConsumers", "StacksApprovedBy", "InRepository"}
	for _, name := range slices.Sorted(maps.Keys(calls)) {
		before := len(auditEntries(t, store, w.owner, w.org.Organisation))
		if err := store.Update(t.Context(), calls[name]); err != nil && name != "TagStacks" {
			t.Errorf("%s: %v", name, err)
		}
		log := auditEntries(t, store, w.owner, w.org.Organisation)[before:]
		if name != "TagStacks" && slices.Contains(reads, name) != (len(log) == 0) {
			t.Errorf("%s: entries %+v", name, log)
		}
	}
}
