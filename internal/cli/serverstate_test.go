package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/stack"
)

func TestServerState(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if _, key, ok := strings.Cut(r.URL.Path, "/acme/infra//"); ok {
			fmt.Fprintf(w, `{"id": %q}`, key)
		} else if r.URL.Path == "/v1/state-versions/held/state" {
			fmt.Fprint(w, `{"outputs": {"id": {"value": 7, "type": "number", "sensitive": true}}}`)
		} else if strings.Contains(r.URL.Path, "/held/") {
			fmt.Fprint(w, `{"id": "held", "outputs": 1}`)
		} else if strings.Contains(r.URL.Path, "/private/") {
			w.WriteHeader(http.StatusForbidden)
		} else {
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprint(w, `{"code": "not_found", "message": "no state"}`)
		}
	}))
	defer server.Close()
	dir := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", dir)
	t.Setenv(command.ServerURLVariable, server.URL)
	t.Setenv(command.TokenVariable, "token")
	t.Setenv(command.OrganisationVariable, "default")
	for _, args := range [][]string{{"init"}, {"remote", "add", "origin", "git@forge.test:acme/infra.git"}} {
		if out, err := exec.Command("git", append([]string{"-C", dir}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	g := &globals{Globals: &command.Globals{}}
	read := func(key string) (stackOutputs, error) {
		return g.readServerOutputs(t.Context(), &checkout.Job{Config: repo.Config{Root: dir}, Key: stack.Key{Path: key}})
	}
	if got, err := read("held"); err != nil || string(got["id"].Value) != "7" || !got["id"].Sensitive {
		t.Errorf("a held state: got %v, %v", got, err)
	}
	if got, err := read("empty"); got != nil || err != nil {
		t.Errorf("no state: got %v, %v", got, err)
	}
	if _, err := read("private"); err == nil {
		t.Error("a refusal counts as no state")
	}
}
