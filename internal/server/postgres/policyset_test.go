//go:build integration

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// policyParts are the IDs of a published set that is attached to the world's stack, and of an unused set.
type policyParts struct{ set, version, attachment, unused string }

func newPolicyParts(t *testing.T, store *postgres.Store, w world) (p policyParts) {
	t.Helper()
	ctx, digest := t.Context(), someArchive().Digest
	mustUpdate(t, store, func(u *postgres.Update) error {
		set, err1 := u.CreatePolicySet(ctx, w.owner, "", w.org.Organisation, "baseline")
		unused, err2 := u.CreatePolicySet(ctx, w.owner, "", w.org.Organisation, "unused")
		version, err3 := u.CreatePolicyVersion(ctx, w.owner, "", set.ID, digest)
		p = policyParts{set: set.ID, version: version.ID, unused: unused.ID}
		return errors.Join(err1, err2, err3)
	})
	// The second result, of a repeated job, must not count.
	for _, b := range []v1.PolicyBuild{{BundleDigest: digest, Policies: []v1.BuiltPolicy{{Path: "p"}}}, {FailureCode: "timeout"}} {
		if err := store.FinishPolicyBuild(ctx, postgres.BuildPolicy{Version: p.version}, b); err != nil {
			t.Fatal(err)
		}
	}
	mustUpdate(t, store, func(u *postgres.Update) error {
		a, err := u.AttachPolicy(ctx, w.owner, "", w.stack.ID, v1.AttachmentOptions{Version: p.version, Enforcement: api.Advisory})
		p.attachment = a.ID
		return err
	})
	return p
}

func (w world) policyCalls(ctx context.Context, who identity.Principal, p policyParts) map[string]func(*postgres.Update) error {
	org, options := w.org.Organisation, v1.AttachmentOptions{Version: p.version, Enforcement: api.HardMandatory, Replace: true}
	errOf := func(_ any, err error) error { return err }
	return map[string]func(*postgres.Update) error{
		"CreatePolicySet":   func(u *postgres.Update) error { return errOf(u.CreatePolicySet(ctx, who, "", org, "new")) },
		"PolicySets":        func(u *postgres.Update) error { return errOf(u.PolicySets(ctx, who, org)) },
		"PermitPolicyAdmin": func(u *postgres.Update) error { return errOf(u.PermitPolicyAdmin(ctx, who, p.set)) },
		"DeletePolicySet":   func(u *postgres.Update) error { return u.DeletePolicySet(ctx, who, "", p.unused) },
		"CreatePolicyVersion": func(u *postgres.Update) error {
			return errOf(u.CreatePolicyVersion(ctx, who, "", p.set, someArchive().Digest))
		},
		"PolicyVersion":     func(u *postgres.Update) error { return errOf(u.PolicyVersion(ctx, who, p.version)) },
		"PolicyVersions":    func(u *postgres.Update) error { return errOf(u.PolicyVersions(ctx, who, p.set, 9, 9)) },
		"AttachPolicy":      func(u *postgres.Update) error { return errOf(u.AttachPolicy(ctx, who, "", w.stack.ID, options)) },
		"DetachPolicy":      func(u *postgres.Update) error { return u.DetachPolicy(ctx, who, "", p.attachment) },
		"PolicyAttachments": func(u *postgres.Update) error { return errOf(u.PolicyAttachments(ctx, who, w.stack.ID)) },
		"UnenforcedStacks":  func(u *postgres.Update) error { return errOf(u.UnenforcedStacks(ctx, who, org)) },
		"EscapedProtection": func(u *postgres.Update) error { return errOf(u.EscapedProtection(ctx, who, w.stack)) },
		"StackPolicies":     func(u *postgres.Update) error { _, _, err := u.StackPolicies(ctx, who, w.stack.ID); return err },
	}
}

// policyWorld is a world with only an organisation and a stack.
func policyWorld(t *testing.T) (*postgres.Store, world) {
	store, _ := openStore(t)
	var w world
	w.owner, w.org = createOrganisation(t, store, "acme")
	w.project = createProject(t, store, w.owner, w.org.Organisation, "one")
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		w.stack, err = u.CreateStack(t.Context(), w.owner, postgres.Stack{Project: w.project.Project, Name: "network"})
		return err
	})
	return store, w
}

func TestPolicySetsOfAnotherOrganisation(t *testing.T) {
	t.Parallel()
	store, w := policyWorld(t)
	p := newPolicyParts(t, store, w)
	stranger, other := createOrganisation(t, store, "other")
	calls := w.policyCalls(t.Context(), stranger, p)
	calls["attach at home"] = func(u *postgres.Update) error {
		_, err := u.AttachPolicy(t.Context(), stranger, "", other.Organisation, v1.AttachmentOptions{Version: p.version, Enforcement: api.Advisory})
		return err
	}
	for name, call := range calls {
		if err := store.Update(t.Context(), call); problem.Code(err) != api.NotFound {
			t.Errorf("%s: %v", name, err)
		}
	}
	mustUpdate(t, store, func(u *postgres.Update) error { return u.DeleteOrganisation(t.Context(), w.owner, w.org.Organisation) })
}

// The settings are spelt as released servers stored them.
func TestUploadedPoliciesOfAStack(t *testing.T) {
	t.Parallel()
	store, w := policyWorld(t)
	newPolicyParts(t, store, w)
	ctx, org := t.Context(), w.org.Organisation
	type links = map[string][]string
	create := func(kind postgres.ResourceKind, parent, name, settings string, l links) []string {
		d := postgres.NewResource(kind, parent)
		d.Name, d.Settings, d.Links = name, []byte(settings), l
		mustUpdate(t, store, func(u *postgres.Update) error { _, err := u.CreateResource(ctx, w.owner, d); return err })
		return []string{d.ID}
	}
	opa := create(postgres.Policy, org, "opa", `{"kind":"opa","enforcement-level":"mandatory"}`, nil)
	advice := create(postgres.Policy, org, "advice", `{"kind":"sentinel","query":null,"enforcement-level":"advisory"}`, nil)
	stack, project := []string{w.stack.ID}, []string{w.stack.Project}
	create(postgres.PolicySet, org, "stack", `{"global":false}`, links{"policies": advice, "stacks": stack})
	create(postgres.PolicySet, org, "project", `{"overridable":true}`, links{"policies": opa, "projects": project, "stacks": stack})
	create(postgres.PolicySet, org, "global", `{"global":true,"overridable":null}`, links{"policies": opa})
	create(postgres.PolicySet, org, "unattached", `{"global":false}`, links{"policies": opa})
	create(postgres.PolicySet, org, "no-stack", `{}`, links{"policies": opa, "projects": project, "stack_exclusions": stack})
	create(postgres.PolicySet, org, "no-project", `{"global":true}`, links{"policies": opa, "project_exclusions": project})
	versioned := create(postgres.PolicySet, org, "baseline", `{"global":true,"kind":"opa"}`, nil)[0]
	var current string
	for range 2 {
		current = create(postgres.PolicySetVersion, versioned, "", `{}`, nil)[0]
		mustUpdate(t, store, func(u *postgres.Update) error {
			_, err := u.KeepUpload(ctx, w.owner, postgres.PolicySetVersion, current, someArchive())
			return err
		})
	}
	create(postgres.PolicySetVersion, versioned, "", `{}`, nil)
	want := "baseline (" + versioned + `) organisation opa hard_mandatory
global/opa organisation opa hard_mandatory
project/opa project opa soft_mandatory
baseline stack published advisory
stack/advice stack sentinel advisory
`
	mustUpdate(t, store, func(u *postgres.Update) error {
		all, warning, err := u.StackPolicies(ctx, w.owner, w.stack.ID)
		var got string
		for _, p := range all {
			got += fmt.Sprintln(p.Name, p.Scope, p.Kind, p.Enforcement)
		}
		if got != want || all[0].Version != current || !strings.Contains(warning, "not enforced on network") {
			t.Errorf("got:\n%s%s\nwant, with version %s:\n%s", got, warning, current, want)
		}
		return err
	})
}
