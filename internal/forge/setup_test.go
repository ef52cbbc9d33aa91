//go:build integration

package forge_test

import (
	"html"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

// newBrowser returns a client that keeps cookies, signed in unless token is empty.
func (w world) newBrowser(token string) *http.Client {
	b := w.Client(w.t)
	b.Jar, _ = cookiejar.New(nil) // never fails
	if token != "" {
		w.expectResponse(303, "/")(b.PostForm(w.URL+"/login", url.Values{"token": {token}}))
	}
	return b
}

func TestSetupAndSignIn(t *testing.T) {
	w := newWorld(t)
	user := callAPI[v1.Member](w, v1.CreateMember{Organisation: w.Organisation, Name: "member"})
	admin, member, guest := w.newBrowser(w.Token), w.newBrowser(user.Token), w.newBrowser("")
	form := url.Values{"organisation": {w.Organisation}, "owner": {"acme"}, "url": {w.fake.URL + "/"}, "sign_in": {"on"}}
	w.expectResponse(303, "/login")(guest.Get(w.URL + "/setup"))
	w.expectResponse(404, "not enabled")(guest.Get(w.URL + "/auth/github"))
	w.expectResponse(403, "forge:admin")(member.Get(w.URL + "/setup"))
	w.expectResponse(403, "")(member.PostForm(w.URL+"/setup", form))

	w.expectResponse(200, "sign in with GitHub")(admin.Get(w.URL + "/setup"))
	page := w.expectResponse(200, "The server polls")(admin.PostForm(w.URL+"/setup", form))
	found := regexp.MustCompile(`action="(.*)">\s*<input type="hidden" name="manifest" value="(.*)"`).FindStringSubmatch(html.UnescapeString(page))
	back := w.expectResponse(302, "/setup/callback")(admin.PostForm(found[1], url.Values{"manifest": {found[2]}}))
	w.expectResponse(422, "does not match")(admin.Get(back + "x"))
	w.expectResponse(422, "does not match")(w.newBrowser(w.Token).Get(back))
	w.expectResponse(303, "/installations/new")(admin.Get(back))
	w.expectResponse(422, "does not match")(admin.Get(back))
	w.expectResponse(200, "assize repo connect")(admin.Get(w.URL + "/setup/installed?installation_id=1"))
	callAPI[v1.Repository](w, v1.ConnectRepository{Organisation: w.Organisation, Name: "acme/infra"})
	w.expectResponse(409, "already exists")(admin.PostForm(w.URL+"/setup", form))

	// Replacing the key leaves sign-in on.
	app := v1.SaveForge{Organisation: w.Organisation, Name: "github", Kind: "github", URL: w.fake.URL, AppID: githubtest.AppID, PrivateKey: githubtest.PrivateKey()}
	callAPI[v1.Forge](w, app)
	w.expectResponse(200, "/auth/github")(guest.Get(w.URL + "/login"))
	callback := func(emails ...string) string {
		w.fake.SetVisitor(7, emails...)
		authorize := w.expectResponse(303, w.fake.URL)(guest.Get(w.URL + "/auth/github?next=/setup"))
		return w.expectResponse(302, "/auth/github/callback")(guest.Get(authorize))
	}
	callAPI[any](w, v1.InviteMember{Organisation: w.Organisation, Email: "work@example.test"})
	w.expectResponse(403, "no verified email")(guest.Get(callback("work@example.test")))
	w.expectResponse(403, "not been invited")(guest.Get(callback("home@example.test!", "work@example.test")))
	w.expectResponse(422, "does not match")(member.Get(callback("work@example.test!")))
	for range 2 {
		w.expectResponse(303, "/setup")(guest.Get(callback("home@example.test!", "work@example.test!")))
		w.expectResponse(403, "work@example.test")(guest.Get(w.URL + "/setup"))
	}
	w.expectResponse(404, "not enabled")(guest.Get(w.URL + "/auth/gitea"))

	// Enterprise Server verifies no address. Replacing the key keeps the trust.
	w.expectResponse(403, "--trust-emails")(guest.Get(callback("work@example.test")))
	for _, app.TrustEmails = range []bool{true, false} {
		callAPI[v1.Forge](w, app)
		w.expectResponse(303, "/setup")(guest.Get(callback("work@example.test")))
	}
	w.expectRefusal(v1.SaveForge{Organisation: w.Organisation, Name: "other", Kind: "gitea", URL: w.fake.URL, Token: "t", TrustEmails: true}, "only for sign-in with")

	app.DisableSignIn = true
	callAPI[v1.Forge](w, app)
	w.expectResponse(404, "not enabled")(guest.Get(w.URL + "/auth/github"))
}
