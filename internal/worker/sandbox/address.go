//go:build unix

package sandbox

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/egress"
)

const hostname = "assize-sandbox"

// Addresses inside the sandbox, whose only interface is loopback.
var (
	localhost = netip.MustParseAddr("127.0.0.1")
	// serverAlias is the address to which the server's host name resolves in a sandbox, and the source address of outbound
	// connections. The address is reserved, so it shadows no real host.
	serverAlias     = netip.MustParseAddr("192.0.0.8")
	dnsAddress      = netip.MustParseAddrPort("127.0.9.1:53")
	proxyAddress    = netip.MustParseAddrPort("127.0.9.1:2")
	redirectAddress = netip.MustParseAddrPort("127.0.9.1:4")
)

// serverEndpoint returns the endpoint that runs use for the server; it is zero if there is none.
func (o Options) serverEndpoint() (egress.Endpoint, error) {
	if o.ServerHost == "" {
		return egress.Endpoint{}, nil
	}
	if (&url.URL{Host: o.ServerHost}).Port() == "" {
		return egress.ParseEndpoint(o.ServerHost + ":443")
	}
	return egress.ParseEndpoint(o.ServerHost)
}

// insideAddress returns the address that stands for host in the sandbox.
func insideAddress(host string) netip.Addr {
	if addr, err := netip.ParseAddr(host); err == nil && !addr.IsUnspecified() {
		return addr
	} else if err == nil || strings.HasSuffix("."+host, ".localhost") {
		return localhost
	}
	return serverAlias
}

// forwardedPorts maps the addresses that the sandbox listens on to their destinations:
// the server and the allowed loopback ports.
func (c config) forwardedPorts() map[netip.AddrPort]egress.Endpoint {
	forwards := map[netip.AddrPort]egress.Endpoint{}
	for _, e := range c.Allow.Endpoints {
		if addr := insideAddress(e.Host); addr.IsLoopback() && c.Network == Public {
			forwards[netip.AddrPortFrom(addr, e.Port)] = e
		}
	}
	if server, _ := c.serverEndpoint(); server.Host != "" {
		forwards[netip.AddrPortFrom(insideAddress(server.Host), server.Port)] = server
	}
	return forwards
}

// hostsFile returns the host's /etc/hosts with the server's name redirected.
func hostsFile(cfg config, original string) string {
	var text strings.Builder
	text.WriteString("127.0.0.1 localhost " + hostname + "\n")
	server, _ := cfg.serverEndpoint()
	if server.Host != "" {
		text.WriteString(insideAddress(server.Host).String() + " " + server.Host + "\n")
	}
	for line := range strings.Lines(original) {
		line, _, _ = strings.Cut(line, "#")
		fields := strings.Fields(line)
		if len(fields) < 2 {
			continue
		}
		if names := slices.DeleteFunc(fields[1:], func(name string) bool { return strings.EqualFold(name, server.Host) }); len(names) > 0 {
			text.WriteString(fields[0] + " " + strings.Join(names, " ") + "\n")
		}
	}
	return text.String()
}

// resolverFile returns the host's resolv.conf with the supervisor as the name server.
func resolverFile(original string) string {
	text := "nameserver " + dnsAddress.Addr().String() + "\n"
	for line := range strings.Lines(original) {
		if f := strings.Fields(line); len(f) > 1 && slices.Contains([]string{"search", "domain", "options"}, f[0]) {
			text += line
		}
	}
	return text
}

func hostNameservers() []string {
	var servers []string
	for line := range strings.Lines(readText("/etc/resolv.conf")) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == "nameserver" {
			servers = append(servers, net.JoinHostPort(f[1], "53"))
		}
	}
	return servers
}
