package egress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

const timeout = 30 * time.Second

// ErrBlocked is wrapped by the error for a destination that the rules do not allow.
var ErrBlocked = errors.New("blocked by the server's network rules")

// DialContext connects to an allowed address. It checks each resolved address just
// before connecting, so a changing DNS answer cannot bypass the rules.
func (r Rules) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	target, err := ParseEndpoint(address)
	if err != nil {
		return nil, err
	}
	dialer := net.Dialer{Timeout: timeout, ControlContext: func(ctx context.Context, _, resolved string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(resolved)
		if err != nil {
			return fmt.Errorf("%w: invalid address %q", ErrBlocked, resolved)
		}
		return r.checkTarget(ctx, target, to.Addr())
	}}
	return dialer.DialContext(ctx, network, address)
}

// checkTarget returns an error unless the rules allow a connection to target, whose host has resolved to addr.
func (r Rules) checkTarget(ctx context.Context, target Endpoint, addr netip.Addr) error {
	addr = addr.Unmap()
	if slices.Contains(r.Endpoints, target) || r.AllowsAllPorts(addr) {
		return nil
	}
	own, err := ownAddresses()
	if err != nil {
		return fmt.Errorf("list the host's addresses: %w", err)
	}
	class := classifyAddress(addr, own)
	if class == "" {
		return nil
	}
	// A run resolves host names itself and connects by address, so a rule with a name must also match that name's addresses.
	for _, e := range r.Endpoints {
		if e.Port != target.Port {
			continue
		}
		// A rule whose host name does not resolve allows nothing.
		addrs, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", e.Host)
		if slices.ContainsFunc(addrs, func(a netip.Addr) bool { return a.Unmap() == addr }) {
			return nil
		}
	}
	return fmt.Errorf("%w: %s is a %s address; ask the operator to add %s to --allow-network", ErrBlocked, addr, class, target)
}

func ownAddresses() ([]netip.Addr, error) {
	addrs, err := net.InterfaceAddrs()
	var own []netip.Addr
	for _, a := range addrs {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			own = append(own, prefix.Addr())
		}
	}
	return own, err
}
