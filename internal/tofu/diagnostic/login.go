package diagnostic

import (
	"cmp"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	// missingPlugin matches the Kubernetes client's errors about a missing credential plugin, whether the plugin is named by
	// a command in PATH or by a file path.
	missingPlugin = lazy.Regexp(`getting credentials: exec: (?:executable (\S{1,200}) not found|fork/exec (\S{1,200}): no such file)`)
	rejectedLogin = lazy.Regexp(`(?i)\bUnauthorized\b|\b(error|status|code|response):? 40[13]\b|asked for the client to provide credentials|` +
		`ExpiredToken|ExpiredAuthenticationToken|Authentication ?Failed|is forbidden: User|token (has|is) expired|Invalid credentials|not permitted to log in`)
	// missingLogin matches what the providers and backends of AWS, Google Cloud and Azure say when they find no credentials.
	missingLogin = lazy.Regexp(`(?i)no valid credential sources|NoCredentialProviders|failed to get shared config profile|could not find default credentials|` +
		`No credentials loaded|could not configure AzureCli Authorizer|run 'az login'`)
)

// MissingPlugin returns the credential plugin that a Kubernetes client could not find, or "".
func MissingPlugin(d api.Diagnostic) string {
	if match := missingPlugin().FindStringSubmatch(Message(d)); match != nil {
		return cmp.Or(match[1], match[2])
	}
	return ""
}

// IsRejectedLogin reports whether a service did not accept the caller's credentials.
func IsRejectedLogin(d api.Diagnostic) bool { return rejectedLogin().MatchString(Message(d)) }

// LacksCredentials reports whether a provider or a backend has found no credentials at all.
func LacksCredentials(d api.Diagnostic) bool {
	return missingLogin().MatchString(Message(d)) || LacksCluster(d)
}

// LacksVaultRole reports whether d warns that a speculative plan gets no token for Vault.
func LacksVaultRole(d api.Diagnostic) bool { return d.Code == NoVaultRole }

// LacksValue reports whether an input variable of the root module has no value.
func LacksValue(d api.Diagnostic) bool { return d.Summary == "No value for required variable" }

// LacksCluster reports whether a Kubernetes client has found no kubeconfig.
func LacksCluster(d api.Diagnostic) bool {
	return strings.Contains(Message(d), "try setting KUBERNETES_MASTER")
}

// Message returns the summary and the detail on one line.
func Message(d api.Diagnostic) string {
	return strings.Join(strings.Fields(d.Summary+" "+d.Detail), " ")
}
