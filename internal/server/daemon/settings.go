package daemon

import (
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Settings are a server's configuration. [Settings.Table] lists their flags and variables;
// docs/operations/server.md holds the same table.
type Settings struct {
	// The program sets Version and Manual; the operator cannot.
	Version string
	Manual  fs.FS // the pages that the server shows at /docs/; may be nil

	Data      string // directory for everything that is created by default
	Listen    string // host:port
	PublicURL string // the URL that clients use, such as "https://assize.example.com"

	Certificate    string // PEM file with the server's certificate and its intermediates
	CertificateKey string // PEM file
	InsecureHTTP   bool   // no TLS; on loopback, or behind TrustedProxies
	TrustedProxies Networks

	Database        string // Postgres URL; empty means a private one in Data
	Artifacts       string // directory, or "s3://bucket/prefix?region=R&endpoint=URL"
	ArtifactKeyFile string
	ArtifactKey     string // the encryption keys themselves, instead of a key file

	AllowMissingArtifacts bool
	RestoreID             string

	Organisation  string // the first organisation of a new database
	NewAdminToken bool   // regenerate Data/admin-token and revoke the previous one

	OIDCIssuer      string
	OIDCClient      string
	OIDCSecret      string
	OIDCDomains     string // comma-separated e-mail domains; other users must be invited
	OIDCScopes      string
	OIDCGroupsClaim string

	ShortenOldIDs bool

	Forge    ForgeSettings
	Runs     RunSettings
	Workload IssuerSettings
	Mail     MailSettings

	MetricsToken string
	LogFormat    string // "text" or "json"
	LogLevel     slog.Level
	Traces       string // URL of an OTLP collector; empty: none
	Drain        time.Duration
	Grace        time.Duration
}

// Defaults returns the default settings for this environment.
func Defaults(environment func(string) string) Settings {
	return Settings{
		Data: defaultData(environment, os.Geteuid()), Listen: "localhost:8443", Organisation: "default",
		LogFormat: "text", Grace: time.Minute, Runs: defaultRunSettings(), Workload: defaultIssuerSettings(),
	}
}

// defaultData returns the state directory under the XDG Base Directory Specification. Root's home
// is inaccessible to the user that Postgres runs as.
func defaultData(environment func(string) string, uid int) string {
	if state := environment("XDG_STATE_HOME"); filepath.IsAbs(state) {
		return filepath.Join(state, "assize")
	}
	if uid == 0 {
		return "/var/lib/assize"
	}
	return filepath.Join(environment("HOME"), ".local", "state", "assize")
}

// A Setting describes how one field of [Settings] is set.
type Setting struct {
	Flag     string // empty for secrets, since command lines are public, and for OpenTelemetry's variables
	Variable string
	Meaning  string
	Default  string // the default shown in help when the value is empty
	Value    Value
	secret   bool
}

// Table returns all settings, in documentation order.
func (s *Settings) Table() []Setting {
	text := func(p *string, shape string) Value { return textValue{p, shape} }
	return append([]Setting{
		{Flag: "data", Variable: "ASSIZE_DATA", Value: text(&s.Data, "DIR"), Meaning: "server data directory", Default: "the user's state directory"},
		{Flag: "listen", Variable: "ASSIZE_LISTEN", Value: text(&s.Listen, "HOST:PORT"), Meaning: "address to listen on"},
		{Flag: "public-url", Variable: "ASSIZE_PUBLIC_URL", Value: text(&s.PublicURL, "URL"), Meaning: "URL at which clients and browsers reach the server", Default: "https:// and the address of --listen"},
		{Flag: "tls-cert", Variable: "ASSIZE_TLS_CERT", Value: text(&s.Certificate, "FILE"), Meaning: "TLS certificate (PEM), reloaded when it changes", Default: "issued by the local CA, DIR/ca.pem"},
		{Flag: "tls-key", Variable: "ASSIZE_TLS_KEY", Value: text(&s.CertificateKey, "FILE"), Meaning: "TLS private key (PEM)"},
		{Flag: "insecure-http", Variable: "ASSIZE_INSECURE_HTTP", Value: boolValue{&s.InsecureHTTP}, Meaning: "serve HTTP without TLS, on loopback or behind --trusted-proxies"},
		{Flag: "trusted-proxies", Variable: "ASSIZE_TRUSTED_PROXIES", Value: &s.TrustedProxies, Meaning: "addresses or networks of the load balancers in front of the server"},
		{Variable: "DATABASE_URL", Value: text(&s.Database, "URL"), secret: true, Meaning: "PostgreSQL connection URL", Default: "private instance in DIR/postgres"},
		{Flag: "artifacts", Variable: "ASSIZE_ARTIFACTS", Value: text(&s.Artifacts, "LOCATION"), Meaning: "artifact store: a directory, or s3://BUCKET/PREFIX?region=R&endpoint=URL", Default: "DIR/artifacts"},
		{Flag: "artifact-key-file", Variable: "ASSIZE_ARTIFACT_KEY_FILE", Value: text(&s.ArtifactKeyFile, "FILE"), Meaning: "file of encryption keys, plain or protected by AWS KMS", Default: "DIR/artifact-key"},
		{Variable: "ASSIZE_ARTIFACT_KEY", Value: text(&s.ArtifactKey, "KEYS"), secret: true, Meaning: "encryption keys, instead of a key file"},
		{Flag: "allow-missing-artifacts", Variable: "ASSIZE_ALLOW_MISSING_ARTIFACTS", Value: boolValue{&s.AllowMissingArtifacts}, Meaning: "start, back up or restore although artifacts are lost"},
		{Flag: "restore-id", Variable: "ASSIZE_RESTORE_ID", Value: text(&s.RestoreID, "ID"), Meaning: "start paused after other tools restored both the database and the artifacts, once for each new ID"},
		{Flag: "organisation", Variable: "ASSIZE_ORGANISATION", Value: text(&s.Organisation, "NAME"), Meaning: "organisation to create in a new database, and to which --forge and --repositories belong"},
		{Flag: "new-admin-token", Variable: "ASSIZE_NEW_ADMIN_TOKEN", Value: boolValue{&s.NewAdminToken}, Meaning: "replace DIR/admin-token and revoke the old token"},
		{Flag: "shorten-old-ids", Variable: "ASSIZE_SHORTEN_OLD_IDS", Value: boolValue{&s.ShortenOldIDs}, Meaning: "show ws-, varset- and polset- IDs in /api/v2 also for objects that were created with a long ID"},
		{Flag: "oidc-issuer", Variable: "ASSIZE_OIDC_ISSUER", Value: text(&s.OIDCIssuer, "URL"), Meaning: "OpenID Connect issuer for single sign-on", Default: "sign in with a token"},
		{Flag: "oidc-client-id", Variable: "ASSIZE_OIDC_CLIENT_ID", Value: text(&s.OIDCClient, "ID"), Meaning: "OpenID Connect client ID"},
		{Variable: "ASSIZE_OIDC_CLIENT_SECRET", Value: text(&s.OIDCSecret, "SECRET"), secret: true, Meaning: "OpenID Connect client secret"},
		{Flag: "oidc-domains", Variable: "ASSIZE_OIDC_DOMAINS", Value: newListValue(&s.OIDCDomains, "DOMAIN,..."), Meaning: "email domains allowed to sign up without an invitation", Default: "invited users only"},
		{Flag: "oidc-scopes", Variable: "ASSIZE_OIDC_SCOPES", Value: newListValue(&s.OIDCScopes, "SCOPE,..."), Meaning: "scopes to request in addition to openid and email"},
		{Flag: "oidc-groups-claim", Variable: "ASSIZE_OIDC_GROUPS_CLAIM", Value: text(&s.OIDCGroupsClaim, "CLAIM"), Meaning: "claim that lists a user's groups", Default: "groups"},
		{Variable: "ASSIZE_METRICS_TOKEN", Value: text(&s.MetricsToken, "TOKEN"), secret: true, Meaning: "bearer token required by /metrics", Default: "local requests only; none behind a proxy"},
		{Flag: "log-format", Variable: "ASSIZE_LOG_FORMAT", Value: text(&s.LogFormat, "FORMAT"), Meaning: "log format on standard error: text or json"},
		{Flag: "log-level", Variable: "ASSIZE_LOG_LEVEL", Value: levelValue{&s.LogLevel}, Meaning: "lowest level to log: debug, info, warn or error"},
		{Variable: "OTEL_EXPORTER_OTLP_ENDPOINT", Value: text(&s.Traces, "URL"), Meaning: "OTLP/HTTP collector for traces; other OpenTelemetry variables also apply", Default: "no traces"},
		{Flag: "drain", Variable: "ASSIZE_DRAIN", Value: durationValue{&s.Drain}, Meaning: "time that /readyz fails on shutdown before the listener closes"},
		{Flag: "grace", Variable: "ASSIZE_GRACE", Value: durationValue{&s.Grace}, Meaning: "time allowed on shutdown for interrupted runs and requests to finish"},
	}, slices.Concat(s.Forge.flagTable(), s.Runs.flagTable(), s.Workload.flagTable(), s.Mail.flagTable())...)
}

// ReadEnvironment applies environment variables to the settings whose flags were not chosen.
func (s *Settings) ReadEnvironment(environment func(string) string, chosen func(flag string) bool) error {
	return ReadVariables(s.Table(), environment, chosen)
}

// ReadVariables sets each setting from its environment variable, unless its flag was chosen.
func ReadVariables(table []Setting, environment func(string) string, chosen func(flag string) bool) error {
	for _, setting := range table {
		if setting.Flag != "" && chosen(setting.Flag) {
			continue
		}
		text := environment(setting.Variable)
		if setting.Variable == identity.OrganisationVariable {
			var err error
			if text, err = identity.OrganisationFromEnv(environment); err != nil {
				return err
			}
		}
		if text == "" {
			continue
		}
		if err := setting.Value.Set(text); err != nil {
			return problem.New(api.Invalid, "invalid %s: must be a %s value", setting.Variable, strings.ToLower(setting.Value.Type())).
				WithHint("%s: %s", setting.Variable, setting.Meaning)
		}
	}
	return nil
}

// Variables returns the help text for environment variables, one per line.
func Variables() string { return DescribeVariables((&Settings{}).Table()) }

// DescribeVariables lists the environment variables of a table.
func DescribeVariables(table []Setting) string {
	var b strings.Builder
	for _, s := range table {
		what := "--" + s.Flag
		if s.Flag == "" {
			what = s.Meaning
		}
		fmt.Fprintf(&b, "  %-30s  %s\n", s.Variable, what)
	}
	return b.String()
}

// Redacted returns a setting's value without secrets.
func (s Setting) Redacted() string {
	if text := s.Value.String(); !s.secret || text == "" {
		return text
	}
	return "(set)"
}

// LogValue returns the settings for logging, without secrets.
func (s Settings) LogValue() slog.Value {
	var shown []slog.Attr
	for _, setting := range s.Table() {
		if text := setting.Redacted(); !slices.Contains([]string{"", "false", "0s"}, text) {
			shown = append(shown, slog.String(setting.Variable, text))
		}
	}
	return slog.GroupValue(shown...)
}

// String is like LogValue, so that printing settings shows no secrets.
func (s Settings) String() string { return s.LogValue().String() }
