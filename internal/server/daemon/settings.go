package daemon

import (
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
)

// Settings are all that somebody can choose about a server. [Settings.Table] says
// by which flag and which variable; docs/server.md holds the same table.
type Settings struct {
	Data      string // directory of what is made when it is not given
	Listen    string // host:port
	PublicURL string // how clients come here, such as "https://assize.example.com"

	Certificate    string // PEM file of the server's certificate and those between it and its root
	CertificateKey string // PEM file
	InsecureHTTP   bool   // no TLS; on loopback only

	Database        string // how to connect to Postgres; empty: a private one in Data
	Artifacts       string // directory, or "s3://bucket/prefix?region=R&endpoint=URL"
	ArtifactKeyFile string
	ArtifactKey     string // the keys themselves

	Organisation  string // to begin with, in a new database
	NewAdminToken bool   // make Data/admin-token anew and revoke the one before

	OIDCIssuer  string
	OIDCClient  string
	OIDCSecret  string
	OIDCDomains string // of e-mail addresses, with commas; who has none of them must be invited

	MetricsToken string
	LogFormat    string // "text" or "json"
	Traces       string // URL of an OTLP collector; empty: none
	Drain        time.Duration
	Grace        time.Duration
}

// Defaults are the settings of a server about which nothing was said, for somebody
// with this environment.
func Defaults(environment func(string) string) Settings {
	return Settings{
		Data: defaultData(environment, os.Geteuid()), Listen: "localhost:8443", Organisation: "default",
		LogFormat: "text", Grace: time.Minute,
	}
}

// defaultData is where the state of programs is kept by the XDG Base Directory
// Specification. Root's own directory is closed to the user as whom Postgres runs.
func defaultData(environment func(string) string, uid int) string {
	if state := environment("XDG_STATE_HOME"); filepath.IsAbs(state) {
		return filepath.Join(state, "assize")
	}
	if uid == 0 {
		return "/var/lib/assize"
	}
	return filepath.Join(environment("HOME"), ".local", "state", "assize")
}

// A Value is one of the settings as text, as a flag of the command line needs it.
type Value interface {
	String() string
	Set(text string) error
	Type() string // what stands for the value in help
}

// A Setting is how one field of [Settings] is set.
type Setting struct {
	Flag     string // empty for a secret: everybody on a machine sees its command lines; and for what is OpenTelemetry's
	Variable string
	Meaning  string
	Default  string // what help says of it when it is empty
	Value    Value
	secret   bool
}

// Table is all settings, in the order of the documentation.
func (s *Settings) Table() []Setting {
	text := func(p *string, shape string) Value { return textValue{p, shape} }
	return []Setting{
		{Flag: "data", Variable: "ASSIZE_DATA", Value: text(&s.Data, "DIR"), Meaning: "server data directory", Default: "the user's state directory"},
		{Flag: "listen", Variable: "ASSIZE_LISTEN", Value: text(&s.Listen, "HOST:PORT"), Meaning: "address to listen on"},
		{Flag: "public-url", Variable: "ASSIZE_PUBLIC_URL", Value: text(&s.PublicURL, "URL"), Meaning: "URL at which clients and browsers reach the server", Default: "https:// and the address of --listen"},
		{Flag: "tls-cert", Variable: "ASSIZE_TLS_CERT", Value: text(&s.Certificate, "FILE"), Meaning: "TLS certificate (PEM), reloaded when it changes", Default: "issued by the local CA, DIR/ca.pem"},
		{Flag: "tls-key", Variable: "ASSIZE_TLS_KEY", Value: text(&s.CertificateKey, "FILE"), Meaning: "TLS private key (PEM)"},
		{Flag: "insecure-http", Variable: "ASSIZE_INSECURE_HTTP", Value: boolValue{&s.InsecureHTTP}, Meaning: "serve HTTP without TLS, for a local proxy (loopback only)"},
		{Variable: "DATABASE_URL", Value: text(&s.Database, "URL"), secret: true, Meaning: "PostgreSQL connection URL", Default: "private instance in DIR/postgres"},
		{Flag: "artifacts", Variable: "ASSIZE_ARTIFACTS", Value: text(&s.Artifacts, "LOCATION"), Meaning: "artifact store: a directory, or s3://BUCKET/PREFIX?region=R&endpoint=URL", Default: "DIR/artifacts"},
		{Flag: "artifact-key-file", Variable: "ASSIZE_ARTIFACT_KEY_FILE", Value: text(&s.ArtifactKeyFile, "FILE"), Meaning: "file of encryption keys", Default: "DIR/artifact-key"},
		{Variable: "ASSIZE_ARTIFACT_KEY", Value: text(&s.ArtifactKey, "KEYS"), secret: true, Meaning: "encryption keys, instead of a key file"},
		{Flag: "organisation", Variable: "ASSIZE_ORGANISATION", Value: text(&s.Organisation, "NAME"), Meaning: "organisation to create in a new database"},
		{Flag: "new-admin-token", Variable: "ASSIZE_NEW_ADMIN_TOKEN", Value: boolValue{&s.NewAdminToken}, Meaning: "replace DIR/admin-token and revoke the old token"},
		{Flag: "oidc-issuer", Variable: "ASSIZE_OIDC_ISSUER", Value: text(&s.OIDCIssuer, "URL"), Meaning: "OpenID Connect issuer for single sign-on", Default: "sign in with a token"},
		{Flag: "oidc-client-id", Variable: "ASSIZE_OIDC_CLIENT_ID", Value: text(&s.OIDCClient, "ID"), Meaning: "OpenID Connect client ID"},
		{Variable: "ASSIZE_OIDC_CLIENT_SECRET", Value: text(&s.OIDCSecret, "SECRET"), secret: true, Meaning: "OpenID Connect client secret"},
		{Flag: "oidc-domains", Variable: "ASSIZE_OIDC_DOMAINS", Value: text(&s.OIDCDomains, "DOMAIN,..."), Meaning: "email domains allowed to sign up without an invitation", Default: "invited users only"},
		{Variable: "ASSIZE_METRICS_TOKEN", Value: text(&s.MetricsToken, "TOKEN"), secret: true, Meaning: "bearer token required by /metrics", Default: "local requests only"},
		{Flag: "log-format", Variable: "ASSIZE_LOG_FORMAT", Value: text(&s.LogFormat, "FORMAT"), Meaning: "log format on standard error: text or json"},
		{Variable: "OTEL_EXPORTER_OTLP_ENDPOINT", Value: text(&s.Traces, "URL"), Meaning: "OTLP/HTTP collector for traces; other OpenTelemetry variables also apply", Default: "no traces"},
		{Flag: "drain", Variable: "ASSIZE_DRAIN", Value: durationValue{&s.Drain}, Meaning: "time that /readyz fails on shutdown before the listener closes"},
		{Flag: "grace", Variable: "ASSIZE_GRACE", Value: durationValue{&s.Grace}, Meaning: "time allowed on shutdown for requests to finish"},
	}
}

// ReadEnvironment sets what the variables say and chosen does not: flags are stronger.
func (s *Settings) ReadEnvironment(environment func(string) string, chosen func(flag string) bool) error {
	for _, setting := range s.Table() {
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

// Variables is the part of help that lists variables, one a line.
func Variables() string {
	var b strings.Builder
	for _, s := range (&Settings{}).Table() {
		what := "--" + s.Flag
		if s.Flag == "" {
			what = s.Meaning
		}
		fmt.Fprintf(&b, "  %-27s  %s\n", s.Variable, what)
	}
	return b.String()
}

// Redacted is what may be shown of a setting's value.
func (s Setting) Redacted() string {
	if text := s.Value.String(); !s.secret || text == "" {
		return text
	}
	return "(set)"
}

// Check refuses settings that cannot work or that would be dangerous, and says
// what to type instead.
func (s *Settings) Check() error {
	for _, check := range []func() error{s.checkAddress, s.checkTransport, s.checkDatabase, s.checkSignIn} {
		if err := check(); err != nil {
			return err
		}
	}
	switch {
	case s.LogFormat != "text" && s.LogFormat != "json":
		return problem.New(api.Invalid, "invalid --log-format %q: must be text or json", s.LogFormat).WithHint("--log-format text, or --log-format json")
	case s.Drain < 0 || s.Grace < 0:
		return problem.New(api.Invalid, "invalid --drain %s or --grace %s: both must be 0 or greater", s.Drain, s.Grace).WithHint("--drain 10s --grace 60s")
	case s.MetricsToken != "" && len(s.MetricsToken) < 16:
		return problem.New(api.Invalid, "invalid ASSIZE_METRICS_TOKEN: must be at least 16 characters").WithHint("for example: ASSIZE_METRICS_TOKEN=$(head -c 24 /dev/urandom | base64)")
	}
	return identity.OrganisationName().Check(s.Organisation)
}

func (s *Settings) checkAddress() error {
	if s.Data == "" || !filepath.IsAbs(s.Data) {
		dir, err := filepath.Abs(s.Data)
		if s.Data == "" || err != nil {
			return problem.New(api.Invalid, "no data directory is set").WithHint("--data /var/lib/assize")
		}
		s.Data = dir
	}
	if _, _, err := net.SplitHostPort(s.Listen); err != nil {
		return problem.New(api.Invalid, "invalid --listen %q: must be HOST:PORT", s.Listen).WithHint("--listen localhost:8443, or --listen 0.0.0.0:8443 for all addresses of this machine")
	}
	if s.PublicURL == "" {
		return nil
	}
	u, err := url.Parse(s.PublicURL)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.User != nil {
		return problem.New(api.Invalid, "invalid --public-url: must have only a scheme, a host and an optional port").WithHint("--public-url https://assize.example.com")
	}
	s.PublicURL = u.Scheme + "://" + u.Host
	return nil
}

func (s *Settings) checkTransport() error {
	switch {
	case (s.Certificate == "") != (s.CertificateKey == ""):
		return problem.New(api.Invalid, "--tls-cert and --tls-key must be set together").WithHint("--tls-cert server.pem --tls-key server-key.pem")
	case s.InsecureHTTP && s.Certificate != "":
		return problem.New(api.Invalid, "--insecure-http cannot be combined with --tls-cert").WithHint("remove --insecure-http")
	case s.InsecureHTTP && !loopback(s.Listen):
		return problem.New(api.Invalid, "invalid --listen %q with --insecure-http: only loopback addresses may be served without TLS", s.Listen).
			WithHint("--listen localhost:8080 --insecure-http behind a proxy on this machine, or --tls-cert and --tls-key")
	case s.Certificate == "" && !s.InsecureHTTP && unspecified(s.Listen):
		return problem.New(api.Invalid, "cannot issue a certificate for --listen %s: a host name is required", s.Listen).
			WithHint("--tls-cert server.pem --tls-key server-key.pem, or name the host: --listen assize.example.com:8443")
	}
	return nil
}

// checkDatabase wants to be told where everything is as soon as one thing is shared
// with other replicas: a key that each makes for itself opens nothing of the others'.
func (s *Settings) checkDatabase() error {
	if s.ArtifactKey != "" && s.ArtifactKeyFile != "" {
		return problem.New(api.Invalid, "--artifact-key-file cannot be combined with ASSIZE_ARTIFACT_KEY").WithHint("unset ASSIZE_ARTIFACT_KEY")
	}
	if s.Database == "" {
		return nil
	}
	if s.Artifacts == "" {
		return problem.New(api.Invalid, "DATABASE_URL requires an artifact store that all replicas share").
			WithHint("ASSIZE_ARTIFACTS=s3://bucket/prefix, or --artifacts /srv/assize/artifacts")
	}
	if s.ArtifactKey == "" && s.ArtifactKeyFile == "" {
		return problem.New(api.Invalid, "DATABASE_URL requires an artifact key that all replicas share").
			WithHint("--artifact-key-file artifacts.key; to generate a key, see docs/artifacts.md")
	}
	return nil
}

func (s *Settings) checkSignIn() error {
	set := 0
	for _, text := range []string{s.OIDCIssuer, s.OIDCClient, s.OIDCSecret} {
		if text != "" {
			set++
		}
	}
	switch {
	case set == 0 && s.OIDCDomains != "":
		return problem.New(api.Invalid, "--oidc-domains requires --oidc-issuer").WithHint("--oidc-issuer https://accounts.example.com")
	case set != 0 && set != 3:
		return problem.New(api.Invalid, "OpenID Connect requires an issuer, a client ID and a client secret").
			WithHint("set ASSIZE_OIDC_ISSUER, ASSIZE_OIDC_CLIENT_ID and ASSIZE_OIDC_CLIENT_SECRET")
	case set == 0:
		return nil
	}
	issuer, err := url.Parse(s.OIDCIssuer)
	if err != nil || issuer.Host == "" || issuer.Scheme != "https" && (issuer.Scheme != "http" || !localName(issuer.Host)) {
		return problem.New(api.Invalid, "invalid --oidc-issuer: must be an https:// URL").WithHint("--oidc-issuer https://accounts.example.com")
	}
	for _, d := range s.domains() {
		if !domain.MatchString(d) {
			return problem.New(api.Invalid, "invalid --oidc-domains %q: must be a comma-separated list of email domains", s.OIDCDomains).
				WithHint("--oidc-domains example.com,example.org (exact matches; subdomains are not included)")
		}
	}
	return nil
}

var domain = regexp.MustCompile(`^[0-9A-Za-z]([0-9A-Za-z-]*[0-9A-Za-z])?(\.[0-9A-Za-z]([0-9A-Za-z-]*[0-9A-Za-z])?)*$`)

// domains are those of OIDCDomains.
func (s *Settings) domains() []string {
	return strings.FieldsFunc(s.OIDCDomains, func(r rune) bool { return r == ',' || r == ' ' })
}

// loopback reports whether an address is one of this machine alone.
func loopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// unspecified reports whether an address is all of this machine's.
func unspecified(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return true
	}
	ip := net.ParseIP(host)
	return host == "" || ip != nil && ip.IsUnspecified()
}

type textValue struct {
	to    *string
	shape string
}

func (v textValue) String() string        { return *v.to }
func (v textValue) Set(text string) error { *v.to = text; return nil }
func (v textValue) Type() string          { return v.shape }

type boolValue struct{ to *bool }

func (v boolValue) String() string { return strconv.FormatBool(*v.to) }
func (v boolValue) Type() string   { return "bool" }
func (v boolValue) Set(text string) (err error) {
	*v.to, err = strconv.ParseBool(text)
	return err
}

type durationValue struct{ to *time.Duration }

func (v durationValue) String() string { return v.to.String() }
func (v durationValue) Type() string   { return "TIME" }
func (v durationValue) Set(text string) (err error) {
	*v.to, err = time.ParseDuration(text)
	return err
}

// LogValue is what a log shows: no secret.
func (s Settings) LogValue() slog.Value {
	var shown []slog.Attr
	for _, setting := range s.Table() {
		if text := setting.Redacted(); !slices.Contains([]string{"", "false", "0s"}, text) {
			shown = append(shown, slog.String(setting.Variable, text))
		}
	}
	return slog.GroupValue(shown...)
}

// String is the same for whatever prints settings as they are.
func (s Settings) String() string { return s.LogValue().String() }
