// Package loopback decides which hosts may be reached without TLS.
package loopback

import (
	"net/netip"
	"net/url"
)

// Host reports whether a host is "localhost" or a loopback address. Names are not
// resolved, because DNS could give a different answer at the time of the request.
func Host(host string) bool {
	address, _ := netip.ParseAddr(host)
	return host == "localhost" || address.IsLoopback()
}

// Secure reports whether secrets may be sent to a URL: it is HTTPS, or HTTP to this machine.
func Secure(u *url.URL) bool {
	return u.Host != "" && (u.Scheme == "https" || u.Scheme == "http" && Host(u.Hostname()))
}
