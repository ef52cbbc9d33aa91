package egress

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"testing/iotest"
	"time"

	"golang.org/x/net/http/httpproxy"
)

// ErrUnresolved is wrapped by the error for a proxied name whose addresses cannot be checked.
var ErrUnresolved = errors.New("this host cannot resolve the name")

// HasProxy reports whether the environment names a proxy.
func HasProxy() bool {
	config := httpproxy.FromEnvironment()
	return config.HTTPProxy != "" || config.HTTPSProxy != ""
}

// Client returns an HTTP client that enforces the rules, on redirects too. It uses the
// proxy in the environment, if any, and times out after 30 seconds.
func (r Rules) Client() *http.Client {
	return &http.Client{Transport: r, Timeout: timeout}
}

// RoundTrip sends one request to an allowed address, on a connection of its own.
func (r Rules) RoundTrip(req *http.Request) (*http.Response, error) {
	proxy, err := r.proxyFor(req.Context(), req.URL)
	transport := &http.Transport{
		Proxy:             func(*http.Request) (*url.URL, error) { return proxy, err },
		DisableKeepAlives: true, DisableCompression: true,
	}
	if proxy == nil {
		transport.DialContext = r.DialContext
	}
	return transport.RoundTrip(req)
}

// Tunnel connects to an allowed address, through HTTPS_PROXY if that variable applies to the address.
func (r Rules) Tunnel(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	proxy, err := r.proxyFor(ctx, &url.URL{Scheme: "https", Host: address})
	if err != nil {
		return nil, err
	}
	var conn net.Conn
	switch {
	case proxy == nil:
		return r.DialContext(ctx, "tcp", address)
	case proxy.Scheme == "http":
		conn, err = new(net.Dialer).DialContext(ctx, "tcp", hostPort(proxy))
	case proxy.Scheme == "https":
		conn, err = new(tls.Dialer).DialContext(ctx, "tcp", hostPort(proxy))
	default:
		err = fmt.Errorf("unsupported scheme %q: must be http or https", proxy.Scheme)
	}
	if err == nil {
		if err = requestTunnel(conn, proxy.User, address); err == nil {
			return conn, nil
		}
		conn.Close()
	}
	return nil, fmt.Errorf("upstream proxy: %w", err)
}

func requestTunnel(conn net.Conn, user *url.Userinfo, address string) error {
	_ = conn.SetDeadline(time.Now().Add(timeout))
	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	if user != nil {
		password, _ := user.Password()
		req.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := req.Write(conn); err != nil {
		return err
	}
	// Read one byte at a time, because reading ahead would lose the greeting of a server that speaks first, such as SSH.
	resp, err := http.ReadResponse(bufio.NewReader(iotest.OneByteReader(io.LimitReader(conn, 64<<10))), req)
	if err != nil {
		return err
	}
	if resp.StatusCode == http.StatusProxyAuthRequired {
		return fmt.Errorf("CONNECT %s: status 407; HTTPS_PROXY needs a user and password that the proxy accepts with Basic authentication", address)
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("CONNECT %s: status %d", address, resp.StatusCode)
	}
	return conn.SetDeadline(time.Time{})
}

// proxyFor returns the operator's proxy for a URL, or nil. The proxy may connect to any address of the URL's host, so the
// rules must allow all of those addresses.
func (r Rules) proxyFor(ctx context.Context, u *url.URL) (*url.URL, error) {
	proxy, err := httpproxy.FromEnvironment().ProxyFunc()(u)
	if proxy == nil {
		return nil, err
	}
	target, err := ParseEndpoint(hostPort(u))
	if err != nil {
		return nil, err
	}
	if slices.Contains(r.Endpoints, target) || r.leavesToProxy(target) {
		return proxy, nil
	}
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", target.Host)
	if err != nil {
		return nil, fmt.Errorf("%w: %w; if only the proxy can, ask the operator to add %s or *:%d to --allow-network", ErrUnresolved, err, target, target.Port)
	}
	for _, addr := range addrs {
		if err := r.checkTarget(ctx, target, addr); err != nil {
			return nil, err
		}
	}
	return proxy, nil
}

// hostPort returns the host:port of an HTTP or HTTPS URL.
func hostPort(u *url.URL) string {
	port := "443"
	if u.Scheme == "http" {
		port = "80"
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
}
