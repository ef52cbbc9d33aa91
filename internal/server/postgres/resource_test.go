//go:build integration

package postgres_test

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// createResources creates one resource of each kind.
func (w *world) createResources(ctx context.Context, u *postgres.Update) error {
	w.resources = map[postgres.ResourceKind]postgres.Resource{}
	org := w.org.Organisation
	for _, each := range []struct {
		kind   postgres.ResourceKind
		parent func() string
		name   string
	}{
		{postgres.Policy, func() string { return org }, "no-buckets"},
		{postgres.PolicySet, func() string { return org }, "all"},
		{postgres.PolicySetParameter, func() string { return w.resources[postgres.PolicySet].ID }, "region"},
		{postgres.PolicySetVersion, func() string { return w.resources[postgres.PolicySet].ID }, ""},
		{postgres.OAuthClient, func() string { return org }, ""},
		{postgres.Notification, func() string { return w.stack.ID }, ""},
		{postgres.Module, func() string { return org }, "private/network/aws"},
		{postgres.ModuleVersion, func() string { return w.resources[postgres.Module].ID }, "1.2.3"},
	} {
		d := postgres.NewResource(each.kind, each.parent())
		d.Name = each.name
		created, err := u.CreateResource(ctx, w.owner, d)
		if err != nil {
			return err
		}
		w.resources[each.kind] = created
	}
	return nil
}

func (w world) resourceCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	kind, id, org := postgres.PolicySet, w.resources[postgres.PolicySet].ID, w.org.Organisation
	policies := []string{w.resources[postgres.Policy].ID}
	return map[string]func(*postgres.Update) error{
		"Resource":         func(u *postgres.Update) error { _, err := u.Resource(ctx, who, kind, id); return err },
		"ResourceToChange": func(u *postgres.Update) error { _, err := u.ResourceToChange(ctx, who, kind, id); return err },
		"Resources":        func(u *postgres.Update) error { _, err := u.Resources(ctx, who, kind, org); return err },
		"CreateResource": func(u *postgres.Update) error {
			d := postgres.NewResource(kind, org)
			d.Name = "second"
			_, err := u.CreateResource(ctx, who, d)
			return err
		},
		"ChangeResource": func(u *postgres.Update) error {
			_, err := u.ChangeResource(ctx, who, kind, id, func(d *postgres.Resource) error { d.Name = "third"; return nil })
			return err
		},
		"KeepUpload":     func(u *postgres.Update) error { _, err := u.KeepUpload(ctx, who, kind, id, someArchive()); return err },
		"Link":           func(u *postgres.Update) error { return u.Link(ctx, who, kind, id, "policies", policies) },
		"Unlink":         func(u *postgres.Update) error { return u.Unlink(ctx, who, kind, id, "policies", policies) },
		"DeleteResource": func(u *postgres.Update) error { return u.DeleteResource(ctx, who, kind, id) },
	}
}

// someArchive returns an archive that is assumed to exist.
func someArchive() postgres.Archive {
	return postgres.Archive{Digest: "sha256:" + strings.Repeat("a", 64), Size: 7}
}

// TestResource creates, reads, updates and deletes every kind, and checks that each change is audited.
func TestResource(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	for _, kind := range []postgres.ResourceKind{postgres.PolicySetParameter, postgres.PolicySetVersion, postgres.PolicySet, postgres.Policy,
		postgres.OAuthClient, postgres.Notification, postgres.ModuleVersion, postgres.Module} {
		created := w.resources[kind]
		before := len(auditEntries(t, store, w.owner, w.org.Organisation))
		var changed, read postgres.Resource
		mustUpdate(t, store, func(u *postgres.Update) (err error) {
			changed, err = u.ChangeResource(t.Context(), w.owner, kind, created.ID, func(d *postgres.Resource) error {
				d.Settings, d.Secrets = json.RawMessage(`{"a": "b"}`), map[string][]byte{"token": []byte("SEALED\x00 as it were")}
				if kind == postgres.PolicySet || kind == postgres.OAuthClient {
					d.Links["projects"] = []string{w.project.Project}
				}
				return nil
			})
			if err != nil {
				return err
			}
			changed, err = u.KeepUpload(t.Context(), w.owner, kind, created.ID, someArchive())
			return err
		})
		mustView(t, store, func(v *postgres.View) (err error) {
			read, err = v.Resource(t.Context(), w.owner, kind, created.ID)
			return err
		})
		if diff := cmp.Diff(changed, read); diff != "" || read.Size != 7 || read.Parent != created.Parent {
			t.Errorf("%s (-changed +read)\n%s", kind, diff)
		}
		mustUpdate(t, store, func(u *postgres.Update) error { return u.DeleteResource(t.Context(), w.owner, kind, created.ID) })
		err := store.View(t.Context(), func(v *postgres.View) error {
			_, err := v.Resource(t.Context(), w.owner, kind, created.ID)
			return err
		})
		if problem.Code(err) != api.NotFound {
			t.Errorf("%s: %v after it was deleted", kind, err)
		}
		log := auditEntries(t, store, w.owner, w.org.Organisation)[before:]
		if len(log) != 3 || log[0].Outcome != "done" || log[1].Detail["digest"] == "" || log[0].Detail["secrets"] != "token" ||
			(log[0].Detail["projects"] == w.project.Project) != (len(read.Links) > 0) || log[2].Object != created.ID {
			t.Errorf("%s: entries %+v", kind, log)
		}
	}
}

// TestLinks checks that links keep their order, are deleted with their target, and cannot point to
// another organisation or the wrong kind.
func TestLinks(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	other, abroad := createOrganisation(t, store, "other")
	foreign := createProject(t, store, other, abroad.Organisation, "theirs")
	set := w.resources[postgres.PolicySet]
	link := func(relation string, to ...string) error {
		return store.Update(t.Context(), func(u *postgres.Update) error {
			return u.Link(t.Context(), w.owner, postgres.PolicySet, set.ID, relation, to)
		})
	}
	second := createProject(t, store, w.owner, w.org.Organisation, "a second")
	if err := link("projects", second.Project, w.project.Project); err != nil {
		t.Fatal(err)
	}
	if err := link("projects", w.project.Project); err != nil {
		t.Errorf("the same once more: %v", err)
	}
	for name, err := range map[string]error{
		"of another organisation": link("projects", foreign.Project),
		"of another kind":         link("stacks", w.project.Project),
		"no id":                   link("stacks", "nonexisting"),
		"not there":               link("policies", "pol_0000000000000000000000"),
		"no links at all":         link("projects", ""),
		"no relation":             link("elephants", w.project.Project),
	} {
		if problem.Code(err) != api.NotFound {
			t.Errorf("invalid link target (%s): %v", name, err)
		}
	}
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		return u.Link(t.Context(), w.owner, postgres.Notification, w.resources[postgres.Notification].ID, "users", []string{w.owner.ID, w.membership})
	})
	if err != nil {
		t.Errorf("a link to a member and an invited user: %v", err)
	}
	err = store.Update(t.Context(), func(u *postgres.Update) error {
		return u.Link(t.Context(), w.owner, postgres.Notification, w.resources[postgres.Notification].ID, "users", []string{other.ID})
	})
	if problem.Code(err) != api.NotFound {
		t.Errorf("a link to a non-member: %v", err)
	}
	links := func() []string {
		var d postgres.Resource
		mustView(t, store, func(v *postgres.View) (err error) {
			d, err = v.Resource(t.Context(), w.owner, postgres.PolicySet, set.ID)
			return err
		})
		return d.Links["projects"]
	}
	if got, want := links(), []string{second.Project, w.project.Project}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.DeleteProject(t.Context(), w.owner, second.Project) })
	mustUpdate(t, store, func(u *postgres.Update) error {
		return u.Unlink(t.Context(), w.owner, postgres.PolicySet, set.ID, "projects", []string{second.Project})
	})
	if got := links(); !slices.Equal(got, []string{w.project.Project}) {
		t.Errorf("%v, want one", got)
	}
}

// TestResourceOfAnotherKind checks that an ID is valid only for its kind, and that a resource cannot
// have the wrong kind of parent.
func TestResourceOfAnotherKind(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	for name, do := range map[string]func(*postgres.Update) error{
		"read": func(u *postgres.Update) error {
			_, err := u.Resource(t.Context(), w.owner, postgres.Policy, w.resources[postgres.PolicySet].ID)
			return err
		},
		"in a stack": func(u *postgres.Update) error {
			d := postgres.NewResource(postgres.Policy, w.stack.ID)
			d.Name = "p"
			_, err := u.CreateResource(t.Context(), w.owner, d)
			return err
		},
		"of no kind": func(u *postgres.Update) error {
			_, err := u.CreateResource(t.Context(), w.owner, postgres.NewResource("tok_", w.org.Organisation))
			return err
		},
	} {
		if err := store.Update(t.Context(), do); problem.Code(err) != api.NotFound {
			t.Errorf("%s: %v", name, err)
		}
	}
	err := store.Update(t.Context(), func(u *postgres.Update) error {
		d := postgres.NewResource(postgres.Policy, w.org.Organisation)
		d.Name = "No-Buckets"
		_, err := u.CreateResource(t.Context(), w.owner, d)
		return err
	})
	if problem.Code(err) != api.Conflict {
		t.Errorf("a second one with the name: %v", err)
	}
}

// TestLinksAreASet checks that any sequence of link, unlink and replace leaves each expected link
// once, in order.
func TestLinksAreASet(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w := newWorld(t, store)
	var existing []string
	for _, name := range []string{"a", "b", "c", "d"} {
		existing = append(existing, createProject(t, store, w.owner, w.org.Organisation, name).Project)
	}
	id := w.resources[postgres.PolicySet].ID
	rapid.Check(t, func(rt *rapid.T) {
		var want []string
		some := rapid.SliceOfN(rapid.SampledFrom(existing), 0, 5)
		change := func(fn func(u *postgres.Update) error) {
			if err := store.Update(t.Context(), fn); err != nil {
				rt.Fatal(err)
			}
		}
		replace := func(to []string) {
			want = distinctStrings(to)
			change(func(u *postgres.Update) error {
				_, err := u.ChangeResource(t.Context(), w.owner, postgres.PolicySet, id, func(d *postgres.Resource) error {
					d.Links["projects"] = want
					return nil
				})
				return err
			})
		}
		replace(nil)
		rt.Repeat(map[string]func(*rapid.T){
			"link": func(rt *rapid.T) {
				to := some.Draw(rt, "to")
				want = distinctStrings(append(want, to...))
				change(func(u *postgres.Update) error {
					return u.Link(t.Context(), w.owner, postgres.PolicySet, id, "projects", to)
				})
			},
			"unlink": func(rt *rapid.T) {
				from := some.Draw(rt, "from")
				want = slices.DeleteFunc(want, func(p string) bool { return slices.Contains(from, p) })
				change(func(u *postgres.Update) error {
					return u.Unlink(t.Context(), w.owner, postgres.PolicySet, id, "projects", from)
				})
			},
			"replace": func(rt *rapid.T) { replace(some.Draw(rt, "all")) },
			"": func(rt *rapid.T) {
				var got postgres.Resource
				mustView(t, store, func(v *postgres.View) (err error) {
					got, err = v.Resource(t.Context(), w.owner, postgres.PolicySet, id)
					return err
				})
				if !slices.Equal(got.Links["projects"], want) {
					rt.Fatalf("%v, want %v", got.Links["projects"], want)
				}
			},
		})
	})
}

// distinctStrings returns a list without duplicates.
func distinctStrings(all []string) (once []string) {
	for _, each := range all {
		if !slices.Contains(once, each) {
			once = append(once, each)
		}
	}
	return once
}
