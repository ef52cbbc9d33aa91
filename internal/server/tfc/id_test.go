//go:build integration

package tfc

import (
	"net/http"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestBothFormsOfAnID(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	const organisation = "team-infrastructure01" // a name with the shape of an ID
	s.createOrganisation(t, ann, organisation)
	in := "/api/v2/organizations/" + organisation
	const name = "ws-0123456789abcdef"
	public := s.expectStatus(t, http.StatusCreated, ann, "POST", in+"/workspaces", jsonDocument("workspaces", map[string]any{"name": name}, nil)).id(t)
	stored := identity.StoredID(public)
	for _, path := range []string{"/api/v2/workspaces/" + public, "/api/v2/workspaces/" + stored, in + "/workspaces/" + name} {
		if got := s.expectStatus(t, http.StatusOK, ann, "GET", path, ""); got.id(t) != public || strings.Contains(string(got.body), stored) {
			t.Errorf("%s: %s", path, got.body)
		}
	}
	for _, id := range []string{public, stored} {
		set := s.expectStatus(t, http.StatusCreated, ann, "POST", in+"/varsets", `{"data":{"type":"varsets","attributes":{"name":"`+id+`"},"relationships":{
			"parent":{"data":{"type":"organizations","id":"`+organisation+`"}},"workspaces":{"data":[{"type":"workspaces","id" : "`+id+`"}]}}}}`)
		if textAttribute(t, set, "name") != id || !strings.Contains(string(set.body), `"id":"`+public+`"`) {
			t.Errorf("attached by %s: %s", id, set.body)
		}
		s.expectStatus(t, http.StatusOK, ann, "GET", "/api/v2/team-workspaces?filter[workspace][id]="+id, "")
	}
}

func TestOldIDsChangeOnlyOnRequest(t *testing.T) {
	t.Parallel()
	hook, _ := signedHook(t, nil)
	s, c := startNotifying(t, hook)
	ann := s.userToken(t, "ann")
	s.createOrganisation(t, ann, "acme")
	const old, short = "pset_2TcCS5UPLFL7e2bE2HHRTN", "polset-2TcCS5UPLFL7e2bE"
	who, err := c.Authenticate(t.Context(), ann)
	err = firstError(err, c.Update(t.Context(), func(u *postgres.Update) error {
		o, err := u.Home(t.Context(), who, "acme")
		if err != nil {
			return err
		}
		d := postgres.NewResource(postgres.PolicySet, o.ID)
		d.ID, d.Name = old, "base"
		_, err = u.CreateResource(t.Context(), who, d)
		return err
	}))
	if err != nil {
		t.Fatal(err)
	}
	if got := s.expectStatus(t, http.StatusOK, ann, "GET", "/api/v2/policy-sets/"+old, "").id(t); got != old {
		t.Errorf("the ID became %s", got)
	}
	if err := c.ShortenOldIDs(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{old, short} {
		if got := s.expectStatus(t, http.StatusOK, ann, "GET", "/api/v2/policy-sets/"+id, "").id(t); got != short {
			t.Errorf("%s is shown as %s", id, got)
		}
	}
}
