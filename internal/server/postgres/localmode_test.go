//go:build integration

package postgres_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestLocalStackUnderProtection(t *testing.T) {
	t.Parallel()
	store, w := policyWorld(t)
	parts := newPolicyParts(t, store, w)
	ctx, org := t.Context(), w.org.Organisation
	type change = func(*postgres.Update) error
	type links = map[string][]string
	attach := func(e api.Enforcement) change {
		return func(u *postgres.Update) error {
			_, err := u.AttachPolicy(ctx, w.owner, "", w.stack.ID, v1.AttachmentOptions{Version: parts.version, Enforcement: e, Replace: true})
			return err
		}
	}
	cloudSet := func(level, settings string, l links) change {
		return func(u *postgres.Update) error {
			policy, set := postgres.NewResource(postgres.Policy, org), postgres.NewResource(postgres.PolicySet, org)
			policy.Name, policy.Settings = "p", []byte(`{"kind":"opa","enforcement-level":"`+level+`"}`)
			l["policies"] = []string{policy.ID}
			set.Name, set.Settings, set.Links = "cloud", []byte(settings), l
			_, errPolicy := u.CreateResource(ctx, w.owner, policy)
			_, errSet := u.CreateResource(ctx, w.owner, set)
			return errors.Join(errPolicy, errSet)
		}
	}
	approvals := func(u *postgres.Update) error {
		return u.SetApprovalRule(ctx, w.owner, w.stack.ID, gate.NewApprovalRequirement(1, nil, false))
	}
	protections := map[string]struct {
		declare change
		covers  bool
	}{
		"advisory":             {attach(api.Advisory), false},
		"soft":                 {attach(api.SoftMandatory), true},
		"hard":                 {attach(api.HardMandatory), true},
		"approvals":            {approvals, true},
		"/api/v2, global":      {cloudSet("mandatory", `{"global":true}`, links{}), true},
		"/api/v2, project":     {cloudSet("mandatory", `{}`, links{"projects": {w.stack.Project}}), true},
		"/api/v2, advisory":    {cloudSet("advisory", `{"global":true}`, links{}), false},
		"/api/v2, excluded":    {cloudSet("mandatory", `{"global":true}`, links{"stack_exclusions": {w.stack.ID}}), false},
		"/api/v2, no scope":    {cloudSet("mandatory", `{}`, links{}), false},
		"/api/v2, files to be": {cloudSet("advisory", `{"global":true,"vcs-repo":{"identifier":"acme/policies"}}`, links{}), true},
	}
	modes := map[string]struct{ listed, refused bool }{
		`{}`:                         {true, true},
		`{"execution-mode":"local"}`: {true, true}, // as tofu init leaves it
		`{"execution-mode":"local","local-chosen":true}`: {true, false},
		`{"execution-mode":"remote"}`:                    {false, false},
	}
	undo := errors.New("undo")
	for name, p := range protections {
		for settings, mode := range modes {
			err := store.Update(ctx, func(u *postgres.Update) error {
				s := w.stack
				s.Settings = json.RawMessage(settings)
				_, errChange := u.ChangeStack(ctx, w.owner, s)
				errDeclare := p.declare(u)
				listed, errList := u.UnenforcedStacks(ctx, w.owner, org)
				policies, _, errPolicies := u.StackPolicies(ctx, w.owner, s.ID)
				if err := errors.Join(errChange, errDeclare, errList, errPolicies); err != nil {
					return err
				}
				mandatory := slices.ContainsFunc(policies, func(p run.Policy) bool { return p.Enforcement != api.Advisory })
				if (len(listed) > 0) != (p.covers && mode.listed) || p.covers != (mandatory || name == "approvals") {
					t.Errorf("%s, %s: listed %+v; a run would get %+v", name, settings, listed, policies)
				}
				if settings == `{"execution-mode":"remote"}` {
					_, err := u.LockStack(ctx, w.owner, s.ID, postgres.LockRequest{Purpose: postgres.LockToApply})
					if (err != nil) != p.covers || p.covers && !strings.Contains(err.Error(), "outside a run would escape") {
						t.Errorf("%s: the lock of an apply: %v", name, err)
					}
					if err == nil {
						return undo
					}
				}
				_, err := u.LockStack(ctx, w.owner, s.ID, postgres.LockRequest{Purpose: postgres.LockForAnyCommand})
				if want := p.covers && mode.refused; (err != nil) != want || want && !strings.Contains(err.Error(), "local mode by default") {
					t.Errorf("%s, %s: the lock: %v", name, settings, err)
				}
				return undo
			})
			if !errors.Is(err, undo) {
				t.Fatalf("%s, %s: %v", name, settings, err)
			}
		}
	}
}
