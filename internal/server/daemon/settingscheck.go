package daemon

import (
	"errors"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/loopback"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Check rejects unusable or dangerous settings, with a hint.
func (s *Settings) Check() error {
	for _, check := range []func() error{s.checkAddress, s.checkTransport, s.checkDatabase, s.checkSignIn, s.Forge.validate, s.Runs.validate, s.Workload.validate, s.Mail.validate} {
		if err := check(); err != nil {
			return err
		}
	}
	switch {
	case s.LogFormat != "text" && s.LogFormat != "json":
		return problem.New(api.Invalid, "invalid --log-format %q: must be text or json", s.LogFormat).WithHint("--log-format text, or --log-format json")
	case len(s.RestoreID) > 200:
		return problem.New(api.Invalid, "invalid --restore-id: must be at most 200 bytes").WithHint("use the date and time of the restore")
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
	case len(s.TrustedProxies) > 0 && !strings.HasPrefix(s.PublicURL, "https://"):
		return problem.New(api.Invalid, "--trusted-proxies requires an https:// --public-url").WithHint("--public-url https://assize.example.com")
	case s.InsecureHTTP && !localName(s.Listen) && len(s.TrustedProxies) == 0:
		return problem.New(api.Invalid, "invalid --listen %q with --insecure-http: only loopback addresses may be served without TLS", s.Listen).
			WithHint("use --listen localhost:8080 behind a local proxy, --trusted-proxies CIDR behind a load balancer, or --tls-cert and --tls-key")
	case s.Certificate == "" && !s.InsecureHTTP && isUnspecified(s.Listen) && s.PublicURL == "":
		return problem.New(api.Invalid, "cannot issue a certificate for --listen %s: a host name is required", s.Listen).
			WithHint("--tls-cert server.pem --tls-key server-key.pem, or name the host: --public-url https://assize.example.com:8443")
	}
	return nil
}

// checkDatabase requires an explicit artifact store and artifact key whenever the database is external, and so may be
// shared: a key that each replica generated for itself could not decrypt the others' data.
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
			WithHint("--artifact-key-file artifacts.key; to generate a key, run: assize server keygen")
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
	case set == 0 && s.OIDCScopes+s.OIDCGroupsClaim != "":
		return problem.New(api.Invalid, "--oidc-scopes and --oidc-groups-claim require --oidc-issuer").WithHint("--oidc-issuer https://accounts.example.com")
	case set != 0 && set != 3:
		return problem.New(api.Invalid, "OpenID Connect requires an issuer, a client ID and a client secret").
			WithHint("set ASSIZE_OIDC_ISSUER, ASSIZE_OIDC_CLIENT_ID and ASSIZE_OIDC_CLIENT_SECRET")
	case set == 0:
		return nil
	}
	issuer, err := url.Parse(s.OIDCIssuer)
	if err != nil || !loopback.Secure(issuer) {
		return problem.New(api.Invalid, "invalid --oidc-issuer: must be an https:// URL").WithHint("--oidc-issuer https://accounts.example.com")
	}
	for _, d := range splitList(s.OIDCDomains) {
		if !domain().MatchString(d) {
			return problem.New(api.Invalid, "invalid --oidc-domains %q: must be a comma-separated list of email domains", s.OIDCDomains).
				WithHint("--oidc-domains example.com,example.org (exact matches; subdomains are not included)")
		}
	}
	return nil
}

var domain = lazy.Regexp(`^[0-9A-Za-z]([0-9A-Za-z-]*[0-9A-Za-z])?(\.[0-9A-Za-z]([0-9A-Za-z-]*[0-9A-Za-z])?)*$`)

// localName reports whether an address, with or without a port, names only this machine.
func localName(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	return loopback.Host(host)
}

// isUnspecified reports whether an address is all of this machine's.
func isUnspecified(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return true
	}
	ip := net.ParseIP(host)
	return host == "" || ip != nil && ip.IsUnspecified()
}

// checkExisting is like Check, but for commands that must use an existing database and not create one.
func (s *Settings) checkExisting() error {
	if err := s.Check(); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(s.Data, dirPostgres)); s.Database == "" && errors.Is(err, fs.ErrNotExist) {
		return problem.New(api.NotFound, "no server data found in %s", s.Data).
			WithHint("use the server's settings: --data DIR, or DATABASE_URL with --artifacts and --artifact-key-file")
	}
	return nil
}
