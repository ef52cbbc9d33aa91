package doctor

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/egress"
)

func TestProxy(t *testing.T) {
	inspector := httptest.NewUnstartedServer(http.NotFoundHandler()) // its CA is not trusted
	inspector.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	inspector.StartTLS()
	defer inspector.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") == "" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		client, _, _ := http.NewResponseController(w).Hijack()
		defer client.Close()
		remote, err := net.Dial("tcp", inspector.Listener.Addr().String())
		if err != nil {
			return
		}
		defer remote.Close()
		fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
		go io.Copy(client, remote)
		_, _ = io.Copy(remote, client)
	}))
	defer proxy.Close()
	t.Setenv("NO_PROXY", "")
	t.Setenv("no_proxy", "")
	address := proxy.Listener.Addr().String()
	for _, c := range []struct{ proxy, rules, want string }{
		{address, "*:443", "needs a user and password"},
		{"user:hunter22@" + address, "*:443", "set SSL_CERT_FILE"},
		{"user:hunter22@" + address, "", "add *:443"},
		{"socks5://user:hunter22@" + address, "*:443", "must be http or https"},
	} {
		t.Setenv("HTTPS_PROXY", c.proxy)
		rules, _ := egress.Parse(c.rules)
		got := checkProxy(t.Context(), rules, "https://mirror.onion") // Go asks no name server about .onion
		if text := got.Detail + got.Fix; got.Status != Warning || !strings.Contains(text, c.want) || strings.Contains(text, "hunter22") {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
