package githubtest

import (
	"crypto/rand"
	"path"
)

// EnableJob returns the token of a job in GitHub Actions.
func (r *Repository) EnableJob() string {
	s, secret := r.server, "ghs_"+rand.Text()
	defer s.lock()()
	s.tokens[secret] = token{login: "github-actions[bot]", installation: s.installations[path.Dir(r.Name)], permissions: object{"pull_requests": "write"}}
	return secret
}
