package github

import (
	"net/http"

	"github.com/assize-iac/assize/internal/forge"
)

// Kind returns the package's registration.
func Kind() forge.Kind {
	return forge.Kind{
		Name: forge.GitHub, Product: "GitHub", DefaultURL: forge.GitHubURL, App: true, Provider: describeProvider,
		NewHost: func(c forge.Connection, secrets forge.Credentials, transport http.RoundTripper) (forge.Host, error) {
			return New(c, secrets, transport)
		},
		NewAuthor: func(web, repository, token string) (forge.Author, error) {
			return NewAuthor(web, repository, token), nil
		},
	}
}

func describeProvider(web string) forge.Provider {
	if web == forge.GitHubURL {
		return forge.Provider{ID: "github", Name: "GitHub", API: "https://api.github.com"}
	}
	return forge.Provider{ID: "github_enterprise", Name: "GitHub Enterprise", API: web + "/api/v3"}
}
