package v1

import "time"

// A Forge is an organisation's connection to GitHub, GitLab or Gitea. Its credentials are never returned.
type Forge struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Kind    string `json:"kind" doc:"github, gitlab or gitea"`
	URL     string `json:"url"`
	Account string `json:"account" doc:"the GitHub App's slug, or the account's login"`
	SignIn  bool   `json:"sign_in" doc:"whether users of the server sign in with this forge"`
}

// SaveForge adds a forge, or replaces the credentials of the forge with that name.
type SaveForge struct {
	Organisation  string `path:"organisation" json:"-" doc:"name of the organisation"`
	Name          string `json:"name" doc:"1 to 90 letters, digits, - and _"`
	Kind          string `json:"kind" doc:"github, gitlab or gitea"`
	URL           string `json:"url,omitempty" doc:"of the web interface; by default https://github.com or https://gitlab.com"`
	Token         string `json:"token,omitempty" doc:"GitLab and Gitea: access token"`
	AppID         int64  `json:"app_id,omitempty" doc:"GitHub: App ID"`
	PrivateKey    string `json:"private_key,omitempty" max:"16000" doc:"GitHub: in PEM format"`
	WebhookSecret string `json:"webhook_secret,omitempty" doc:"GitHub: webhook secret"`
	ClientID      string `json:"client_id,omitempty" doc:"of the OAuth client; enables sign-in; only for site administrators"`
	ClientSecret  string `json:"client_secret,omitempty" doc:"required with client_id"`
	DisableSignIn bool   `json:"disable_sign_in,omitempty" doc:"turns sign-in off"`
	TrustEmails   bool   `json:"trust_emails,omitempty" doc:"GitHub Enterprise Server, self-managed GitLab and Gitea: sign-in accepts unverified email addresses"`
}

// Route returns the method and path.
func (SaveForge) Route() string { return "POST /v1/organisations/{organisation}/forges" }

// ListForges lists forges by name.
type ListForges struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListForges) Route() string { return "GET /v1/organisations/{organisation}/forges" }

// DeleteForge deletes a forge that has no connected repositories.
type DeleteForge struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Forge        string `path:"forge" json:"-" doc:"name of the forge"`
}

// Route returns the method and path.
func (DeleteForge) Route() string { return "DELETE /v1/organisations/{organisation}/forges/{forge}" }

// SyncForge updates the names and installations of connected repositories.
type SyncForge struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Forge        string `json:"forge,omitempty" doc:"name of the forge; optional if there is only one"`
}

// Route returns the method and path.
func (SyncForge) Route() string { return "POST /v1/organisations/{organisation}/forge-syncs" }

// ForgeSync is the result of [SyncForge].
type ForgeSync struct {
	Repositories []string `json:"repositories" doc:"owner/name of each repository that the credentials can access"`
}

// A Repository is a repository whose pull requests the server plans and applies.
type Repository struct {
	ID           string `json:"id"`
	Name         string `json:"name" doc:"owner/name"`
	URL          string `json:"url"`
	Forge        string `json:"forge" doc:"ID of the forge"`
	Project      string `json:"project" doc:"ID of the project that gets its stacks"`
	Executor     string `json:"executor" doc:"sandbox or actions"`
	Inaccessible bool   `json:"inaccessible" doc:"the last sync did not find it on the forge"`
	Secrets      string `json:"secrets" doc:"which secrets the plans of unapproved pull requests get: chosen, always (all) or after-approval (none)"`
	PlanOnly     bool   `json:"plan_only,omitempty" doc:"pull requests are planned, and nothing is locked or applied"`

	LastWebhook    time.Time `json:"last_webhook,omitzero" doc:"in lists: when its last webhook arrived at the server's current address"`
	WebhookProblem string    `json:"webhook_problem,omitempty" doc:"in lists: why no webhook arrives"`
	WebhookHint    string    `json:"webhook_hint,omitempty" doc:"the next step for webhook_problem"`
}

// The values of [Repository.Secrets].
const (
	SecretsChosen        = "chosen"
	SecretsAlways        = "always"
	SecretsAfterApproval = "after-approval"
)

// ConnectRepository connects a repository to a project. Repeating it changes the executor
// or secrets, or accepts a transfer to another owner.
type ConnectRepository struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Name         string `json:"name" doc:"owner/name"`
	Forge        string `json:"forge,omitempty" doc:"name of the forge; optional if there is only one"`
	Project      string `json:"project,omitempty" doc:"ID of a project; the default project if omitted"`
	Executor     string `json:"executor,omitempty" doc:"sandbox (the default) or actions"`
	Secrets      string `json:"secrets,omitempty" doc:"chosen (the default), always or after-approval; if omitted, a connected repository keeps its value"`
	PlanOnly     *bool  `json:"plan_only,omitempty" doc:"true only plans a new repository, and false turns its applies on; if omitted, it keeps its value"`
}

// Route returns the method and path.
func (ConnectRepository) Route() string { return "POST /v1/organisations/{organisation}/repositories" }

// ListRepositories lists connected repositories by name.
type ListRepositories struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListRepositories) Route() string { return "GET /v1/organisations/{organisation}/repositories" }

// DisconnectRepository deletes a repository's rollouts. Its stacks, state and variables remain.
type DisconnectRepository struct {
	Repository string `path:"repository" json:"-" doc:"ID of the repository"`
	Force      bool   `query:"force" json:"-" doc:"also if pull requests hold locks"`
}

// Route returns the method and path.
func (DisconnectRepository) Route() string { return "DELETE /v1/repositories/{repository}" }

// RepositorySources lists where a repository's submodules and Git LFS files may come from.
type RepositorySources struct {
	Sources []string `json:"sources" doc:"sorted URLs; a final * matches any one name"`
}

// ShowRepositorySources returns a repository's [RepositorySources].
type ShowRepositorySources struct {
	Repository string `path:"repository" json:"-" doc:"ID of the repository"`
}

// Route returns the method and path.
func (ShowRepositorySources) Route() string { return "GET /v1/repositories/{repository}/sources" }

// ChangeRepositorySources adds to and removes from a repository's [RepositorySources].
type ChangeRepositorySources struct {
	Repository string   `path:"repository" json:"-" doc:"ID of the repository"`
	Allow      []string `json:"allow,omitempty" doc:"each is OWNER/NAME or OWNER/* on the repository's forge, or a URL"`
	Disallow   []string `json:"disallow,omitempty" doc:"entries to remove, in the same forms"`
}

// Route returns the method and path.
func (ChangeRepositorySources) Route() string { return "PATCH /v1/repositories/{repository}/sources" }
