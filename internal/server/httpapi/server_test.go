//go:build integration

package httpapi

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A running server has its own database, and two users with an organisation each: ann of acme, and
// bob.
type running struct {
	*httptest.Server
	store    *postgres.Store
	control  *control.Control
	dir      string // of the artifacts
	ann, bob string // tokens
	who      identity.Principal
	project  postgres.Project
	stack    postgres.Stack
	token    string // id of a token of acme
	version  string // id of a version of the stack's state
	refused  string // id of a quarantined state
	deleted  string // id of a stack that was deleted with a state
	team     string // id of a team of acme
	member   string // id of ann's membership
}

func startServer(t *testing.T) running {
	t.Helper()
	keys, err := artifact.ParseRing(artifact.NewKey())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	artifacts, err := artifact.CreateTree(dir, keys)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = artifacts.Close() })
	s := running{store: postgrestest.Open(t), dir: dir}
	failed := func(r *http.Request, err error) {
		if problem.Code(err) == api.Internal {
			t.Logf("%s %.200s: %v", r.Method, r.URL.Path, err)
		}
	}
	s.control = control.New(s.store, artifacts, keys)
	s.control.ConfigureRuns(control.RunOptions{Forges: &control.Forges{Find: kinds.Find}})
	s.Server = httptest.NewServer(Handler(s.control, failed))
	t.Cleanup(s.Close)
	s.who, s.ann = s.newUser(t, "ann")
	var bob identity.Principal
	bob, s.bob = s.newUser(t, "bob")
	s.update(t, func(u *postgres.Update) error {
		if _, err := createOrganisation(t, u, bob, "other"); err != nil {
			return err
		}
		o, err := createOrganisation(t, u, s.who, "acme")
		if err != nil {
			return err
		}
		if s.project, err = u.CreateProject(t.Context(), s.who, o.ID, "one"); err != nil {
			return err
		}
		if s.stack, err = u.CreateStack(t.Context(), s.who, postgres.Stack{Project: s.project.ID, Name: "network"}); err != nil {
			return err
		}
		_, created, err := u.CreateToken(t.Context(), s.who, postgres.TokenRequest{Owner: o.ID, Role: identity.Reader})
		s.token = created.ID
		if err != nil {
			return err
		}
		team, err := u.CreateTeam(t.Context(), s.who, o.ID, "developers")
		s.team = team.ID
		if err != nil {
			return err
		}
		members, err := u.Memberships(t.Context(), s.who, o.ID)
		s.member = members[0].ID
		return err
	})
	return s
}

// startWithState returns a server whose stack has a current state and a quarantined one.
func startWithState(t *testing.T) running {
	t.Helper()
	s := startServer(t)
	s.version = mustCall[v1.StateVersion](t, s, s.ann, v1.ImportState{Stack: s.stack.ID, Body: strings.NewReader(stateFile(1, "hello"))}).ID
	mustCall[v1.Lock](t, s, s.ann, v1.TakeLock{Stack: s.stack.ID})
	s.sendChecked(t, s.ann, v1.PushState{Stack: s.stack.ID, Body: strings.NewReader(stateFile(1, "something else"))})
	s.sendChecked(t, s.ann, v1.ReleaseLock{Stack: s.stack.ID})
	s.refused = mustCall[v1.Page[v1.Quarantined]](t, s, s.ann, v1.ListQuarantine{Stack: s.stack.ID}).Items[0].ID
	s.deleted = mustCall[v1.Stack](t, s, s.ann, v1.CreateStack{Organisation: "acme", Name: "gone"}).ID
	mustCall[v1.StateVersion](t, s, s.ann, v1.ImportState{Stack: s.deleted, Body: strings.NewReader(stateFile(5, "gone"))})
	if got := s.sendChecked(t, s.ann, v1.DeleteStack{Stack: s.deleted}); got.status != http.StatusNoContent {
		t.Fatalf("%d %s", got.status, got.body)
	}
	return s
}

// createOrganisation creates an organisation whose owner is not left a site administrator.
func createOrganisation(t *testing.T, u *postgres.Update, who identity.Principal, name string) (postgres.Organisation, error) {
	if err := u.SetSiteAdmin(t.Context(), postgres.Server(), who.ID, true); err != nil {
		return postgres.Organisation{}, err
	}
	o, err := u.CreateOrganisation(t.Context(), who, name)
	if err != nil {
		return o, err
	}
	return o, u.SetSiteAdmin(t.Context(), postgres.Server(), who.ID, false)
}

func (s running) update(t *testing.T, fn func(*postgres.Update) error) {
	t.Helper()
	if err := s.store.Update(t.Context(), fn); err != nil {
		t.Fatal(err)
	}
}

// newUser returns a new user and a token of theirs.
func (s running) newUser(t *testing.T, name string) (identity.Principal, string) {
	t.Helper()
	who := postgres.NewUser(name)
	var token identity.Token
	s.update(t, func(u *postgres.Update) (err error) {
		if err = u.Register(t.Context(), who); err != nil {
			return err
		}
		token, _, err = u.CreateToken(t.Context(), who, postgres.TokenRequest{Owner: who.ID, Description: "a test"})
		return err
	})
	return who, token.Reveal()
}

// sendRaw sends a request as it is.
func (s running) sendRaw(t *testing.T, token, method, target string, body io.Reader) reply {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, s.URL+target, body)
	if err != nil {
		t.Fatal(err)
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := http.DefaultTransport.RoundTrip(req) // follows no redirect
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	data, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return reply{status: res.StatusCode, body: data}
}

// sendChecked sends a request and checks the response against the OpenAPI document.
func (s running) sendChecked(t *testing.T, token string, in httpbind.Request) reply {
	t.Helper()
	sent, err := httpbind.Encode(in)
	if err != nil {
		t.Fatal(err)
	}
	got := s.sendRaw(t, token, sent.Method, sent.Target, sent.Body)
	checkAgainstOpenAPI(t, in.Route(), got)
	return got
}

// mustCall sends a request that must succeed.
func mustCall[T any](t *testing.T, s running, token string, in httpbind.Request) T {
	t.Helper()
	got := s.sendChecked(t, token, in)
	var doc T
	if got.status >= 300 {
		t.Fatalf("%T: %d %s", in, got.status, got.body)
	}
	if err := json.Unmarshal(got.body, &doc); err != nil {
		t.Fatalf("%T: %s: %v", in, got.body, err)
	}
	return doc
}

// stateFile returns a state with this text as an output.
func stateFile(serial int, text string) string {
	return fmt.Sprintf(`{"version":4,"terraform_version":"1.12.6","serial":%d,"lineage":"8094ef40-1dbd-95cd-1f60-bb25d84d883b",
		"outputs":{"text":{"value":%q,"type":"string"}},"resources":[]}`, serial, text)
}
