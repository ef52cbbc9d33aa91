//go:build integration

package signin_test

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/oauth2-proxy/mockoidc"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

// A thinUser has email_verified and groups only in userinfo, like an Okta user.
type thinUser struct {
	mockoidc.MockUser
	groups []string
}

func (u *thinUser) Userinfo(scopes []string) ([]byte, error) {
	info := map[string]any{"sub": u.Subject, "email": u.Email, "email_verified": true}
	if slices.Contains(scopes, "groups") {
		info["memberOf"] = u.groups
	}
	return json.Marshal(info)
}

func TestSignInWithGroups(t *testing.T) {
	t.Parallel()
	m, err := mockoidc.Run()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Shutdown() })
	s := daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) {
		s.OIDCIssuer, s.OIDCClient, s.OIDCSecret = m.Issuer(), m.ClientID, m.ClientSecret
		s.OIDCScopes, s.OIDCGroupsClaim = "groups", "memberOf"
	}})
	send := func(token string, in httpbind.Request, out any) {
		t.Helper()
		c, err := client.New(client.Server{URL: s.URL, Token: token, CA: s.CA})
		if err == nil {
			err = c.Ask(t.Context(), in, out)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	b := newBrowser(t, s)
	visit := func(groups ...string) page {
		m.QueueUser(&thinUser{mockoidc.MockUser{Subject: "1", Email: "kim@example.com"}, groups})
		return signIn(b, s)
	}
	code := func(p page) string {
		to, err := url.Parse(p.buttonTarget(t))
		if err != nil {
			t.Fatal(err)
		}
		return to.Query().Get("code")
	}
	var team v1.Team
	send(s.Token, v1.CreateTeam{Organisation: s.Organisation, Name: "ops"}, &team)
	send(s.Token, v1.GiveGrant{Organisation: s.Organisation, Role: "applier", Holder: team.ID}, nil)
	send(s.Token, v1.MapTeam{Team: team.ID, Group: "Platform"}, nil)
	if p := visit("ops", "platform", "owners"); !strings.Contains(p.text, "has not been invited") {
		t.Errorf("unmapped groups: %d %s", p.status, p.text)
	}
	_, token, _ := exchangeCode(b, s, code(visit("Everyone", "Platform")))
	var kim v1.Caller
	send(token, v1.Whoami{}, &kim)
	if len(kim.Grants) != 1 || kim.Grants[0].Role != "applier" {
		t.Errorf("in the group: %+v", kim)
	}
	pending := code(visit())
	send(token, v1.Whoami{}, &kim)
	if len(kim.Grants) != 0 {
		t.Errorf("after leaving the group: %+v", kim)
	}
	send(s.Token, v1.DisableUser{User: kim.ID}, nil)
	if status, _, _ := exchangeCode(b, s, pending); status != 400 {
		t.Errorf("login code of a disabled user: %d", status)
	}
	if p := visit("Platform"); p.status != 403 || !strings.Contains(p.text, "disabled") {
		t.Errorf("disabled: %d %s", p.status, p.text)
	}
	send(s.Token, v1.EnableUser{User: kim.ID}, nil)
	if status, _, _ := exchangeCode(b, s, code(visit())); status != 200 {
		t.Errorf("enabled again: %d", status)
	}
}
