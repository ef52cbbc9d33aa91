//go:build integration

package signin_test

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"
	"github.com/oauth2-proxy/mockoidc"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// realClients returns the installed tofu and terraform.
func realClients() []string { return []string{"tofu", "terraform"} }

// newHome returns a home directory with the credentials directory, which terraform does not create
// itself.
func newHome(t *testing.T) string {
	t.Helper()
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, ".terraform.d"), 0o700); err != nil {
		t.Fatal(err)
	}
	return home
}

// clientCommand returns a command of a real client with its own home directory.
func clientCommand(t *testing.T, s *daemontest.Server, client, home string, args ...string) *exec.Cmd {
	t.Helper()
	program, err := tooltest.Join(client)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = home
	// Without a PATH the client cannot open a browser, so it prints the URL.
	cmd.Env = []string{"HOME=" + home, "SSL_CERT_FILE=" + s.CA, "CHECKPOINT_DISABLE=1", "TERM=dumb", "PATH="}
	return cmd
}

// screenLines returns a client's output by line, without cursor movements.
func screenLines(terminal io.Reader) <-chan string {
	lines := make(chan string, 1000)
	go func() {
		defer close(lines)
		for scanner := bufio.NewScanner(terminal); scanner.Scan(); {
			lines <- regexp.MustCompile(`\x1b\[[0-9;]*m`).ReplaceAllString(scanner.Text(), "")
		}
	}()
	return lines
}

// logIn runs a client's login in a terminal, confirms it, and opens the printed URL in a browser. It
// returns the client's output.
func logIn(t *testing.T, s *daemontest.Server, client, home string, open func(address string) (back string)) string {
	t.Helper()
	cmd := clientCommand(t, s, client, home, "login", s.Host)
	terminal, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: 50, Cols: 1000})
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	if _, err := io.WriteString(terminal, "yes\n"); err != nil {
		t.Fatal(err)
	}
	var output strings.Builder
	lines, late := screenLines(terminal), time.After(time.Minute)
	for {
		select {
		case <-late:
			t.Fatalf("no login within a minute:\n%s", output.String())
		case line, more := <-lines:
			if !more {
				if err := cmd.Wait(); err != nil {
					t.Errorf("%v:\n%s", err, output.String())
				}
				return output.String()
			}
			output.WriteString(line + "\n")
			if address := strings.TrimSpace(line); strings.HasPrefix(address, s.URL+"/oauth/authorize?") {
				res, err := http.Get(open(address)) // the client itself answers the browser
				// Terraform closes its listener once it has the code, without waiting for the response.
				if client == "terraform" && errors.Is(err, io.EOF) {
					continue
				}
				if err != nil {
					t.Fatal(err)
				}
				res.Body.Close()
			}
		}
	}
}

// useLogin initialises a configuration with the stored token.
func useLogin(t *testing.T, s *daemontest.Server, client, home string) {
	t.Helper()
	config := `terraform {
  cloud {
    hostname     = "` + s.Host + `"
    organization = "` + s.Organisation + `"
    workspaces {
      name = "demo"
    }
  }
}
`
	if err := os.WriteFile(filepath.Join(home, "main.tf"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := clientCommand(t, s, client, home, "init", "-no-color").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// TestLogin logs the real clients in with a pasted token, as the server's start-up message describes,
// and then uses the stored credentials.
func TestLogin(t *testing.T) {
	t.Parallel()
	s := daemontest.Start(t, daemontest.Options{})
	for _, client := range realClients() {
		home := newHome(t)
		output := logIn(t, s, client, home, func(address string) string {
			return newBrowser(t, s).openPage("POST", address, url.Values{"token": {s.Token}}).location.String()
		})
		kept, err := os.ReadFile(filepath.Join(home, ".terraform.d", "credentials.tfrc.json"))
		if err != nil {
			t.Fatalf("%s: %v\n%s", client, err, output)
		}
		if !strings.Contains(string(kept), s.Host) || strings.Contains(string(kept), s.Token) {
			t.Errorf("%s: %s", client, kept)
		}
		useLogin(t, s, client, home)
	}
}

// TestLoginWithProvider logs in through an identity provider.
func TestLoginWithProvider(t *testing.T) {
	t.Parallel()
	m, s := startProvider(t, "example.com")
	for _, client := range realClients() {
		m.QueueUser(&mockoidc.MockUser{Subject: "1", Email: "ann@example.com", EmailVerified: true})
		home := newHome(t)
		output := logIn(t, s, client, home, func(address string) string {
			b := newBrowser(t, s)
			return b.openPage("GET", s.URL+b.openPage("GET", address, nil).buttonTarget(t), nil).buttonTarget(t)
		})
		if _, err := os.Stat(filepath.Join(home, ".terraform.d", "credentials.tfrc.json")); err != nil {
			t.Errorf("%s: %v\n%s", client, err, output)
		}
	}
}

// TestLoginInvited checks that an invited user can sign in with a real client, and gets the
// permissions of the invitation's team (docs/operations/identity.md#members).
func TestLoginInvited(t *testing.T) {
	t.Parallel()
	m, s := startProvider(t, "")
	owner := apiCaller(t, s, s.Token)
	var team v1.Team
	owner(v1.CreateTeam{Organisation: s.Organisation, Name: "operators"}, &team)
	owner(v1.GiveGrant{Organisation: s.Organisation, Role: "planner", Holder: team.ID}, nil)
	owner(v1.InviteMember{Organisation: s.Organisation, Email: "bob@example.com", Teams: []string{team.ID}}, nil)
	m.QueueUser(&mockoidc.MockUser{Subject: "2", Email: "bob@example.com", EmailVerified: true})
	home := newHome(t)
	logIn(t, s, "tofu", home, func(address string) string {
		b := newBrowser(t, s)
		return b.openPage("GET", s.URL+b.openPage("GET", address, nil).buttonTarget(t), nil).buttonTarget(t)
	})
	text, err := os.ReadFile(filepath.Join(home, ".terraform.d", "credentials.tfrc.json"))
	if err != nil {
		t.Fatal(err)
	}
	token := regexp.MustCompile(`assize_u_[0-9A-Za-z]{49}`).FindString(string(text))
	var me v1.Caller
	apiCaller(t, s, token)(v1.Whoami{}, &me)
	if me.Email != "bob@example.com" || me.SiteAdmin || len(me.Grants) != 1 || me.Grants[0].Holder.Name != "operators" || me.Grants[0].Role != "planner" {
		t.Errorf("%+v", me)
	}
}

// apiCaller returns a function that calls the native API with a token.
func apiCaller(t *testing.T, s *daemontest.Server, token string) func(in httpbind.Request, out any) {
	t.Helper()
	c, err := client.New(client.Server{URL: s.URL, Token: token, CA: s.CA})
	if err != nil {
		t.Fatal(err)
	}
	return func(in httpbind.Request, out any) {
		t.Helper()
		if err := c.Ask(t.Context(), in, out); err != nil {
			t.Fatal(err)
		}
	}
}
