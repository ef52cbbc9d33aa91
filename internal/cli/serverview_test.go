package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
)

func TestCheckoutRespectsServer(t *testing.T) {
	const (
		related   = `{"items": [{"id": "rep", "name": "Acme/infra"}]}`
		unrelated = `{"items": [{"id": "rep", "name": "me/infra"}]}`
		guards    = `{"guards": [{"key": "free"}, {"key": "held", "has_state": true}, {"key": "remote", "has_state": true},
			{"key": "locked", "lock": {"message": "m"}}, {"key": "", "pause": {"message": "m"}}]}`
	)
	var repositories atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch list := repositories.Load(); {
		case list == "":
			w.WriteHeader(http.StatusBadGateway)
		case r.URL.Path == "/v1/organisations":
			fmt.Fprint(w, `{"items": [{"name": "other"}, {"name": "acme"}]}`)
		case r.URL.Path == "/v1/organisations/acme/repositories":
			fmt.Fprint(w, list)
		case r.URL.RequestURI() == "/v1/repositories/rep/graph?guards=true":
			fmt.Fprint(w, guards)
		default:
			fmt.Fprint(w, `{"items": []}`)
		}
	}))
	defer server.Close()
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv(command.ServerURLVariable, server.URL)
	t.Setenv(command.TokenVariable, "token")

	dir := t.TempDir()
	var keys []stack.Key
	for name, backend := range map[string]string{"free": "local", "held": "local", "remote": "http", "locked": "http", "new": "local"} {
		keys = append(keys, stack.Key{Path: name})
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name, "main.tf"), fmt.Appendf(nil, "terraform {\n  backend %q {}\n}\n", backend), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{{"init"}, {"remote", "add", "origin", "git@forge.test:acme/infra.git"}} {
		if out, err := exec.Command("git", append([]string{"-C", dir}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	cfg, err := repo.Settings(dir)
	if err != nil {
		t.Fatal(err)
	}

	// The steps depend on each other, because the checkout remembers the last answer.
	for _, step := range []struct{ name, repositories, want string }{
		{"a server that has never answered", "", ""},
		{"a server with the repository", related, "held:server_state locked:lock new:runs_paused"},
		{"that server is down", "", "free:server_unknown held:server_unknown locked:server_unknown new:server_unknown remote:server_unknown"},
		{"it has disconnected the repository", unrelated, ""},
		{"an unrelated server is down", "", ""},
	} {
		repositories.Store(step.repositories)
		var got []string
		var output strings.Builder
		(&globals{Globals: &command.Globals{Err: &output}, emergency: "outage"}).askServerForApply(t.Context(), cfg)
		if warns := strings.Contains(output.String(), "mandatory policy sets"); warns != strings.Contains(step.want, "server_unknown") {
			t.Errorf("%s: an emergency prints %q", step.name, &output)
		}
		for k, err := range (&globals{Globals: &command.Globals{}}).newDriver().Admit(t.Context(), cfg, keys, "", nil) {
			got = append(got, k.String()+":"+strings.Join(run.RefusalCodes(err), ","))
		}
		if slices.Sort(got); strings.Join(got, " ") != step.want {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
}
