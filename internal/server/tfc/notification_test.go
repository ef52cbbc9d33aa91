//go:build integration

package tfc

import (
	"bytes"
	"compress/gzip"
	"crypto/hmac"
	"crypto/sha512"
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/egress"
)

// startNotifying starts a server that runs jobs and can reach only hook.
func startNotifying(t *testing.T, hook *httptest.Server) (server, *control.Control) {
	t.Helper()
	rules, errRules := egress.Parse(hook.Listener.Addr().String())
	keys, errKeys := artifact.ParseRing(artifact.NewKey())
	artifacts, err := artifact.CreateTree(t.TempDir(), keys)
	if err := firstError(errRules, errKeys, err); err != nil {
		t.Fatal(err)
	}
	store := postgrestest.Open(t)
	c := control.New(store, artifacts, keys)
	c.ConfigureRuns(control.RunOptions{URL: "https://assize.test", Outbound: rules})
	s := server{Server: httptest.NewServer(Handler(c, func(*http.Request, error) {})), store: store}
	stopped := make(chan error)
	go func() { stopped <- store.Work(t.Context()) }()
	t.Cleanup(func() {
		s.Close()
		if err := firstError(<-stopped, artifacts.Close()); err != nil {
			t.Error(err)
		}
	})
	return s, c
}

// signedHook reports each request's path and body, after checking its signature.
// It responds with 503 once whenever fail is set.
func signedHook(t *testing.T, fail *atomic.Bool) (hook *httptest.Server, expect func(parts ...string)) {
	received := make(chan string, 100)
	hook = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mac := hmac.New(sha512.New, []byte("signing secret"))
		mac.Write(body)
		if signed := r.Header.Get("X-TFE-Notification-Signature") == hex.EncodeToString(mac.Sum(nil)); signed != (r.URL.Path == "/generic") {
			t.Errorf("%s has a valid signature: %t", r.URL.Path, signed)
		}
		if fail.Swap(false) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = w.Write([]byte("reply\x00\xff"))
		received <- r.URL.Path + " " + string(body)
	}))
	t.Cleanup(hook.Close)
	return hook, func(parts ...string) {
		t.Helper()
		select {
		case got := <-received:
			for _, part := range parts {
				if !strings.Contains(got, part) {
					t.Errorf("received %s, want %s", got, part)
				}
			}
		case <-time.After(time.Minute):
			t.Fatalf("received nothing, want %s", parts)
		}
	}
}

func TestNotificationDelivery(t *testing.T) {
	t.Parallel()
	var fail atomic.Bool
	hook, expect := signedHook(t, &fail)
	s, c := startNotifying(t, hook)
	ann := s.userToken(t, "ann")
	s.sendWithWarnings(t, ann, "POST organizations", "organizations", `"name":"acme"`, nil)
	project, _ := s.sendWithWarnings(t, ann, "POST organizations/acme/projects", "projects", `"name":"apps"`, nil)
	stack, _ := s.sendWithWarnings(t, ann, "POST organizations/acme/workspaces", "workspaces", `"name":"net","execution-mode":"remote"`,
		map[string][2]string{"project": {"projects", documentID(project)}})
	subscribe := func(to, kind, trigger string, enabled bool) string {
		return "/api/v2/notification-configurations/" + documentID(s.wantStatus(t, http.StatusCreated, ann, "POST", "/api/v2/"+to+"/notification-configurations",
			jsonDocument("notification-configurations", map[string]any{"name": "hook", "destination-type": kind, "url": hook.URL + "/" + kind,
				"token": "signing secret", "enabled": enabled, "triggers": []string{trigger}}, nil)))
	}
	generic := subscribe("workspaces/"+documentID(stack), "generic", "run:created", true)
	subscribe("workspaces/"+documentID(stack), "slack", "run:created", false)
	subscribe("projects/"+documentID(project), "slack", "run:errored", true)
	teams := subscribe("workspaces/"+documentID(stack), "microsoft-teams", "run:completed", true)
	s.wantStatus(t, http.StatusOK, ann, "POST", teams+"/actions/verify", "")
	expect("/microsoft-teams", `"type":"AdaptiveCard"`, "Verification of hook")
	s.wantStatus(t, http.StatusBadRequest, ann, "POST", subscribe("workspaces/"+documentID(stack), "email", "run:created", true)+"/actions/verify", "")
	s.wantStatus(t, http.StatusNotFound, s.userToken(t, "bob"), "POST", generic+"/actions/verify", "")

	for status, stored := range map[int]string{http.StatusOK: `"successful":"true"`, http.StatusBadRequest: `"code":"503"`} {
		fail.Store(status != http.StatusOK)
		s.wantStatus(t, status, ann, "POST", generic+"/actions/verify", "")
		expect(`"trigger":"verification"`, `"run_id":null`)
		if got := string(s.do(t, ann, "GET", generic, "").body); !strings.Contains(got, stored) || strings.Contains(got, "signing secret") {
			t.Errorf("after a verification with status %d: %s", status, got)
		}
	}

	version, _ := s.sendWithWarnings(t, ann, "POST workspaces/"+documentID(stack)+"/configuration-versions", "configuration-versions", `"auto-queue-runs":false`, nil)
	var archive bytes.Buffer
	_ = gzip.NewWriter(&archive).Close()
	s.wantStatus(t, http.StatusOK, "", "PUT", strings.TrimPrefix(documentAttribute(version, "upload-url").(string), s.URL), archive.String())
	who, err := c.Authenticate(t.Context(), ann)
	if err != nil {
		t.Fatal(err)
	}
	fail.Store(true)
	r, err := c.CreateRun(t.Context(), who, identity.StoredID(documentID(stack)), control.NewRun{})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second is the retry
		expect("/generic", `"trigger":"run:created"`, `"organization_name":"acme"`, `"run_created_by":"ann"`, `"workspace_id":"`+documentID(stack), c.RunURL(r))
	}
	if _, err := c.CancelRun(t.Context(), who, r.ID, ""); err != nil {
		t.Fatal(err)
	}
	expect("/slack", "Run Canceled: acme/net")
}

func TestNotificationURLIsEncrypted(t *testing.T) {
	t.Parallel()
	hook, expect := signedHook(t, new(atomic.Bool))
	s, c := startNotifying(t, hook)
	ann, ctx := s.userToken(t, "ann"), t.Context()
	s.sendWithWarnings(t, ann, "POST organizations", "organizations", `"name":"acme"`, nil)
	stack, _ := s.sendWithWarnings(t, ann, "POST organizations/acme/workspaces", "workspaces", `"name":"net"`, nil)
	const kind = "notification-configurations"
	settings := `"name":"hook","destination-type":"slack","url":"` + hook.URL + `/secret"`
	old := postgres.NewResource(postgres.Notification, identity.StoredID(documentID(stack))) // as an earlier release stored it
	old.Settings = []byte("{" + settings + "}")
	who, err := c.Authenticate(ctx, ann)
	err = firstError(err, c.Update(ctx, func(u *postgres.Update) error {
		_, err := u.CreateResource(ctx, who, old)
		return err
	}), c.EncryptNotificationURLs(ctx))
	if err != nil {
		t.Fatal(err)
	}
	created, _ := s.sendWithWarnings(t, ann, "POST workspaces/"+documentID(stack)+"/"+kind, kind, settings, nil)
	for _, id := range []string{old.ID, documentID(created)} {
		if stored, err := s.store.Notification(ctx, id); err != nil || bytes.Contains(stored.Settings, []byte("/secret")) {
			t.Errorf("stored %s: %v", stored.Settings, err)
		}
		if doc, _ := s.sendWithWarnings(t, ann, "PATCH "+kind+"/"+id, kind, `"name":"renamed"`, nil); documentAttribute(doc, "url") != hook.URL+"/secret" {
			t.Errorf("after a rename: %v", doc)
		}
		s.wantStatus(t, http.StatusOK, ann, "POST", "/api/v2/"+kind+"/"+id+"/actions/verify", "")
		expect("/secret")
	}
}
