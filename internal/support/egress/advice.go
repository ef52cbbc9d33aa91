package egress

import (
	"net/netip"

	"github.com/assize-iac/assize/internal/support/lazy"
)

var failedConnection = lazy.Regexp(`([\d.]+:\d+|\[[\da-f:]+\]:\d+): \w+: (connection re(fused|set)|network is unreachable|broken pipe)`)

// AdviseOnConnection returns a hint if an error message from inside a sandbox reports a failed connection to an address that
// is blocked by default, and otherwise "". A client that uses no proxy sees only a refused or reset connection.
func AdviseOnConnection(message string) string {
	match := failedConnection().FindStringSubmatch(message)
	if match == nil {
		return ""
	}
	to, err := netip.ParseAddrPort(match[1])
	if err != nil || classifyAddress(to.Addr(), nil) == "" {
		return ""
	}
	if to.Addr().IsLinkLocalUnicast() {
		return "the sandbox blocks the metadata service, so a run cannot use the machine's identity: give the stack credentials of its own"
	}
	return "the sandbox blocks " + to.String() + " unless --allow-network lists it: if that is the right address, ask the operator to add it"
}
