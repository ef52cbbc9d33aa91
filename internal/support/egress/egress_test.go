package egress

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

func mustParse(t *testing.T, text string) Rules {
	t.Helper()
	rules, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return rules
}

func TestParse(t *testing.T) {
	got := fmt.Sprint(mustParse(t, " Git.Internal.:22, 10.1.2.3/16,[::1]:80,\nfd00::/8,*.A.com:443,*:80"))
	if want := "{[git.internal:22 [::1]:80] [10.1.0.0/16 fd00::/8] [*.a.com:443 *:80]}"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, text := range []string{"host", "10.0.0.1", ":80", "a:0", "a:65536", "a:ssh", "*a:1", "a.*:1", "*.a", "http://a:1", "10.0.0.0/33", "a:1 b:2", strings.Repeat("a:1,", 201)} {
		if _, err := Parse(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestClassify(t *testing.T) {
	own := []netip.Addr{netip.MustParseAddr("11.0.0.1")}
	for want, addrs := range map[string]string{
		"":            "11.0.0.2 172.32.0.1 100.128.0.1 2600::1 ::ffff:11.0.0.2 64:ff9b::11.0.0.2",
		"loopback":    "127.0.0.1 127.9.9.9 ::1 ::ffff:127.0.0.1",
		"link-local":  "169.254.169.254 fe80::1%eth0 64:ff9b::169.254.0.1",
		"private":     "10.0.0.1 172.16.0.1 192.168.0.1 fd00:ec2::254",
		"reserved":    "0.0.0.0 :: 100.100.100.200 168.63.129.16 224.0.0.1 255.255.255.255 ff02::1 fec0::1 ::10.0.0.1 2002:a00:1:: 2001::1%eth0",
		"server host": "11.0.0.1 ::ffff:11.0.0.1",
	} {
		for addr := range strings.FieldsSeq(addrs) {
			if got := classifyAddress(netip.MustParseAddr(addr), own); got != want {
				t.Errorf("%s: got %q, want %q", addr, got, want)
			}
		}
	}
}

func TestClient(t *testing.T) {
	target := httptest.NewServer(http.NotFoundHandler())
	defer target.Close()
	redirect := httptest.NewServer(http.RedirectHandler(target.URL, http.StatusFound))
	defer redirect.Close()
	address, first := target.Listener.Addr().String(), redirect.Listener.Addr().String()
	name := strings.Replace(address, "127.0.0.1", "localhost", 1)
	for _, c := range []struct {
		rules, host string
		want        error
	}{
		{address, address, nil}, {address, name, nil}, {name, address, nil}, {"127.0.0.0/8", first, nil},
		{"", address, ErrBlocked}, {"", name, ErrBlocked}, {"10.0.0.0/8", address, ErrBlocked}, {first, first, ErrBlocked},
	} {
		resp, err := mustParse(t, c.rules).Client().Get("http://" + c.host)
		if err == nil {
			resp.Body.Close()
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestWildcardsCoverOnlyQualifiedNames(t *testing.T) {
	rules := mustParse(t, "*:443,*.example.com:80")
	for address, want := range map[string]bool{
		"sts.amazonaws.com:443": true, "a.b.example.com:80": true,
		"sts.amazonaws.com:80": false, "badexample.com:80": false, "intranet:443": false, "10.0.0.1:443": false, "10.0x1:443": false, "[fd00::a]:443": false, "[fe80::1%a.b]:443": false,
	} {
		target, err := ParseEndpoint(address)
		if err != nil || rules.leavesToProxy(target) != want {
			t.Errorf("%s: want %t (%v)", address, want, err)
		}
	}
}

func TestUpstreamProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\n\r\n%s %s %s", r.Method, r.Host, r.Header.Get("Proxy-Authorization"))
	}))
	defer proxy.Close()
	address := "http://a:b@" + proxy.Listener.Addr().String()
	for name, value := range map[string]string{"HTTP_PROXY": address, "HTTPS_PROXY": address, "NO_PROXY": ""} {
		t.Setenv(name, value)
		t.Setenv(strings.ToLower(name), value)
	}
	rules := mustParse(t, "git.test:80")
	conn, err := rules.Tunnel(t.Context(), "git.test:80")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	resp, err := rules.Client().Get("http://git.test")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	for method, body := range map[string]io.Reader{"CONNECT git.test:80": conn, "GET git.test": resp.Body} {
		if got, _ := io.ReadAll(body); string(got) != method+" Basic YTpi" {
			t.Errorf("%s: got %q", method, got)
		}
	}
	// proxyFor only decides; it opens no connection.
	if _, err := rules.proxyFor(t.Context(), httptest.NewRequest("GET", "http://10.0.0.1", nil).URL); !errors.Is(err, ErrBlocked) {
		t.Errorf("a private address through the proxy: %v", err)
	}
}
