package daemon_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestCheckHealth(t *testing.T) {
	t.Parallel()
	mux := http.NewServeMux()
	mux.HandleFunc("/healthz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/readyz", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"database":"unavailable"}`, http.StatusServiceUnavailable)
	})
	mux.Handle("/moved", http.RedirectHandler("/healthz", http.StatusFound))
	port := func(s *httptest.Server) string {
		t.Cleanup(s.Close)
		_, port, _ := net.SplitHostPort(s.Listener.Addr().String())
		return ":" + port
	}
	plain, secure := port(httptest.NewServer(mux)), port(httptest.NewTLSServer(mux))
	for _, c := range []struct {
		listen        string
		insecure      bool
		path, failure string
	}{
		{"127.0.0.1" + secure, false, "/healthz", ""},
		{"0.0.0.0" + secure, false, "/healthz", ""},
		{"[::]" + plain, true, "/healthz", ""},
		{plain, true, "/healthz", ""},
		{plain, true, "/readyz", `"database":"unavailable"`},
		{plain, true, "/moved", "status 302"},
		{plain, false, "/healthz", "cannot reach https://127.0.0.1"},
		{secure, true, "/healthz", "remove --insecure-http"},
		{"localhost", false, "/healthz", "invalid --listen"},
		{"localhost:port", false, "/healthz", "invalid --listen"},
	} {
		err := daemon.CheckHealth(t.Context(), daemon.Settings{Data: ".", Listen: c.listen, InsecureHTTP: c.insecure}, c.path)
		if (err == nil) != (c.failure == "") || err != nil && !strings.Contains(err.Error()+problem.Hint(err), c.failure) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
