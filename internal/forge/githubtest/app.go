package githubtest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// The identity of the App.
const (
	AppID = 4242
	Slug  = "assize-test"
	Bot   = Slug + "[bot]"
)

var appKey = sync.OnceValue(func() *rsa.PrivateKey {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		panic(err)
	}
	return key
})

// PrivateKey returns the App's key in PEM format.
func PrivateKey() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(appKey())}))
}

func (s *Server) publicKey() *rsa.PublicKey {
	if s.restoredKey != nil {
		return s.restoredKey
	}
	return &appKey().PublicKey
}

// grantedPermissions returns the permissions that docs/guides/forges.md asks for.
func grantedPermissions() object {
	return object{"actions": "write", "checks": "write", "contents": "write", "issues": "write", "members": "read", "merge_queues": "read", "metadata": "read", "pull_requests": "write", "statuses": "read"}
}

func hasPermission(have object, name string, level any) bool {
	return have[name] == "write" || have[name] == level
}

type token struct {
	login        string // "" for the App
	installation int64
	repositories []any // IDs; nil for all
	permissions  object
}

func (t token) coversRepository(r *Repository) bool {
	return r != nil && t.installation != 0 && t.installation == r.server.installations[path.Dir(r.Name)] &&
		(t.repositories == nil || slices.Contains(t.repositories, any(float64(r.ID))))
}

// authorizeCall returns status 0 if the call may proceed.
func (s *Server) authorizeCall(c *Call, needs string) (int, any) {
	shown := strings.TrimPrefix(c.Header.Get("Authorization"), "Bearer ")
	if needs == "" || needs == "jwt" && s.validJWT(shown) {
		return 0, nil
	}
	if c.token = s.tokens[shown]; c.token.installation == 0 || needs == "jwt" {
		return errorResponse(http.StatusUnauthorized, "Bad credentials")
	}
	if name := c.PathValue("repo"); name != "" {
		if c.Repository = s.findRepository(c.PathValue("owner") + "/" + name); !c.token.coversRepository(c.Repository) {
			return notFound()
		}
	}
	if name, level, _ := strings.Cut(needs, ":"); name != "metadata" && !hasPermission(c.token.permissions, name, level) {
		return errorResponse(http.StatusForbidden, "Resource not accessible by integration")
	}
	return 0, nil
}

func (s *Server) validJWT(shown string) bool {
	var claims jwt.RegisteredClaims
	_, err := jwt.ParseWithClaims(shown, &claims, func(*jwt.Token) (any, error) { return s.publicKey(), nil },
		jwt.WithValidMethods([]string{"RS256"}), jwt.WithIssuer(strconv.Itoa(AppID)), jwt.WithExpirationRequired(), jwt.WithIssuedAt())
	return err == nil && claims.IssuedAt != nil && time.Until(claims.ExpiresAt.Time) <= 10*time.Minute
}

func (s *Server) appRoutes() {
	s.Handle("GET /app", "jwt", func(*Call) (int, any) { return http.StatusOK, object{"id": AppID, "slug": Slug} })
	s.Handle("GET /app/hook/config", "jwt", func(*Call) (int, any) { return http.StatusOK, object{"url": s.hooks.url} })
	s.Handle("PATCH /app/hook/config", "jwt", func(c *Call) (int, any) {
		s.hooks.url = stringField(c.Body, "url")
		return http.StatusOK, object{"url": s.hooks.url}
	})
	s.Handle("GET /app/installations", "jwt", func(c *Call) (int, any) {
		var all []object
		for _, id := range slices.Sorted(maps.Values(s.installations)) {
			all = append(all, object{"id": id, "suspended_at": nil})
		}
		return http.StatusOK, c.requestedPage(all)
	})
	s.Handle("POST /app/installations/{installation_id}/access_tokens", "jwt", s.createToken)
	s.Handle("GET /installation/repositories", "metadata:read", func(c *Call) (int, any) {
		var all []object
		for _, r := range s.repositories {
			if c.token.coversRepository(r) {
				all = append(all, r.document())
			}
		}
		return http.StatusOK, object{"total_count": len(all), "repositories": c.requestedPage(all)}
	})
	s.Handle("GET /repos/{owner}/{repo}", "metadata:read", func(c *Call) (int, any) { return http.StatusOK, c.Repository.document() })
	s.Handle("GET /repos/{owner}/{repo}/collaborators/{username}/permission", "metadata:read", func(c *Call) (int, any) {
		role, ok := c.Repository.roles[c.PathValue("username")]
		// GitHub reports no access for a bot, whatever its App's permissions are.
		if strings.HasSuffix(c.PathValue("username"), "[bot]") {
			return http.StatusOK, object{"role_name": "", "permission": "none"}
		}
		if !ok && c.Repository.public {
			role = "read"
		} else if !ok {
			return notFound()
		}
		permission := strings.NewReplacer("maintain", "write", "triage", "read").Replace(role)
		return http.StatusOK, object{"role_name": role, "permission": permission, "user": userDocument(c.PathValue("username"))}
	})
	s.Handle("GET /repos/{owner}/{repo}/collaborators/{username}", "metadata:read", func(c *Call) (int, any) {
		if role := c.Repository.roles[c.PathValue("username")]; role == "" || role == "none" {
			return notFound()
		}
		return http.StatusNoContent, nil
	})
	s.Handle("GET /orgs/{org}/teams/{team_slug}/memberships/{username}", "members:read", func(c *Call) (int, any) {
		org := c.PathValue("org")
		if s.installations[org] != c.token.installation || !slices.Contains(s.teams[org+"/"+c.PathValue("team_slug")], c.PathValue("username")) {
			return notFound()
		}
		return http.StatusOK, object{"state": "active", "role": "member"}
	})
}

func (s *Server) createToken(c *Call) (int, any) {
	t := token{installation: c.pathNumber("installation_id"), permissions: s.permissions}
	if !slices.Contains(slices.Collect(maps.Values(s.installations)), t.installation) {
		return notFound()
	}
	if wanted, ok := c.Body["permissions"].(object); ok {
		t.permissions = wanted
	}
	for name, level := range t.permissions {
		if !hasPermission(s.permissions, name, level) {
			return errorResponse(http.StatusUnprocessableEntity, "The permissions requested are not granted to this installation.")
		}
	}
	if t.repositories, _ = c.Body["repository_ids"].([]any); t.repositories != nil && !slices.ContainsFunc(s.repositories, t.coversRepository) {
		return errorResponse(http.StatusUnprocessableEntity, "There is at least one repository that is not accessible to the parent installation.")
	}
	secret := fmt.Sprintf("ghs_%d_%s.%s.%s", AppID, rand.Text(), strings.Repeat("x", 456), rand.Text())
	s.tokens[secret] = t
	return http.StatusCreated, object{"token": secret, "expires_at": formatTimestamp(time.Now().Add(s.tokenLife)), "permissions": t.permissions}
}

// SetTokenLife sets how long new installation tokens claim to be valid.
func (s *Server) SetTokenLife(life time.Duration) {
	defer s.lock()()
	s.tokenLife = life
}

// SetPermission changes one of the App's permissions to "read", "write" or "" for none.
func (s *Server) SetPermission(name, level string) {
	defer s.lock()()
	s.permissions = maps.Clone(s.permissions) // existing tokens keep theirs
	s.permissions[name] = level
}

// SetTeam sets the members of org/team.
func (s *Server) SetTeam(team string, logins ...string) {
	defer s.lock()()
	s.teams[team] = logins
}

// SetInstalled installs the App on an account under a new ID, or uninstalls it.
func (s *Server) SetInstalled(account string, installed bool) {
	defer s.lock()()
	id, action := s.installations[account], "deleted"
	maps.DeleteFunc(s.tokens, func(_ string, t token) bool { return t.installation == id })
	delete(s.installations, account)
	if installed {
		id, action = s.newID(), "created"
		s.installations[account] = id
	}
	s.emitEvent("installation", object{"action": action, "installation": object{"id": id}})
}
