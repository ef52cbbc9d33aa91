//go:build integration

package sandbox

import (
	"crypto/ed25519"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/net/dns/dnsmessage"

	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// startServer starts a server that responds with text, and returns its address.
func startServer(t *testing.T, start func(http.Handler) *httptest.Server, text string) string {
	server := start(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) }))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func allowRules(t *testing.T, items ...string) egress.Rules {
	rules, err := egress.Parse(strings.Join(items, ","))
	testkit.Must(t, err)
	return rules
}

func TestServerIsReachable(t *testing.T) {
	address := startServer(t, httptest.NewServer, "server")
	for _, host := range []string{address, "localhost:8443", "Assize.test:443"} {
		for _, network := range []Network{Public, ServerOnly} {
			spec := shellSpec(`test "$($SELF get http://` + host + `)" = server`)
			spec.Network = network
			expectSuccess(t, newLocal(t, Options{ServerHost: host, ServerAddress: address}), spec)
		}
	}
}

func TestServerThroughProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, buffered, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		fmt.Fprint(conn, "HTTP/1.1 200 OK\r\n\r\n")
		if _, err := http.ReadRequest(buffered.Reader); err == nil {
			fmt.Fprintf(conn, "HTTP/1.0 200 OK\r\n\r\n%s %s", r.Method, r.Host)
		}
	}))
	defer proxy.Close()
	for name, value := range map[string]string{"HTTPS_PROXY": proxy.URL, "NO_PROXY": "", "no_proxy": ""} {
		t.Setenv(name, value)
	}
	spec := shellSpec(`test "$($SELF get http://assize.test:8443)" = "CONNECT assize.test:8443"`)
	spec.Network = ServerOnly
	expectSuccess(t, newLocal(t, Options{ServerHost: "assize.test:8443", ServerProxy: true}), spec)
}

func TestNetworkRules(t *testing.T) {
	open, secure := startServer(t, httptest.NewServer, "open"), startServer(t, httptest.NewTLSServer, "secure")
	env := []string{"OPEN=" + open, "SECURE=" + secure, "CLOSED=" + startServer(t, httptest.NewServer, "closed")}
	l := newLocal(t, Options{Allow: allowRules(t, open, secure)})
	spec := shellSpec(`
		test "$($SELF get http://$OPEN)" = open
		test "$($SELF get http://$OPEN proxy)" = open
		test "$($SELF get https://$SECURE proxy)" = secure
		not $SELF get http://$CLOSED
		$SELF get http://$CLOSED proxy | grep "ask the operator to add $CLOSED to --allow-network"
		$SELF get https://$CLOSED proxy 2>&1 | grep "ask the operator to add $CLOSED to --allow-network"`)
	spec.Env = env
	expectSuccess(t, l, spec)

	spec = shellSpec(`not $SELF get http://$OPEN; not grep -q 00000000:0000 /proc/net/tcp /proc/net/udp`)
	spec.Env, spec.Network = env, ServerOnly
	expectSuccess(t, l, spec)
}

func TestRedirectedConnectionsFollowRules(t *testing.T) {
	closed := startServer(t, func(h http.Handler) *httptest.Server {
		listener, err := net.Listen("tcp", "127.0.0.2:0")
		testkit.Must(t, err)
		server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: h}}
		server.Start()
		return server
	}, "closed")
	spec := shellSpec(`test "$($SELF get http://$OPEN)" = open; not $SELF get http://$CLOSED`)
	spec.Env = []string{"OPEN=" + startServer(t, httptest.NewServer, "open"), "CLOSED=" + closed}
	expectSuccess(t, newLocal(t, Options{Allow: allowRules(t, "127.0.0.1/32")}), spec)
}

func TestDNS(t *testing.T) {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	testkit.Must(t, err)
	defer conn.Close()
	go func() {
		for packet := make([]byte, 512); ; {
			var m dnsmessage.Message
			n, client, err := conn.ReadFrom(packet)
			if err != nil || m.Unpack(packet[:n]) != nil {
				return
			}
			m.Response, m.Answers = true, []dnsmessage.Resource{{
				Header: dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET},
				Body:   &dnsmessage.AResource{A: [4]byte{127, 1, 2, 3}},
			}}
			response, _ := m.Pack()
			_, _ = conn.WriteTo(response, client)
		}
	}()
	l := newLocal(t, Options{})
	l.nameservers = func() []string { return []string{conn.LocalAddr().String()} }
	spec := shellSpec(`$SELF lookup git.test. | grep 127.1.2.3; getent ahostsv4 git.test. | grep 127.1.2.3`)
	expectSuccess(t, l, spec)
	spec.Network = ServerOnly
	expectFailure(t, l, spec, "lookup git.test.")
}

func TestGitOverSSH(t *testing.T) {
	if _, err := exec.LookPath("ssh"); err != nil {
		t.Skip("ssh is not installed")
	}
	setup := exec.Command("sh", "-ec", "git init -q; echo module >main.tf; git add .; git -c user.name=test -c user.email=test@example.com commit -qm test")
	setup.Dir, setup.Env = t.TempDir(), inheritEnv("PATH")
	testkit.Must(t, setup.Run())
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.Must(t, err)
	defer listener.Close()
	go serveGit(listener, setup.Dir)
	spec := shellSpec(`git clone ssh://git@` + listener.Addr().String() + `/repo; grep module repo/main.tf`)
	spec.Env = []string{"GIT_SSH_COMMAND=ssh -o StrictHostKeyChecking=accept-new"}
	// A CIDR rule takes the same redirected path as a public address.
	expectSuccess(t, newLocal(t, Options{Allow: allowRules(t, "127.0.0.1/32")}), spec)
}

// serveGit serves one clone of dir. The client reports any failure.
func serveGit(listener net.Listener, dir string) {
	config := &ssh.ServerConfig{NoClientAuth: true}
	key, _ := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	config.AddHostKey(key)
	conn, err := listener.Accept()
	if err != nil {
		return
	}
	_, channels, _, err := ssh.NewServerConn(conn, config)
	if err != nil {
		return
	}
	for opened := range channels {
		session, requests, _ := opened.Accept()
		for req := range requests {
			_ = req.Reply(true, nil)
			if req.Type == "exec" {
				cmd := exec.Command("git", "upload-pack", dir)
				cmd.Stdout = session
				stdin, _ := cmd.StdinPipe()
				go io.Copy(stdin, session)
				_ = cmd.Run()
				_, _ = session.SendRequest("exit-status", false, make([]byte, 4))
				session.Close()
			}
		}
	}
}
