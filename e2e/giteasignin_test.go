//go:build e2e

package e2e

import (
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
)

// signInWithGitea follows the link in the pull request's comment as its author.
func (j *journey) signInWithGitea(g *giteaServer) {
	j.logStep("Signing in with Gitea")
	var client struct {
		ID     string `json:"client_id"`
		Secret string `json:"client_secret"`
	}
	g.callApi("assize", "POST /user/applications/oauth2", object{"name": "Assize", "confidential_client": true,
		"redirect_uris": []string{"https://" + j.host + "/auth/gitea/callback"}}, &client)
	j.run(*assize, "forge", "add", "gitea", "--url", g.url, "--client-id", client.ID, "--client-secret-file", j.writeFile("secret", client.Secret))
	var teams v1.Page[v1.Team]
	j.check(j.api.Ask(j.t.Context(), v1.ListTeams{Organisation: "default"}, &teams))
	web, err := url.Parse(g.url)
	j.check(err)
	// This Gitea confirms no address, so the reader's own proves nothing.
	for _, address := range []string{"author@noreply." + web.Hostname(), "reader@example.test"} {
		j.check(j.api.Ask(j.t.Context(), v1.InviteMember{Organisation: "default", Email: address, Teams: []string{teams.Items[0].ID}}, nil))
	}

	link := regexp.MustCompile(`https://[^ (]+/rollouts/\w+`).FindString(j.conversation())
	for login, want := range map[string]string{"author": "Pull request #1", "reader": "assize member invite reader@noreply."} {
		if page := j.openAs(g, login, link); !strings.Contains(page, want) {
			j.t.Errorf("%s: want %q in:\n%s", login, want, page)
		}
	}
}

// openAs returns the page that a Gitea user gets for a link, after agreeing to sign in.
func (j *journey) openAs(g *giteaServer, login, link string) string {
	browser := *j.client
	browser.Jar, _ = cookiejar.New(nil) // never fails
	read := func(res *http.Response, err error) string {
		j.check(err)
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		j.check(err)
		return html.UnescapeString(string(body))
	}
	submit := func(page, path string, form url.Values) string {
		for _, input := range regexp.MustCompile(`<input type="hidden" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(page, -1) {
			form.Set(input[1], input[2])
		}
		return read(browser.PostForm(g.url+path, form))
	}
	submit(read(browser.Get(g.url+"/user/login")), "/user/login", url.Values{"user_name": {login}, "password": {g.password}})
	page := read(browser.Get(link))
	start := regexp.MustCompile(`href="(/auth/gitea[^"]*)"[^>]*>Sign in with Gitea`).FindStringSubmatch(page)
	if start == nil {
		j.t.Fatalf("%s does not offer Gitea:\n%s", link, page)
	}
	return submit(read(browser.Get("https://"+j.host+start[1])), "/login/oauth/grant", url.Values{"granted": {"true"}})
}
