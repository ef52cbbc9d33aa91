package providerhost

import (
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/go-plugin"
	"github.com/hashicorp/go-version"
)

// This file chooses the settings that make a provider cheaper to run (docs/concepts/provider-host.md#how-it-works).

// socketDirMax leaves room for a provider's own file name in the 104 bytes that a socket's path may have on macOS.
const socketDirMax = 80

// makeSocketDir returns a new directory that only this user can enter, or "" if none can hold a socket.
func makeSocketDir() string {
	dir, err := os.MkdirTemp("", "assize-")
	if err != nil {
		return ""
	}
	if len(dir) > socketDirMax || !strings.HasPrefix(dir, "/") {
		_ = os.Remove(dir)
		return ""
	}
	return dir
}

// takesSocketDir reports whether a provider creates its socket in the directory that PLUGIN_UNIX_SOCKET_DIR names. In a
// private directory, other users cannot reach the socket, so the connection needs no TLS. Generating and checking
// the keys for TLS takes longer than starting a small provider.
func takesSocketDir(executable string) bool {
	for _, module := range ReadBuildInfo(executable).Deps {
		if module.Path == "github.com/hashicorp/go-plugin" && module.Replace == nil {
			has, err := version.NewSemver(module.Version)
			return err == nil && has.GreaterThanOrEqual(version.Must(version.NewSemver("1.5.1")))
		}
	}
	return false
}

// providerEnviron returns the environment of a provider, whose socket goes into socketDir unless that is "". Without
// a log level, providers write a trace of every call, which the host would discard.
func providerEnviron(environ []string, pkg Package, socketDir string) []string {
	if environ == nil {
		environ = os.Environ()
	}
	environ = slices.Clone(environ)
	names := []string{"TF_LOG_SDK"}
	if pkg.Address != "" {
		providerType := strings.ReplaceAll(Lock{Address: pkg.Address}.Type(), "-", "_")
		names = append(names, "TF_LOG_PROVIDER_"+strings.ToUpper(providerType))
	}
	for _, name := range names {
		if lookupVariable(environ, name) == "" {
			environ = append(environ, name+"=off")
		}
	}
	if socketDir != "" {
		// A certificate that Assize has inherited from another tool would make the provider expect TLS.
		environ = slices.DeleteFunc(environ, func(entry string) bool { return strings.HasPrefix(entry, "PLUGIN_CLIENT_CERT=") })
		environ = append(environ, plugin.EnvUnixSocketDir+"="+socketDir)
	}
	return environ
}
