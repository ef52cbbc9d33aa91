package egress

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestConnectUsesProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, buffered, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\n\r\n%s %s ", r.Method, r.Host)
		_, _ = io.Copy(conn, buffered)
	}))
	defer proxy.Close()
	for name, value := range map[string]string{"HTTPS_PROXY": proxy.URL, "NO_PROXY": "", "no_proxy": ""} {
		t.Setenv(name, value)
	}
	var out strings.Builder
	if err := connect(t.Context(), "git.test:22", strings.NewReader("hello"), &out); err != nil || out.String() != "CONNECT git.test:22 hello" {
		t.Errorf("got %q, %v", out.String(), err)
	}
}
