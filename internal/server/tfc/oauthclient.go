package tfc

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/server/postgres"
)

func oauthClients() []route {
	n := oauthClientNoun()
	return []route{
		{pattern: "GET /api/v2/organizations/{organisation}/oauth-clients", do: listOAuthClients},
		{pattern: "POST /api/v2/organizations/{organisation}/oauth-clients", do: createOAuthClient},
		{pattern: "GET /api/v2/oauth-clients/{id}", do: readOAuthClient},
		{pattern: "PATCH /api/v2/oauth-clients/{id}", do: n.handleUpdate},
		{pattern: "DELETE /api/v2/oauth-clients/{id}", do: n.handleRemove},
		{pattern: "POST /api/v2/oauth-clients/{id}/relationships/projects", do: n.linkHandler("projects", "projects")},
		{pattern: "DELETE /api/v2/oauth-clients/{id}/relationships/projects", do: n.unlinkHandler("projects", "projects")},
	}
}

// An oauthClientDoc describes a connection to a VCS host. Its secrets are write-only.
type oauthClientDoc struct {
	ID                  string              `jsonapi:"primary,oauth-clients"`
	OAuthToken          *string             `jsonapi:"attr,oauth-token-string,omitempty"`
	Secret              *string             `jsonapi:"attr,secret"`
	PrivateKey          *string             `jsonapi:"attr,private-key,omitempty"`
	ServiceProviderName string              `jsonapi:"attr,service-provider-display-name"`
	CreatedAt           time.Time           `jsonapi:"attr,created-at,iso8601"`
	Settings            oauthClientSettings `jsonapi:"attr,*"`
	Organisation        *organisationDoc    `jsonapi:"relation,organization"`
	OAuthTokens         []*oauthTokenRef    `jsonapi:"relation,oauth-tokens"`
	Projects            []*projectRef       `jsonapi:"relation,projects"`
}

type oauthTokenRef struct {
	ID string `jsonapi:"primary,oauth-tokens"`
}

// oauthClientSettings are a client's stored non-secret settings.
type oauthClientSettings struct {
	Name               *string `json:"name"`
	APIURL             string  `json:"api-url"`
	HTTPURL            string  `json:"http-url"`
	Key                string  `json:"key"`
	RSAPublicKey       string  `json:"rsa-public-key"`
	ServiceProvider    string  `json:"service-provider"`
	OrganisationScoped *bool   `json:"organization-scoped"`
}

// serviceProviders returns the display names of the VCS providers.
func serviceProviders() map[string]string {
	return map[string]string{"ado_server": "Azure DevOps Server", "ado_services": "Azure DevOps Services",
		"bitbucket_data_center": "Bitbucket Data Center", "bitbucket_hosted": "Bitbucket Cloud",
		"bitbucket_server": "Bitbucket Server", "bitbucket_server_legacy": "Bitbucket Server",
		"github": "GitHub", "github_enterprise": "GitHub Enterprise", "gitlab_hosted": "GitLab",
		"gitlab_community_edition": "GitLab Community Edition", "gitlab_enterprise_edition": "GitLab Enterprise Edition"}
}

func oauthClientNoun() resourceType[oauthClientDoc, oauthClientSettings] {
	return resourceType[oauthClientDoc, oauthClientSettings]{kind: postgres.OAuthClient, put: putOAuthClient, show: showOAuthClient}
}

// createOAuthClient ignores projects outside the organisation, as clients expect. That is safe,
// since it only narrows access.
func createOAuthClient(r *request) (apiResponse, error) {
	var sent oauthClientDoc
	settings, err := r.decodeChange(&sent)
	if err != nil {
		return apiResponse{}, err
	}
	err = r.view(func(v *postgres.View) error {
		o, err := r.organisationFromPath(v)
		if err != nil {
			return err
		}
		existing, err := v.Projects(r.Context(), r.who, o.ID)
		sent.Projects = slices.DeleteFunc(sent.Projects, func(ref *projectRef) bool {
			return !slices.ContainsFunc(existing, func(p postgres.Project) bool { return p.ID == ref.ID })
		})
		return err
	})
	if err != nil {
		return apiResponse{}, err
	}
	doc, err := oauthClientNoun().createResource(r, inOrganisation, &sent, settings)
	return createdResponse(doc), err
}

func putOAuthClient(r *request, d *postgres.Resource, s *oauthClientSettings, was oauthClientSettings, sent *oauthClientDoc) error {
	if was.ServiceProvider != "" {
		s.ServiceProvider = was.ServiceProvider
	}
	for name, secret := range map[string]*string{"token": sent.OAuthToken, "secret": sent.Secret, "private_key": sent.PrivateKey} {
		if secret == nil {
			continue
		}
		if err := r.control.EncryptSecret(r.Context(), d, name, *secret); err != nil {
			return err
		}
	}
	d.Links["projects"] = idsIfSent(d.Links["projects"], sent.Projects, func(r *projectRef) string { return r.ID })
	return s.validate(d)
}

// validate rejects a client whose settings cannot work.
func (s oauthClientSettings) validate(d *postgres.Resource) error {
	bitbucket := slices.Contains([]string{"bitbucket_server", "bitbucket_data_center"}, s.ServiceProvider)
	switch {
	case serviceProviders()[s.ServiceProvider] == "":
		return invalidError("invalid service provider")
	case !isAddress(s.APIURL) || !isAddress(s.HTTPURL):
		return invalidError("invalid api-url or http-url: must start with https:// or http:// and contain no password")
	case d.Secrets["token"] == nil && !bitbucket:
		return invalidError("the token of the service provider is missing")
	case d.Secrets["secret"] != nil && bitbucket && s.Key == "":
		return invalidError("the consumer key of the service provider is missing")
	}
	return nil
}

// isAddress reports whether text is an absolute HTTP(S) URL. It must have no password, because URLs are displayed.
func isAddress(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" && u.User == nil && len(text) <= 2048
}

func showOAuthClient(_ *request, _ *postgres.View, d postgres.Resource, s oauthClientSettings) (*oauthClientDoc, error) {
	if s.OrganisationScoped == nil {
		whole := true
		s.OrganisationScoped = &whole
	}
	doc := &oauthClientDoc{ID: d.ID, ServiceProviderName: serviceProviders()[s.ServiceProvider], CreatedAt: d.Created, Settings: s,
		Organisation: &organisationDoc{ID: d.OrganisationName},
		Projects:     refsTo(d.Links["projects"], func(id string) *projectRef { return &projectRef{ID: id} })}
	if d.Secrets["token"] != nil {
		doc.OAuthTokens = []*oauthTokenRef{{ID: "ot_" + strings.TrimPrefix(d.ID, string(postgres.OAuthClient))}}
	}
	return doc, nil
}
