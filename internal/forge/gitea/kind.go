package gitea

import (
	"net/http"

	"github.com/assize-iac/assize/internal/forge"
)

// Kind returns the package's registration.
func Kind() forge.Kind {
	return forge.Kind{
		Name: forge.Gitea, Product: "Gitea",
		NewHost: func(c forge.Connection, secrets forge.Credentials, transport http.RoundTripper) (forge.Host, error) {
			return New(c, secrets, transport), nil
		},
		NewAuthor: func(web, repository, token string) (forge.Author, error) {
			return NewAuthor(web, repository, token), nil
		},
		Provider: func(web string) forge.Provider {
			return forge.Provider{ID: "gitea", Name: "Gitea", API: web + "/api/v1"}
		},
	}
}
