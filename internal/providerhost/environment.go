package providerhost

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/lazy"
)

// notForProviders matches variables of the shell, the tool and Assize that differ between
// the stacks and commands of one run.
var notForProviders = lazy.Regexp(`^(TF_VAR_.*|ASSIZE_.*|TF_(DATA_DIR|WORKSPACE|REATTACH_PROVIDERS|ENCRYPTION)|PWD|OLDPWD|SHLVL|_)$`)

// transient matches credentials, and variables that identify a CI job or a terminal session.
var transient = lazy.Regexp(`(?i:secret|token|passw|passphrase|_key|credential|expiration)|` +
	`^(GITHUB|ACTIONS|RUNNER|CI|GITLAB|BUILDKITE|CIRCLE|BITBUCKET|BUILD|JOB|SSH|TERM|TMUX|XDG|DBUS|VSCODE|DIRENV|SYSTEMD)(_|$)|` +
	`^(HOSTNAME|INVOCATION_ID|JOURNAL_STREAM|TRACEPARENT|WINDOWID)$`)

// schemaKey returns the cache key of a package's schema in an environment. A variable can
// make a required argument optional or enable a feature, so every one counts by default.
// For a transient one, it only counts whether it is set, unless it is a Boolean.
func schemaKey(pkg Package, environ []string) string {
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
	parts := []string{pkg.Address, pkg.Hash}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		parts = append(parts, name, values[name])
	}
	return cacheKey("schema", parts...)
}
