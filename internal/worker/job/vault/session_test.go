package vault

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A fakeVault has one token with a lease of 20 minutes.
type fakeVault struct {
	maxTTL             time.Duration
	batch              bool
	denies             string        // a route
	downFrom, downTill time.Duration // since the start

	start, expires time.Time
	revoked        bool
}

func (v *fakeVault) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	route := path.Base(r.URL.Path)
	isValid := r.Header.Get("X-Vault-Token") == "token" && v.isValid()
	switch elapsed := time.Since(v.start); {
	case v.downFrom <= elapsed && elapsed < v.downTill:
		w.WriteHeader(http.StatusServiceUnavailable)
	case route == v.denies || r.Header.Get("X-Vault-Namespace") != "team" || route != "login" && !isValid:
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"errors":["permission\n\tdenied"]}`)
	case route == "revoke-self":
		v.revoked = true
		w.WriteHeader(http.StatusNoContent)
	default:
		ttl := min(20*time.Minute, cmp.Or(v.maxTTL, 24*time.Hour)-elapsed)
		v.expires = time.Now().Add(ttl)
		answer := lease{Token: "token", Seconds: int(ttl.Seconds()), Renewable: !v.batch}
		if v.batch {
			answer.Type = "batch"
		}
		_ = json.NewEncoder(w).Encode(map[string]lease{"auth": answer}) // a recorder never fails
	}
	return w.Result(), nil
}

func (v *fakeVault) isValid() bool { return !v.revoked && time.Now().Before(v.expires) }

func TestSession(t *testing.T) {
	for name, c := range map[string]struct {
		vault   fakeVault
		lasts   time.Duration
		want    string
		revoked bool
	}{
		"a long apply":              {lasts: 3 * time.Hour, want: "<nil>", revoked: true},
		"an outage at the login":    {vault: fakeVault{downTill: 700 * time.Millisecond}, want: "<nil>", revoked: true},
		"an outage within a lease":  {vault: fakeVault{downFrom: time.Minute, downTill: 19 * time.Minute}, lasts: time.Hour, want: "<nil>", revoked: true},
		"a longer outage":           {vault: fakeVault{downFrom: time.Minute, downTill: time.Hour}, lasts: 2 * time.Hour, want: "could not be renewed: HTTP status 503"},
		"within the maximum":        {vault: fakeVault{maxTTL: time.Hour}, lasts: 59 * time.Minute, want: "<nil>", revoked: true},
		"beyond the maximum":        {vault: fakeVault{maxTTL: time.Hour}, lasts: 61 * time.Minute, want: "token_max_ttl"},
		"no right to renew":         {vault: fakeVault{denies: "renew-self"}, lasts: time.Hour, want: "permission denied; its policy must allow auth/token/renew-self"},
		"and no need to":            {vault: fakeVault{denies: "renew-self"}, lasts: 10 * time.Minute, want: "<nil>", revoked: true},
		"no right to revoke":        {vault: fakeVault{denies: "revoke-self"}, want: "could not be revoked"},
		"a batch token":             {vault: fakeVault{batch: true}, lasts: time.Minute, want: "<nil>"},
		"an expired batch token":    {vault: fakeVault{batch: true}, lasts: time.Hour, want: "not renewable"},
		"a refused login":           {vault: fakeVault{denies: "login"}, want: "permission denied"},
		"a login to a sealed Vault": {vault: fakeVault{downTill: time.Hour}, want: "HTTP status 503"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.vault.start = time.Now()
				client := newClient(attempt.VaultServer{Address: "https://vault.invalid/", Namespace: "team", AuthPath: "jwt", Timeout: time.Minute}, nil)
				client.http.Transport = &c.vault
				session, err := client.logIn(t.Context(), "role", "jwt")
				if err == nil {
					time.Sleep(c.lasts)
					err = session.Close()
				}
				if !strings.Contains(fmt.Sprint(err), c.want) || c.vault.revoked != c.revoked {
					t.Errorf("got %v, revoked: %v; want %s, revoked: %v", err, c.vault.revoked, c.want, c.revoked)
				}
			})
		})
	}
}

func TestRedirects(t *testing.T) {
	for _, c := range []struct {
		addresses string
		followed  bool
	}{
		{addresses: "https://standby https://active", followed: true},
		{addresses: "http://standby http://active", followed: true},
		{addresses: "https://standby http://active"},
		{addresses: "https://standby https://other https://active"},
	} {
		var requests []*http.Request
		for address := range strings.FieldsSeq(c.addresses) {
			requests = append(requests, httptest.NewRequest(http.MethodPost, address, nil))
		}
		last := len(requests) - 1
		if err := checkRedirect(requests[last], requests[:last]); (err == nil) != c.followed {
			t.Errorf("%s: got %v", c.addresses, err)
		}
	}
}
