//go:build unix

package sandbox

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	homeDir = "/home/assize"
	binDir  = "/run/assize"
)

// hostVariables are the only variables of the server that the supervisor receives.
var hostVariables = []string{
	"PATH", "SSL_CERT_FILE", "SSL_CERT_DIR",
	"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy",
}

// ownProcessEnv keeps the supervisor and init to few threads, and avoids a garbage
// collection while they start.
var ownProcessEnv = []string{"GOMAXPROCS=1", "GOGC=300"}

func inheritEnv(names ...string) []string {
	var env []string
	for _, name := range names {
		if value := os.Getenv(name); value != "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// inheritCertificates makes the command trust the same CAs as the server.
func (c *config) inheritCertificates() {
	for _, name := range []string{"SSL_CERT_FILE", "SSL_CERT_DIR"} {
		c.Env = append(inheritEnv(name), c.Env...)
		for _, path := range filepath.SplitList(os.Getenv(name)) {
			if _, err := os.Stat(path); err == nil {
				c.ReadOnly = append(slices.Clip(c.ReadOnly), path)
			}
		}
	}
}

// commandEnv returns the command's whole environment. Later entries win.
func (c config) commandEnv() []string {
	if c.Unconfined {
		// TMPDIR is /tmp, because providers create Unix sockets there, and a socket's path below c.Path would be too long.
		return slices.Concat(inheritEnv(hostVariables...), []string{"HOME=" + filepath.Join(c.Path, "home"), "TMPDIR=/tmp"}, c.Env)
	}
	env := []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + homeDir, "TMPDIR=/tmp", "USER=assize"}
	if c.Network == Public {
		direct := "localhost,127.0.0.1,::1"
		if server, _ := c.serverEndpoint(); server.Host != "" {
			direct += "," + server.Host
		}
		proxy := "http://" + proxyAddress.String()
		for name, value := range map[string]string{"http_proxy": proxy, "https_proxy": proxy, "no_proxy": direct} {
			env = append(env, name+"="+value, strings.ToUpper(name)+"="+value)
		}
	}
	return append(env, c.Env...)
}
