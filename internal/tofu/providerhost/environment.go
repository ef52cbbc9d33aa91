package providerhost

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// notForProviders matches variables of the shell, version managers, the tool and Assize that differ between
// the stacks and commands of one run. They are left out of a schema's cache key.
var notForProviders = lazy.Regexp(`^(TF_VAR_.*|(ASSIZE|TFENV|TOFUENV|TENV|ASDF|_*MISE)_.*|TF_(DATA_DIR|WORKSPACE|REATTACH_PROVIDERS|ENCRYPTION)|PWD|OLDPWD|SHLVL|_)$`)

// transient matches credentials, and variables that identify a CI job or a terminal session.
var transient = lazy.Regexp(`(?i:secret|token|passw|passphrase|_key|credential|expiration)|` +
	`^(GITHUB|ACTIONS|RUNNER|CI|GITLAB|BUILDKITE|CIRCLE|BITBUCKET|BUILD|JOB|SSH|TERM|TMUX|XDG|DBUS|VSCODE|DIRENV|SYSTEMD)(_|$)|` +
	`^(KUBECONFIG|KUBE_CONFIG_PATHS?|PG_CONN_STR|GOOGLE_GHA_CREDS_PATH|(ARM|AZURE)_CLIENT_ID)$|` +
	`^(HOSTNAME|INVOCATION_ID|JOURNAL_STREAM|TRACEPARENT|WINDOWID)$`)

// ofShell matches the variables of shells, terminals and language runtimes, which are left out of a schema's cache key.
var ofShell = lazy.Regexp(`^(LC|ITERM|KITTY|WEZTERM|ALACRITTY|GNOME|KONSOLE|ZELLIJ|TMUX|TERM|VSCODE|DIRENV|WSL|WT|CONDA|NVM|PYENV|ATUIN|STARSHIP)(_|$)|` +
	`^((MAN|INFO)?PATH|LANG|SHELL|EDITOR|VISUAL|PAGER|COLUMNS|LINES|COLORTERM|LS_COLORS|PS1|STY|WINDOWID|DISPLAY|GPG_TTY|VIRTUAL_ENV(_PROMPT)?)$`)

// ofSession matches the names with which any other program identifies a session.
var ofSession = lazy.Regexp(`(^|_)(SESSION|SESSIONID|PID|TTY|SOCK|WINDOW|PANE)(_|$)`)

// schemaKey returns the cache key of a package's schema in an environment. Of the variables that select a cloud's
// account and region, only the presence counts. For the aws provider not even that counts, because it has no
// required argument that such a variable could make optional.
func schemaKey(pkg Package, environ []string) string {
	isAWS := strings.HasSuffix(pkg.Address, "/hashicorp/aws")
	var kept []string
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		_, notBoolean := strconv.ParseBool(value)
		switch {
		case isAWS && (isCloudVariable(entry) || awsLogin().MatchString(name)):
		case ofShell().MatchString(name):
		case (isCloudVariable(entry) || ofSession().MatchString(name)) && value != "" && notBoolean != nil:
			kept = append(kept, name+"=set")
		default:
			kept = append(kept, entry)
		}
	}
	return cacheKey("schema", append([]string{pkg.Address, pkg.Hash}, significantVariables(kept)...)...)
}

// awsLogin matches the variables that login helpers for AWS set besides those in [cloudVariables].
var awsLogin = lazy.Regexp(`^AWS_(DEFAULT_PROFILE|VAULT|SECURITY_TOKEN|(CREDENTIAL|SESSION)_EXPIRATION|SSO_.*|CONTAINER_.*)$`)

// significantVariables returns the sorted names and values of the environment variables that a provider's schema may
// depend on. A variable can make a required argument optional or enable a feature, so every variable counts by
// default. For a credential or a job's identifier, only its presence counts, unless its value is a Boolean.
func significantVariables(environ []string) (parts []string) {
	values := map[string]string{}
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		if _, err := strconv.ParseBool(value); err != nil && value != "" && transient().MatchString(name) {
			value = "set"
		}
		if !notForProviders().MatchString(name) {
			values[name] = value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		parts = append(parts, name, values[name])
	}
	return parts
}

// setByRunner matches the environment variables that every sandbox or remote run gets, whatever its stack, and
// that differ between the phases of a run.
var setByRunner = lazy.Regexp(`^((HOME|PATH|TMPDIR|USER|SSL_CERT_(FILE|DIR)|(?i:(https?|no)_proxy)|CHECKPOINT_DISABLE|GIT_TERMINAL_PROMPT|TFE_(RUN_ID|PARALLELISM))=|` +
	`(GIT_SSL_CAINFO|(CURL|REQUESTS)_CA_BUNDLE|CLOUDSDK_CORE_CUSTOM_CA_CERTS_FILE|NODE_EXTRA_CA_CERTS)=|` +
	`TF_(CLI_CONFIG_FILE|INPUT|IN_AUTOMATION|FORCE_LOCAL_BACKEND|CLOUD_HOSTNAME)=|TF_TOKEN_|TFC_)`)

// awsOffline keeps the AWS SDK from looking for real credentials or endpoints.
var awsOffline = []string{"AWS_ACCESS_KEY_ID=placeholder", "AWS_SECRET_ACCESS_KEY=placeholder", "AWS_EC2_METADATA_DISABLED=true",
	"AWS_ENDPOINT_URL=http://127.0.0.1:9", "AWS_ENDPOINT_URL_STS=http://127.0.0.1:9"}

// cloudVariables are the variables that usually hold a run's cloud credentials and regions, with placeholder
// values for [Extract].
var cloudVariables = slices.Concat(awsOffline, []string{
	"AWS_SESSION_TOKEN=placeholder", "AWS_REGION=us-east-1", "AWS_DEFAULT_REGION=us-east-1", "AWS_PROFILE=placeholder",
	"AWS_ROLE_ARN=placeholder", "AWS_ROLE_SESSION_NAME=placeholder", "AWS_WEB_IDENTITY_TOKEN_FILE=/dev/null",
	"AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null",
	"ARM_CLIENT_ID=placeholder", "ARM_CLIENT_SECRET=placeholder", "ARM_SUBSCRIPTION_ID=placeholder", "ARM_TENANT_ID=placeholder",
	"ARM_USE_OIDC=true", "ARM_CLIENT_ID_FILE_PATH=/dev/null", "ARM_OIDC_TOKEN_FILE_PATH=/dev/null",
	"AZURE_CLIENT_ID=placeholder", "AZURE_TENANT_ID=placeholder", "AZURE_FEDERATED_TOKEN_FILE=/dev/null",
	"GOOGLE_CREDENTIALS=/dev/null", "GOOGLE_APPLICATION_CREDENTIALS=/dev/null", "GOOGLE_OAUTH_ACCESS_TOKEN=placeholder",
	"GOOGLE_PROJECT=placeholder", "GOOGLE_REGION=us-central1", "GOOGLE_ZONE=us-central1-a",
})

func isCloudVariable(entry string) bool {
	name, _, _ := strings.Cut(entry, "=")
	return slices.ContainsFunc(cloudVariables, func(known string) bool { return strings.HasPrefix(known, name+"=") })
}

// describeEnvironment returns a digest of the variables that a schema may depend on, apart from the runner's
// variables and the cloud variables. cloud reports whether environ has any cloud variable.
func describeEnvironment(environ []string) (digest string, cloud bool) {
	others := slices.DeleteFunc(slices.Clone(environ), func(entry string) bool { return isCloudVariable(entry) || setByRunner().MatchString(entry) })
	return cacheKey("environment", significantVariables(others)...), slices.ContainsFunc(environ, isCloudVariable)
}

// extractionEnvironments returns the environments in which a provider's schema is read: environ without the variables
// for cloud credentials, and environ with them. with is nil for the aws provider, whose schema does not depend on
// them; see [schemaKey]. That provider gets only the variables that keep it offline.
func extractionEnvironments(executable string, environ []string) (without, with []string) {
	without = slices.DeleteFunc(append([]string{}, environ...), isCloudVariable)
	if isExecutableOf(executable, "aws") {
		return append(without, awsOffline...), nil
	}
	return without, slices.Concat(without, cloudVariables)
}
