package git

import (
	"context"
	"net/url"
	"strings"
)

// Origin returns the remote origin as host/path, without credentials, port and .git. It is
// "" if there is none, or if it is a local path.
func (c *Checkout) Origin(ctx context.Context) string {
	address, err := c.queryLine(ctx, "remote", "get-url", "origin")
	if err != nil {
		return ""
	}
	if !strings.Contains(address, "://") { // as in git@github.com:acme/infra
		host, path, ok := strings.Cut(address, ":")
		if !ok || strings.Contains(host, "/") {
			return ""
		}
		address = "ssh://" + host + "/" + strings.TrimPrefix(path, "/")
	}
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" {
		return ""
	}
	return u.Hostname() + strings.TrimSuffix(strings.TrimRight(u.Path, "/"), ".git")
}
