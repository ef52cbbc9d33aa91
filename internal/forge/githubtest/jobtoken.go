package githubtest

import (
	"crypto/rand"
	"net/http"
	"path"
)

// EnableJob returns the token of a job in GitHub Actions, and adds the routes that only jobs use. Call it once for a server.
func (r *Repository) EnableJob() string {
	s, secret := r.server, "ghs_"+rand.Text()
	defer s.lock()()
	s.tokens[secret] = token{login: "github-actions[bot]", installation: s.installations[path.Dir(r.Name)], permissions: object{"pull_requests": "write"}}
	s.Handle("GET /repos/{owner}/{repo}/commits/{commit_sha}/pulls", "pull_requests:read", func(c *Call) (int, any) {
		var found []object
		for _, p := range c.Repository.issues {
			if commit := c.PathValue("commit_sha"); commit != p.head && commit != p.mergeCommit {
				continue
			}
			document := c.Repository.pullDocument(p)
			if p.mergedBy != "" {
				document["merged_at"] = formatTimestamp(p.mergedAt)
			}
			found = append(found, document)
		}
		return http.StatusOK, c.requestedPage(found)
	})
	return secret
}
