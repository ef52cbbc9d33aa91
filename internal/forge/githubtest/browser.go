package githubtest

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/oauth2"
)

const clientID = "Iv1.test"

// SetVisitor sets the user whom browsers are signed in as. The first address is the
// primary one. Like Enterprise Server, the fake verifies none, except those that end in "!".
func (s *Server) SetVisitor(id int64, emails ...string) {
	defer s.lock()()
	var all []object
	for i, email := range emails {
		address, verified := strings.CutSuffix(email, "!")
		all = append(all, object{"email": address, "primary": i == 0, "verified": verified})
	}
	s.visitor = object{"id": id, "login": "visitor", "emails": all}
}

// SetNamedVisitor is [Server.SetVisitor] for a user who has a login and no email address.
func (s *Server) SetNamedVisitor(login string) {
	defer s.lock()()
	s.visitor = object{"id": UserID(login), "login": login, "emails": []object{}}
}

// OAuthClient returns the credentials with which the App signs users in.
func (s *Server) OAuthClient() (id, secret string) { return clientID, s.secret }

func (s *Server) browserRoutes() {
	s.Mux.HandleFunc("POST /organizations/{org}/settings/apps/new", s.acceptManifest)
	s.Handle("POST /app-manifests/{code}/conversions", "", func(c *Call) (int, any) {
		manifest := s.redeemCode(c.PathValue("code"))
		if manifest["redirect_url"] == nil {
			return notFound()
		}
		var webhookSecret any
		if manifest["hook_attributes"] != nil {
			webhookSecret = s.secret
		}
		return http.StatusCreated, object{"id": AppID, "slug": Slug, "html_url": s.URL + "/github-apps/" + Slug,
			"pem": PrivateKey(), "webhook_secret": webhookSecret, "client_id": clientID, "client_secret": s.secret}
	})
	s.Mux.HandleFunc("GET /login/oauth/authorize", func(w http.ResponseWriter, r *http.Request) {
		defer s.lock()()
		s.sendBack(w, r, r.FormValue("redirect_uri"), object{"challenge": r.FormValue("code_challenge"), "user": s.visitor})
	})
	s.Mux.HandleFunc("POST /login/oauth/access_token", s.createUserToken)
	asUser := func(route string, do func(c *Call, user object) any) {
		s.Handle(route, "", func(c *Call) (int, any) {
			if user := s.codes[c.Header.Get("Authorization")]; user != nil {
				return http.StatusOK, do(c, user)
			}
			return errorResponse(http.StatusUnauthorized, "Bad credentials")
		})
	}
	asUser("GET /user", func(_ *Call, user object) any { return object{"id": user["id"], "login": user["login"]} })
	asUser("GET /user/emails", func(c *Call, user object) any { return c.requestedPage(user["emails"].([]object)) })
}

func (s *Server) acceptManifest(w http.ResponseWriter, r *http.Request) {
	defer s.lock()()
	var manifest object
	err := json.Unmarshal([]byte(r.PostFormValue("manifest")), &manifest)
	permissions, _ := manifest["default_permissions"].(object)
	delete(permissions, "emails") // each user grants this permission, not an installation
	if err != nil || len(stringField(manifest, "name")) > 34 || !validWebhook(manifest) || !maps.Equal(permissions, grantedPermissions()) {
		http.Error(w, "Invalid GitHub App configuration", http.StatusUnprocessableEntity)
		return
	}
	s.sendBack(w, r, stringField(manifest, "redirect_url"), manifest)
}

// validWebhook reports whether an App manifest has neither a webhook nor events, or has a webhook whose host is not
// local.
func validWebhook(manifest object) bool {
	if manifest["hook_attributes"] == nil {
		return manifest["default_events"] == nil
	}
	u, err := url.Parse(stringField(manifest["hook_attributes"], "url"))
	return err == nil && !slices.Contains([]string{"", "localhost", "127.0.0.1", "::1"}, u.Hostname())
}

func (s *Server) sendBack(w http.ResponseWriter, r *http.Request, to string, grant object) {
	code := rand.Text()
	s.codes[code] = grant
	http.Redirect(w, r, to+"?"+url.Values{"code": {code}, "state": {r.FormValue("state")}}.Encode(), http.StatusFound)
}

func (s *Server) redeemCode(code string) object {
	defer delete(s.codes, code)
	return s.codes[code]
}

// createUserToken reports errors with status 200, like GitHub.
func (s *Server) createUserToken(w http.ResponseWriter, r *http.Request) {
	defer s.lock()()
	w.Header().Set("Content-Type", "application/x-www-form-urlencoded")
	grant := s.redeemCode(r.FormValue("code"))
	if grant["challenge"] != oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) || r.FormValue("client_id") != clientID || r.FormValue("client_secret") != s.secret {
		fmt.Fprint(w, "error=bad_verification_code")
		return
	}
	token := "ghu_" + rand.Text()
	s.codes["Bearer "+token] = grant["user"].(object)
	fmt.Fprint(w, "token_type=bearer&access_token="+token)
}
