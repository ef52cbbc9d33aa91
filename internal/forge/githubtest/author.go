package githubtest

import (
	"crypto/rand"
	"encoding/base64"
	"net/http"
	"path"
	"strings"
)

// EnableAuthor adds the routes that open pull requests, and returns a writer's token.
// Call it at most once per server.
func (r *Repository) EnableAuthor(login string) string {
	const repo = " /repos/{owner}/{repo}"
	s, secret := r.server, "ghp_"+rand.Text()
	defer s.lock()()
	r.roles[login] = "write"
	s.tokens[secret] = token{login: login, installation: s.installations[path.Dir(r.Name)], permissions: object{"contents": "write", "pull_requests": "write", "checks": "read"}}
	s.Handle("GET"+repo+"/git/ref/{ref...}", "contents:read", func(c *Call) (int, any) {
		return http.StatusOK, object{"object": object{"sha": r.RunGit("rev-parse", c.PathValue("ref"))}}
	})
	s.Handle("POST"+repo+"/git/refs", "contents:write", func(c *Call) (int, any) {
		return http.StatusCreated, object{"object": object{"sha": r.pushBranch(strings.TrimPrefix(stringField(c.Body, "ref"), "refs/heads/"), stringField(c.Body, "sha"))}}
	})
	s.Handle("DELETE"+repo+"/git/refs/{ref...}", "contents:write", func(c *Call) (int, any) {
		r.RunGit("update-ref", "-d", "refs/"+c.PathValue("ref"))
		return http.StatusNoContent, nil
	})
	s.Handle("PUT"+repo+"/contents/{path...}", "contents:write", s.withoutLock(func(c *Call) (int, any) {
		content, err := base64.StdEncoding.DecodeString(stringField(c.Body, "content"))
		if err != nil {
			return errorResponse(http.StatusUnprocessableEntity, "content is not valid Base64")
		}
		return http.StatusCreated, object{"commit": object{"sha": r.Commit(stringField(c.Body, "branch"), map[string]string{c.PathValue("path"): string(content)})}}
	}))
	s.Handle("POST"+repo+"/pulls", "pull_requests:write", s.withoutLock(func(c *Call) (int, any) {
		return http.StatusCreated, object{"number": r.Open(login, stringField(c.Body, "head"))}
	}))
	s.Handle("PATCH"+repo+"/pulls/{pull_number}", "pull_requests:write", s.withoutLock(func(c *Call) (int, any) {
		if c.Body["state"] == "closed" {
			r.Close(int(c.pathNumber("pull_number")))
		}
		return http.StatusOK, object{"number": c.pathNumber("pull_number")}
	}))
	return secret
}

// withoutLock lets a handler use the methods that act as a person.
func (s *Server) withoutLock(do func(*Call) (int, any)) func(*Call) (int, any) {
	return func(c *Call) (int, any) {
		s.mu.Unlock()
		defer s.mu.Lock()
		return do(c)
	}
}
