package forge

import (
	"context"
	"net/http"
)

// The names of the kinds of forge.
const (
	GitHub = "github"
	Gitea  = "gitea"
	GitLab = "gitlab"
)

// A Kind is the registration of a forge's package.
type Kind struct {
	Name       string
	Product    string // for display
	DefaultURL string
	App        bool // the forge is accessed as an App, not with an account's token

	// NewHost does not contact the forge.
	NewHost   func(Connection, Credentials, http.RoundTripper) (Host, error)
	NewAuthor func(web, repository, token string) (Author, error)
	// Provider describes the forge at a URL as HCP Terraform's API does.
	Provider func(web string) Provider
}

// A Provider is a VCS provider of HCP Terraform.
type Provider struct{ ID, Name, API string }

// An Author acts on a forge as a user with write access.
type Author interface {
	// Propose adds a file on a new branch and opens a pull request against the default branch.
	Propose(ctx context.Context, branch, title, file string, content []byte) (number int, commit string, err error)
	Comment(ctx context.Context, number int, body string) error
	// Checks returns the state and URL of the checks of that name, newest first.
	Checks(ctx context.Context, commit, name string) ([]Check, error)
	// Withdraw closes a pull request, unless its number is 0, and deletes its branch.
	Withdraw(ctx context.Context, number int, branch string) error
}
