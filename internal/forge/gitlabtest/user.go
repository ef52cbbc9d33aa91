package gitlabtest

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"

	gl "gitlab.com/gitlab-org/api/client-go/v3"
	"golang.org/x/oauth2"
)

// The roles of members.
const (
	Reporter   = gl.ReporterPermissions
	Developer  = gl.DeveloperPermissions
	Maintainer = gl.MaintainerPermissions
)

type user struct {
	gl.BasicUser
	token           string
	code, challenge string // the OAuth code and challenge of a sign-in in progress
}

func (s *Server) ensureUser(login string) *user {
	if s.users[login] == nil {
		s.users[login] = &user{BasicUser: gl.BasicUser{ID: s.newID(), Username: login, State: "active"}, token: "glpat-" + rand.Text()}
	}
	return s.users[login]
}

// Token returns a user's access token.
func (s *Server) Token(login string) string {
	defer s.lock()()
	return s.ensureUser(login).token
}

// AddMembers makes users direct members of a group or project.
func (s *Server) AddMembers(group string, role gl.AccessLevelValue, logins ...string) {
	defer s.lock()()
	if s.groups[group] == nil {
		s.groups[group] = map[string]gl.AccessLevelValue{}
	}
	for _, login := range logins {
		s.groups[group][s.ensureUser(login).Username] = role
	}
}

func (s *Server) authenticate(r *http.Request) *user {
	_, password, _ := r.BasicAuth()
	token := cmp.Or(r.Header.Get("Private-Token"), password, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	for _, u := range s.users {
		if u.token == token {
			return u
		}
	}
	return nil
}

// roleOf includes the roles that the project inherits.
func (p *Project) roleOf(u *user) (role gl.AccessLevelValue) {
	if p == nil || u == nil {
		return 0
	}
	for group := p.PathWithNamespace; group != "."; group = path.Dir(group) {
		role = max(role, p.server.groups[group][u.Username])
	}
	return role
}

func (s *Server) addUserRoutes() {
	s.handle("GET /user", 0, func(c *call) any {
		return gl.User{ID: c.user.ID, Username: c.user.Username, Email: c.user.Username + "@example.test", ConfirmedAt: s.now()}
	})
	s.handle("GET /user/emails", 0, func(c *call) any { return selectPage(c, []gl.Email{{Email: "unconfirmed@example.test"}}) })
	s.handle("GET /users", 0, func(c *call) any {
		if u := s.users[strings.ToLower(c.param("username"))]; u != nil {
			return []gl.BasicUser{u.BasicUser}
		}
		return []gl.BasicUser{}
	})

	member := func(route string, needs gl.AccessLevelValue, roleOf func(*call, *user) gl.AccessLevelValue) {
		s.handle(route, needs, func(c *call) any {
			for _, u := range s.users {
				if role := roleOf(c, u); u.ID == c.number("user") && role > 0 {
					return gl.ProjectMember{ID: u.ID, Username: u.Username, State: u.State, AccessLevel: role}
				}
			}
			return errNotFound
		})
	}
	member("GET /projects/{project}/members/all/{user}", Reporter, func(c *call, u *user) gl.AccessLevelValue { return c.project.roleOf(u) })
	member("GET /projects/{project}/members/{user}", Reporter, func(c *call, u *user) gl.AccessLevelValue {
		return s.groups[c.project.PathWithNamespace][u.Username]
	})
	member("GET /groups/{group}/members/{user}", 0, func(c *call, u *user) gl.AccessLevelValue { return s.groups[c.param("group")][u.Username] })
}

// addSignInRoutes adds the OAuth sign-in routes. They treat the cookie "user" as the browser's session, and accept any
// OAuth client.
func (s *Server) addSignInRoutes() {
	s.mux.HandleFunc("GET /oauth/authorize", func(w http.ResponseWriter, r *http.Request) {
		defer s.lock()()
		session, err := r.Cookie("user")
		if err != nil || r.FormValue("scope") != "read_user" {
			http.Error(w, "You need to sign in, or the scope is invalid.", http.StatusForbidden)
			return
		}
		u := s.ensureUser(session.Value)
		u.code, u.challenge = rand.Text(), r.FormValue("code_challenge")
		http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+url.Values{"code": {u.code}, "state": {r.FormValue("state")}}.Encode(), http.StatusFound)
	})
	s.mux.HandleFunc("POST /oauth/token", func(w http.ResponseWriter, r *http.Request) {
		defer s.lock()()
		for _, u := range s.users {
			if u.code == r.FormValue("code") && u.challenge == oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) {
				u.challenge = ""
				w.Header().Set("Content-Type", "application/json")
				fmt.Fprintf(w, `{"access_token":%q,"token_type":"Bearer"}`, u.token)
				return
			}
		}
		http.Error(w, "invalid_grant", http.StatusBadRequest)
	})
}
