package sandbox

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/egress"
)

// listen starts a server that responds with text, and returns its address.
func listen(t *testing.T, start func(http.Handler) *httptest.Server, text string) string {
	server := start(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) }))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func allow(t *testing.T, items ...string) egress.Rules {
	rules, err := egress.Parse(strings.Join(items, ","))
	must(t, err)
	return rules
}

func TestServerIsReachable(t *testing.T) {
	address := listen(t, httptest.NewServer, "server")
	for _, host := range []string{address, "localhost:8443", "Assize.test:443"} {
		for _, network := range []Network{Public, ServerOnly} {
			spec := shell(`test "$($SELF get http://` + host + `)" = server`)
			spec.Network = network
			succeed(t, newLocal(t, Options{ServerHost: host, ServerAddress: address}), spec)
		}
	}
}

func TestNetworkRules(t *testing.T) {
	open, secure := listen(t, httptest.NewServer, "open"), listen(t, httptest.NewTLSServer, "secure")
	env := []string{"OPEN=" + open, "SECURE=" + secure, "CLOSED=" + listen(t, httptest.NewServer, "closed")}
	l := newLocal(t, Options{Allow: allow(t, open, secure)})
	spec := shell(`
		test "$($SELF get http://$OPEN)" = open
		test "$($SELF get http://$OPEN proxy)" = open
		test "$($SELF get https://$SECURE proxy)" = secure
		not $SELF get http://$CLOSED
		$SELF get http://$CLOSED proxy | grep "ask the operator to allow $CLOSED"
		$SELF get https://$CLOSED proxy 2>&1 | grep "ask the operator to allow $CLOSED"`)
	spec.Env = env
	succeed(t, l, spec)

	spec = shell(`not $SELF get http://$OPEN; not grep -q 00000000:0000 /proc/net/tcp /proc/net/udp`)
	spec.Env, spec.Network = env, ServerOnly
	succeed(t, l, spec)
}

func TestRedirectedConnectionsFollowRules(t *testing.T) {
	closed := listen(t, func(h http.Handler) *httptest.Server {
		listener, err := net.Listen("tcp", "127.0.0.2:0")
		must(t, err)
		server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: h}}
		server.Start()
		return server
	}, "closed")
	spec := shell(`test "$($SELF get http://$OPEN)" = open; not $SELF get http://$CLOSED`)
	spec.Env = []string{"OPEN=" + listen(t, httptest.NewServer, "open"), "CLOSED=" + closed}
	succeed(t, newLocal(t, Options{Allow: allow(t, "127.0.0.1/32")}), spec)
}
