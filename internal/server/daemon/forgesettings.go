package daemon

import (
	"cmp"
	"io"
	"net"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ForgeSettings name a forge and repositories that the server connects when it starts.
type ForgeSettings struct {
	Kind          string
	URL           string
	Token         string // ignored without Kind, because CI jobs and the forge canary test read the same environment variable
	TokenFile     string
	AppID         string
	KeyFile       string
	WebhookSecret string
	Repositories  string // comma-separated
	PlanOnly      bool
}

const repositoriesMax = 100

func (s *ForgeSettings) flagTable() []Setting {
	return []Setting{
		{Flag: "forge", Variable: "ASSIZE_FORGE", Value: textValue{&s.Kind, "KIND"}, Meaning: "forge to add at the start: github, gitlab or gitea"},
		{Flag: "forge-url", Variable: "ASSIZE_FORGE_URL", Value: textValue{&s.URL, "URL"}, Meaning: "address of --forge; it needs no --allow-network", Default: "github.com or gitlab.com"},
		{Variable: "ASSIZE_FORGE_TOKEN", Value: textValue{&s.Token, "TOKEN"}, secret: true, Meaning: "access token for --forge gitlab or gitea"},
		{Flag: "forge-token-file", Variable: "ASSIZE_FORGE_TOKEN_FILE", Value: textValue{&s.TokenFile, "FILE"}, Meaning: "file with the access token; it overrides ASSIZE_FORGE_TOKEN"},
		{Flag: "forge-app-id", Variable: "ASSIZE_FORGE_APP_ID", Value: textValue{&s.AppID, "ID"}, Meaning: "ID of the App for --forge github"},
		{Flag: "forge-key-file", Variable: "ASSIZE_FORGE_KEY_FILE", Value: textValue{&s.KeyFile, "FILE"}, Meaning: "private key of the GitHub App (PEM)"},
		{Variable: "ASSIZE_FORGE_WEBHOOK_SECRET", Value: textValue{&s.WebhookSecret, "SECRET"}, secret: true, Meaning: "webhook secret of the GitHub App"},
		{Flag: "repositories", Variable: "ASSIZE_REPOSITORIES", Value: newListValue(&s.Repositories, "OWNER/NAME,..."), Meaning: "repositories to connect at the start"},
		{Flag: "plan-only", Variable: "ASSIZE_PLAN_ONLY", Value: boolValue{&s.PlanOnly}, Meaning: "connect --repositories for plans only, while another tool applies them"},
	}
}

func invalidForge(format string, args ...any) error {
	return problem.New(api.Invalid, format, args...).WithHint("see docs/reference/forges.md#forge-in-the-servers-settings")
}

// validate checks the forge settings, and normalises the URL to the form in which it is stored.
func (s *ForgeSettings) validate() error {
	if err := s.validateRepositories(); err != nil {
		return err
	}
	hasApp := s.AppID+s.KeyFile+s.WebhookSecret != ""
	if s.Kind == "" {
		if s.URL+s.TokenFile != "" || hasApp {
			return invalidForge("the address and credentials of a forge require --forge")
		}
		return nil
	}

	kind, err := kinds.Find(s.Kind)
	if err != nil {
		return invalidForge("--forge: %w", err)
	}
	if s.URL == "" && kind.DefaultURL == "" {
		return invalidForge("--forge %s requires --forge-url", s.Kind)
	}
	if s.URL, err = control.ForgeURL(kind, s.URL); err != nil {
		return err
	}
	return s.validateCredentials(kind)
}

func (s *ForgeSettings) validateCredentials(kind forge.Kind) error {
	switch {
	case !kind.App && s.AppID+s.KeyFile+s.WebhookSecret != "":
		return invalidForge("--forge %s takes a token, and no App ID, key or webhook secret", s.Kind)
	case !kind.App && s.Token+s.TokenFile == "":
		return invalidForge("--forge %s requires --forge-token-file or ASSIZE_FORGE_TOKEN", s.Kind)
	case kind.App && (s.appID() <= 0 || s.KeyFile == "" || s.WebhookSecret == "" || s.TokenFile != ""):
		return problem.New(api.Invalid, "--forge %s takes no token, but an App: a numeric --forge-app-id, --forge-key-file and ASSIZE_FORGE_WEBHOOK_SECRET", s.Kind).
			WithHint("to create an App, start with only --repositories, and open /setup on the server")
	}
	return nil
}

func (s *ForgeSettings) validateRepositories() error {
	names := splitList(s.Repositories)
	if s.PlanOnly && len(names) == 0 {
		return invalidForge("--plan-only requires --repositories")
	}
	if len(names) > repositoriesMax {
		return invalidForge("invalid --repositories: must list at most %d; connect more with assize repo connect", repositoriesMax)
	}
	for _, name := range names {
		parts := strings.Split(name, "/")
		if len(parts) < 2 || slices.Contains(parts, "") || strings.ContainsAny(name, "*:@") {
			// The error does not quote the invalid repository name, because it may be a clone URL that contains a
			// token.
			return invalidForge("invalid --repositories: each must be OWNER/NAME, without a host or a wildcard")
		}
	}
	return nil
}

// appID returns 0 for an invalid ID.
func (s *ForgeSettings) appID() int64 {
	id, err := strconv.ParseInt(s.AppID, 10, 64)
	if err != nil {
		return 0
	}
	return id
}

// readRequest returns the request that adds the forge, with the content of the credentials' files.
func (s *ForgeSettings) readRequest(organisation string) (v1.SaveForge, error) {
	in := v1.SaveForge{Organisation: organisation, Kind: s.Kind, URL: s.URL, AppID: s.appID(), WebhookSecret: s.WebhookSecret}
	var err error
	switch {
	case s.KeyFile != "":
		in.PrivateKey, err = ReadCredential(s.KeyFile)
	case s.TokenFile != "":
		in.Token, err = ReadCredential(s.TokenFile)
	default:
		in.Token = strings.TrimSpace(s.Token)
	}
	return in, err
}

// ReadCredential returns the trimmed content of a credentials file, or "" if path is empty.
func ReadCredential(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	var content []byte
	file, err := os.Open(path)
	if err == nil {
		defer file.Close()
		// more than the API accepts, so an oversized credential is still rejected there
		content, err = io.ReadAll(io.LimitReader(file, 32<<10))
	}
	if err != nil {
		return "", problem.New(api.Invalid, "cannot read the credentials: %w", err)
	}
	if text := strings.TrimSpace(string(content)); text != "" {
		return text, nil
	}
	return "", problem.New(api.Invalid, "the credentials file %s is empty", path)
}

// allowForge returns the rules with the forge's address. The operator has named that address, so it may be private.
func (s *ForgeSettings) allowForge(rules egress.Rules) egress.Rules {
	u, err := url.Parse(s.URL)
	if err != nil || s.Kind == "" {
		return rules
	}
	defaultPort := map[string]string{"http": "80", "https": "443"}[u.Scheme]
	if endpoint, err := egress.ParseEndpoint(net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), defaultPort))); err == nil {
		rules.Endpoints = append(slices.Clip(rules.Endpoints), endpoint)
	}
	return rules
}
