//go:build integration

package pullrequest_test

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"regexp"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/daemon"
)

func TestGuestFollowsTheLinks(t *testing.T) {
	w := newWorld(t, files{"net/.assize.yaml": "plan_output: summary\n"}, enablePolling, func(s *daemon.Settings) { s.Runs.Guests = true })
	id, secret := w.gh.OAuthClient()
	mustCall[v1.Forge](w, v1.SaveForge{Organisation: w.server.Organisation, Name: "github", Kind: forge.GitHub, URL: w.gh.URL, AppID: githubtest.AppID,
		PrivateKey: githubtest.PrivateKey(), WebhookSecret: secret, ClientID: id, ClientSecret: secret})
	p := w.openPull("change", files{"dns/main.tf": stackFile("shown_value", ""), "net/main.tf": stackFile("hidden_value", "")})
	p.awaitChecks(forge.Success, forge.Pending)
	rollout := p.latestRollout()

	browser := w.server.Client(t)
	browser.CheckRedirect = nil
	browser.Jar, _ = cookiejar.New(nil) // never fails
	get := func(url string) (int, string) {
		res, err := browser.Get(url)
		w.must(err)
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		w.must(err)
		return res.StatusCode, string(body)
	}
	w.SetRole("cat", "read")
	w.gh.SetNamedVisitor("cat")
	_, page := get(rollout.URL)
	signIn := regexp.MustCompile(`/auth/github[^"]*`).FindString(page)
	status, page := get(w.server.URL + signIn)
	if status != http.StatusOK || !strings.Contains(page, "shown_value") {
		t.Fatalf("after the sign-in, the rollout's link gives %d:\n%s", status, page)
	}

	for _, s := range mustCall[v1.Rollout](w, v1.ShowRollout{Rollout: rollout.ID}).Stacks {
		if s.Key == "app" {
			continue
		}
		status, page := get(s.RunURL)
		if status != http.StatusOK || strings.Contains(page, "hidden_value") || strings.Contains(page, "shown_value") != (s.Key == "dns") {
			t.Errorf("the run of %s gives %d:\n%s", s.Key, status, page)
		}
		if status, _ := get(s.RunURL + "/logs/plan"); status != http.StatusForbidden {
			t.Errorf("a reader gets %d for the log of %s", status, s.Key)
		}
	}
	for _, path := range []string{"/v1/rollouts/" + rollout.ID, "/api/v2/account/details"} {
		if status, _ := get(w.server.URL + path); status != http.StatusUnauthorized {
			t.Errorf("a guest gets %d for %s", status, path)
		}
	}

	w.SetRole("cat", "none")
	w.waitUntil("the end of the access", func() (any, bool) {
		status, _ := get(rollout.URL)
		return status, status == http.StatusNotFound
	})
}
