package sandbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"os"
	"strings"
	"time"

	"golang.org/x/net/netutil"

	"github.com/assize-iac/assize/internal/support/egress"
)

// These limits bound the relay's work for a run, because the supervisor is outside the sandbox's memory limit.
const (
	maxConnections = 1024 // the most connections that the relay serves at once on one listening socket
	maxQueries     = 64
	dialTimeout    = 30 * time.Second
	dnsTimeout     = 2 * time.Second
)

// A relay connects the sandbox's listening sockets to the host's network.
type relay struct {
	cfg      config
	server   egress.Endpoint
	forwards map[netip.AddrPort]egress.Endpoint
}

func newRelay(cfg config) relay {
	server, _ := cfg.serverEndpoint() // ignore the error, because Create has validated the server's address
	return relay{cfg, server, cfg.forwardedPorts()}
}

// serveSocket starts serving a socket that init has opened in the sandbox. The socket's address decides whether it serves
// DNS, the HTTP proxy, redirected connections or a forwarded port.
func (r relay) serveSocket(kind byte, f *os.File) error {
	if kind == datagramSocket {
		conn, err := net.FilePacketConn(f)
		if err == nil {
			go r.serveDNS(conn)
		}
		return err
	}
	listener, err := net.FileListener(f)
	if err != nil {
		return err
	}
	switch address := listener.Addr().(*net.TCPAddr).AddrPort(); address {
	case proxyAddress:
		server := &http.Server{Handler: r, MaxHeaderBytes: 64 << 10, ReadHeaderTimeout: time.Minute, IdleTimeout: time.Minute}
		go server.Serve(netutil.LimitListener(listener, maxConnections))
	case dnsAddress:
		go forwardConnections(listener, r.dialNameserver)
	case redirectAddress:
		go forwardConnections(listener, r.dialOriginal)
	default:
		go forwardConnections(listener, func(*net.TCPConn) (net.Conn, error) { return r.dialEndpoint(r.forwards[address]) })
	}
	return nil
}

func (r relay) dialEndpoint(to egress.Endpoint) (net.Conn, error) {
	if to == r.server && r.cfg.ServerProxy {
		return egress.Rules{Endpoints: []egress.Endpoint{to}}.Tunnel(context.Background(), to.String())
	}
	if to == r.server {
		return net.DialTimeout("tcp", cmp.Or(r.cfg.ServerAddress, to.String()), dialTimeout)
	}
	return r.cfg.Allow.DialContext(context.Background(), "tcp", to.String())
}

func (r relay) dialOriginal(client *net.TCPConn) (net.Conn, error) {
	address, err := originalDestination(client)
	if err != nil {
		return nil, err
	}
	if to, ok := r.forwards[address]; ok {
		return r.dialEndpoint(to)
	}
	to := egress.Endpoint{Host: address.Addr().String(), Port: address.Port()}
	if address.Addr() == serverAlias {
		to.Host = r.server.Host
	}
	return r.dialEndpoint(to)
}

func (r relay) dialNameserver(*net.TCPConn) (net.Conn, error) {
	for _, server := range r.cfg.Nameservers {
		if conn, err := net.DialTimeout("tcp", server, dnsTimeout); err == nil {
			return conn, nil
		}
	}
	return nil, errors.New("no name server is reachable")
}

// forwardConnections joins each client to the connection that dial returns, or resets it.
func forwardConnections(listener net.Listener, dial func(*net.TCPConn) (net.Conn, error)) {
	slots := make(chan struct{}, maxConnections)
	for {
		client, err := listener.(*net.TCPListener).AcceptTCP()
		if err != nil {
			time.Sleep(50 * time.Millisecond) // this process has run out of file descriptors
			continue
		}
		slots <- struct{}{}
		go func() {
			defer func() { client.Close(); <-slots }()
			if remote, err := dial(client); err == nil {
				joinConnections(client, client, remote)
			} else {
				_ = client.SetLinger(0)
			}
		}()
	}
}

// joinConnections copies in both directions until both end, then closes remote.
func joinConnections(client net.Conn, fromClient io.Reader, remote net.Conn) {
	defer remote.Close()
	pipe := func(dst net.Conn, src io.Reader) {
		// The anonymous structs keep io.Copy from using splice, whose pipes count against a per-user kernel limit.
		_, err := io.Copy(struct{ io.Writer }{dst}, struct{ io.Reader }{src})
		if closer, ok := dst.(interface{ CloseWrite() error }); ok && err == nil {
			_ = closer.CloseWrite()
		} else {
			dst.Close()
		}
	}
	done := make(chan struct{})
	go func() { pipe(remote, fromClient); close(done) }()
	pipe(client, remote)
	<-done
}

// ServeHTTP is the sandbox's HTTP proxy. A proxy request names its host, which a redirected TCP connection does not. The
// proxy can therefore use IPv6 or an upstream proxy, and can explain a refusal.
func (r relay) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if req.Method != http.MethodConnect {
		proxy := httputil.ReverseProxy{
			Rewrite:      func(p *httputil.ProxyRequest) { p.Out.URL.RawQuery = p.In.URL.RawQuery },
			Transport:    r.cfg.Allow,
			ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) { http.Error(w, err.Error(), proxyStatus(err)) },
		}
		proxy.ServeHTTP(w, req)
		return
	}
	client, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer client.Close()
	var remote net.Conn
	if to, invalid := egress.ParseEndpoint(req.Host); invalid == nil && to == r.server {
		remote, err = r.dialEndpoint(to)
	} else {
		remote, err = r.cfg.Allow.Tunnel(req.Context(), req.Host)
	}
	if err != nil {
		// The error goes into the status line, because Go clients show the reason phrase and drop the body.
		fmt.Fprintf(client, "HTTP/1.1 %d %s\r\nContent-Length: 0\r\n\r\n", proxyStatus(err), strings.Join(strings.Fields(err.Error()), " "))
		return
	}
	fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
	joinConnections(client, buffered, remote)
}

func proxyStatus(err error) int {
	if errors.Is(err, egress.ErrBlocked) {
		return http.StatusForbidden
	}
	return http.StatusBadGateway
}

// serveDNS forwards queries to the first of the host's name servers that responds.
func (r relay) serveDNS(conn net.PacketConn) {
	slots := make(chan struct{}, maxQueries)
	for {
		query := make([]byte, 4096)
		n, client, err := conn.ReadFrom(query)
		if err != nil {
			return
		}
		slots <- struct{}{}
		go func() {
			defer func() { <-slots }()
			for _, server := range r.cfg.Nameservers {
				if response, err := exchangeDNS(server, query[:n]); err == nil {
					_, _ = conn.WriteTo(response, client)
					return
				}
			}
		}()
	}
}

func exchangeDNS(server string, query []byte) ([]byte, error) {
	conn, err := net.Dial("udp", server)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(dnsTimeout))
	if _, err := conn.Write(query); err != nil {
		return nil, err
	}
	response := make([]byte, 64<<10)
	n, err := conn.Read(response)
	return response[:n], err
}
