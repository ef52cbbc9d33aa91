// Package egress restricts outbound connections that users control, such as those of
// runs and notifications, to public addresses and the operator's exceptions.
package egress

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

const maxRules = 200

// Rules lists the non-public destinations that are allowed. The zero value allows none.
type Rules struct {
	Endpoints []Endpoint
	Networks  []netip.Prefix
	// Proxied lists wildcard names whose connections go to the operator's proxy without a DNS lookup on this machine. Each
	// host is "*" or starts with "*.".
	Proxied []Endpoint
}

// An Endpoint is one port of a lower-case host name or canonical IP address.
type Endpoint struct {
	Host string
	Port uint16
}

func (e Endpoint) String() string { return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))) }

var hostName = lazy.Regexp(`^[a-z0-9_][a-z0-9_.-]*$`)

// ParseEndpoint parses host:port.
func ParseEndpoint(text string) (Endpoint, error) {
	host, portText, err := net.SplitHostPort(text)
	port, portErr := strconv.ParseUint(portText, 10, 16)
	if err != nil || portErr != nil || port == 0 {
		return Endpoint{}, fmt.Errorf("invalid address %q: must be host:port with a port from 1 to 65535", text)
	}
	if addr, err := netip.ParseAddr(host); err == nil {
		return Endpoint{addr.Unmap().String(), uint16(port)}, nil
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if len(host) > 253 || !hostName().MatchString(host) {
		return Endpoint{}, fmt.Errorf("invalid host name in %q", text)
	}
	return Endpoint{host, uint16(port)}, nil
}

// Parse parses a comma-separated list of host:port pairs, wildcard names and CIDR ranges.
func Parse(text string) (Rules, error) {
	var r Rules
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item == "" {
			continue
		}
		if prefix, err := netip.ParsePrefix(item); err == nil && !prefix.Addr().Is4In6() {
			r.Networks = append(r.Networks, prefix.Masked())
		} else if endpoint, err := ParseEndpoint(item); err == nil {
			r.Endpoints = append(r.Endpoints, endpoint)
		} else if pattern, ok := parseWildcard(item); ok {
			r.Proxied = append(r.Proxied, pattern)
		} else {
			return Rules{}, fmt.Errorf("invalid network rule %q: must be host:port (git.internal:22), a CIDR range (10.1.0.0/16) or, with a proxy, *.DOMAIN:port", item)
		}
	}
	if n := len(r.Networks) + len(r.Endpoints) + len(r.Proxied); n > maxRules {
		return Rules{}, fmt.Errorf("%d network rules exceed the limit of %d: combine them into CIDR ranges", n, maxRules)
	}
	return r, nil
}

func parseWildcard(text string) (Endpoint, bool) {
	if !strings.HasPrefix(text, "*.") && !strings.HasPrefix(text, "*:") {
		return Endpoint{}, false
	}
	e, err := ParseEndpoint("x" + text[1:])
	if err != nil {
		return Endpoint{}, false
	}
	return Endpoint{"*" + e.Host[1:], e.Port}, true
}

// qualifiedName matches a host name with a domain. It excludes short names and every spelling of
// an IP address, such as 0x7f.1.
var qualifiedName = lazy.Regexp(`^[a-z0-9_.-]+\.[a-z][a-z0-9-]*$`)

// leavesToProxy reports whether a wildcard rule covers target.
func (r Rules) leavesToProxy(target Endpoint) bool {
	return qualifiedName().MatchString(target.Host) && slices.ContainsFunc(r.Proxied, func(e Endpoint) bool {
		return e.Port == target.Port && strings.HasSuffix(target.Host, e.Host[1:])
	})
}

// AllowsAllPorts reports whether a CIDR rule covers addr.
func (r Rules) AllowsAllPorts(addr netip.Addr) bool { return containsAddress(r.Networks, addr) }

func containsAddress(prefixes []netip.Prefix, addr netip.Addr) bool {
	return slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Contains(addr) })
}

var (
	globalIPv6 = netip.MustParsePrefix("2000::/3")
	nat64      = netip.MustParsePrefix("64:ff9b::/96")
	reserved   = []netip.Prefix{
		netip.MustParsePrefix("0.0.0.0/8"),
		netip.MustParsePrefix("100.64.0.0/10"),    // carrier-grade NAT, VPNs
		netip.MustParsePrefix("168.63.129.16/32"), // Azure's host agent
		netip.MustParsePrefix("192.0.0.0/24"),
		netip.MustParsePrefix("192.0.2.0/24"),
		netip.MustParsePrefix("192.88.99.0/24"),
		netip.MustParsePrefix("198.18.0.0/15"),
		netip.MustParsePrefix("198.51.100.0/24"),
		netip.MustParsePrefix("203.0.113.0/24"),
		netip.MustParsePrefix("224.0.0.0/3"),
		netip.MustParsePrefix("2001::/23"), // includes Teredo, which embeds IPv4 addresses
		netip.MustParsePrefix("2001:db8::/32"),
		netip.MustParsePrefix("2002::/16"), // 6to4, which embeds IPv4 addresses
		netip.MustParsePrefix("3fff::/20"),
	}
)

// classifyAddress names the non-public class of addr, or returns "" for a public address.
func classifyAddress(addr netip.Addr, own []netip.Addr) string {
	addr = addr.Unmap().WithZone("")
	if nat64.Contains(addr) {
		addr = netip.AddrFrom4([4]byte(addr.AsSlice()[12:]))
	}
	switch {
	case addr.IsLoopback():
		return "loopback"
	case addr.IsLinkLocalUnicast():
		return "link-local"
	case addr.IsPrivate():
		return "private"
	case containsAddress(reserved, addr), !addr.Is4() && !globalIPv6.Contains(addr):
		return "reserved"
	case slices.Contains(own, addr):
		return "server host"
	}
	return ""
}
