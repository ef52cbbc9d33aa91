//go:build integration

package tfc

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// A watched server records its responses, and its logged errors with their causes.
type watched struct {
	server
	url, dir  string // of the database and of the artifacts
	mu        sync.Mutex
	log       strings.Builder
	responses []string // each response, prefixed by its request
}

func newWatched(t *testing.T) *watched {
	t.Helper()
	w := &watched{url: postgrestest.URL(t), dir: t.TempDir()}
	keys, err := artifact.ParseRing(artifact.NewKey())
	if err != nil {
		t.Fatal(err)
	}
	artifacts, err := artifact.CreateTree(w.dir, keys)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = artifacts.Close() })
	store, err := postgres.Open(t.Context(), w.url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Close)
	w.server = server{Server: httptest.NewServer(Handler(control.New(store, artifacts, keys), w.logFailure)), store: store}
	t.Cleanup(w.Close)
	return w
}

// logFailure records an error with all of its causes, as a log might.
func (w *watched) logFailure(r *http.Request, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fmt.Fprintf(&w.log, "%s: %v", r.Method, err)
	for _, cause := range errorCauses(err) {
		fmt.Fprintf(&w.log, ": %v %+v", cause, cause)
	}
	fmt.Fprintln(&w.log)
}

func errorCauses(err error) []error {
	switch e := err.(type) {
	case interface{ Unwrap() []error }:
		var all []error
		for _, one := range e.Unwrap() {
			all = append(append(all, one), errorCauses(one)...)
		}
		return all
	default:
		if cause := errors.Unwrap(err); cause != nil {
			return append([]error{cause}, errorCauses(cause)...)
		}
	}
	return nil
}

// sendRecorded sends a request, requires a status and records the response.
func (w *watched) sendRecorded(t *testing.T, want int, token, method, path, body string) reply {
	t.Helper()
	got := w.do(t, token, method, path, body)
	if got.status != want {
		t.Errorf("%s %s: %d %s, want %d", method, path, got.status, got.body, want)
	}
	w.responses = append(w.responses, fmt.Sprintf("%s %s: %s", method, path, got.body))
	return got
}

// findSecret returns the places that hold a secret in any encoding.
func (w *watched) findSecret(t *testing.T, secret string) []string {
	t.Helper()
	forms := [][]byte{[]byte(secret), []byte(hex.EncodeToString([]byte(secret)))}
	for skip := range 3 { // base64 at each alignment
		text := base64.StdEncoding.EncodeToString([]byte(strings.Repeat("x", skip) + secret))
		forms = append(forms, []byte(text[4:len(text)-4]))
	}
	within := func(text []byte) bool {
		for _, form := range forms {
			if bytes.Contains(text, form) {
				return true
			}
		}
		return false
	}
	var where []string
	for _, output := range w.responses {
		if within([]byte(output)) {
			where = append(where, "an answer: "+output[:min(len(output), 60)])
		}
	}
	w.mu.Lock()
	if within([]byte(w.log.String())) {
		where = append(where, "the log: "+w.log.String())
	}
	w.mu.Unlock()
	for table, text := range w.dumpDatabase(t) {
		if within([]byte(text)) {
			where = append(where, "the table "+table)
		}
	}
	err := filepath.WalkDir(w.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		if within(data) || within([]byte(path)) {
			where = append(where, "a file: "+path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return where
}

// dumpDatabase returns the database's content as text, by table.
func (w *watched) dumpDatabase(t *testing.T) map[string]string {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), w.url)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	rows, err := conn.Query(t.Context(), "SELECT table_name FROM information_schema.tables WHERE table_schema = 'public' AND table_type = 'BASE TABLE'")
	if err != nil {
		t.Fatal(err)
	}
	tables, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(tables) < 20 {
		t.Fatalf("%d tables, %v", len(tables), err)
	}
	all := map[string]string{}
	for _, table := range tables {
		var text string
		sql := "SELECT coalesce(string_agg(t::text, E'\n'), '') FROM " + pgx.Identifier{table}.Sanitize() + " t"
		if err := conn.QueryRow(t.Context(), sql).Scan(&text); err != nil {
			t.Fatal(err)
		}
		all[table] = text
	}
	return all
}

// createAcme creates an organisation with one workspace, and returns the workspace's ID.
func (s server) createAcme(t *testing.T, token string) string {
	t.Helper()
	s.do(t, token, "POST", "/api/v2/organizations", `{"data":{"type":"organizations","attributes":{"name":"acme","email":"a@example.com"}}}`)
	created := s.do(t, token, "POST", "/api/v2/organizations/acme/workspaces", `{"data":{"type":"workspaces","attributes":{"name":"network"}}}`)
	if created.status != http.StatusCreated {
		t.Fatalf("%d %s", created.status, created.body)
	}
	return created.id(t)
}

// id returns the ID of a reply's document.
func (r reply) id(t *testing.T) string {
	t.Helper()
	data, _ := r.doc(t)["data"].(map[string]any)
	id, _ := data["id"].(string)
	if id == "" {
		t.Fatalf("%d %s: no id", r.status, r.body)
	}
	return id
}

// attribute returns an attribute of a reply's document.
func (r reply) attribute(t *testing.T, name string) any {
	t.Helper()
	data, _ := r.doc(t)["data"].(map[string]any)
	attributes, _ := data["attributes"].(map[string]any)
	return attributes[name]
}

// variableDocument returns a document of a variable, with a value that is JSON.
func variableDocument(key, value string, sensitive bool) string {
	return fmt.Sprintf(`{"data":{"type":"vars","attributes":{"key":%q,"value":%s,"category":"terraform","sensitive":%v}}}`, key, value, sensitive)
}

// TestSecretsDoNotLeak checks that sensitive values, keys, tokens and upload secrets appear in no
// log, column or file, and in no response except the one that shows them once
// (docs/reference/secrets.md#encryption).
func TestSecretsDoNotLeak(t *testing.T) {
	t.Parallel()
	w := newWatched(t)
	ann, bob := w.userToken(t, "ann"), w.userToken(t, "bob")
	ws := w.createAcme(t, ann)
	const canary = "canary-yellow-4f1e0c"
	vars, quoted := "/api/v2/workspaces/"+ws+"/vars", `"`+canary+`"`
	x := w.sendRecorded(t, 201, ann, "POST", vars, variableDocument("password", quoted, true)).id(t)
	set := w.sendRecorded(t, 201, ann, "POST", "/api/v2/organizations/acme/varsets", `{"data":{"type":"varsets","attributes":{"name":"s","global":true}}}`).id(t)
	setVars := "/api/v2/varsets/" + set + "/relationships/vars"
	y := w.sendRecorded(t, 201, ann, "POST", setVars, variableDocument("other", quoted, true)).id(t)
	key := w.sendRecorded(t, 201, ann, "POST", "/api/v2/organizations/acme/ssh-keys", `{"data":{"type":"ssh-keys","attributes":{"name":"k","value":`+quoted+`}}}`).id(t)

	// Updates and rejected requests.
	w.sendRecorded(t, 200, ann, "PATCH", vars+"/"+x, `{"data":{"type":"vars","attributes":{"key":"secret","value":`+quoted+`}}}`)
	w.sendRecorded(t, 422, ann, "PATCH", vars+"/"+x, `{"data":{"type":"vars","attributes":{"sensitive":false}}}`)
	w.sendRecorded(t, 422, ann, "PATCH", vars+"/"+x, `{"data":{"type":"vars","attributes":{"sensitive":false,"value":`+quoted+`}}}`)
	w.sendRecorded(t, 409, ann, "POST", vars, variableDocument("secret", quoted, true))
	w.sendRecorded(t, 422, ann, "POST", vars, variableDocument("", quoted, true))
	w.sendRecorded(t, 422, ann, "POST", vars, variableDocument("zero", `"`+canary+`\u0000"`, true))
	for i, broken := range []string{`{"a":` + quoted + `}`, `[` + quoted + `]`, `[[{"x":` + quoted + `}]]`, quoted + `x`, quoted + `"`} {
		w.sendRecorded(t, 422, ann, "POST", vars, variableDocument(fmt.Sprint("broken", i), broken, true))
		w.sendRecorded(t, 422, ann, "PATCH", setVars+"/"+y, variableDocument("broken", broken, true))
	}
	w.sendRecorded(t, 422, ann, "POST", vars, `{"data":{"type":`+quoted+`,"attributes":{}}}`)
	w.sendRecorded(t, 422, ann, "POST", vars, `{"data":{"type":"vars","attributes":{"key":"k","category":`+quoted+`}}}`)
	w.sendRecorded(t, 422, ann, "POST", vars, `{"data":{"type":"vars","attributes":{"key":"k","value":`+quoted+`,"hcl":`+quoted+`,"category":"env"}}}`)
	w.sendRecorded(t, 413, ann, "POST", vars, variableDocument("large", `"`+canary+strings.Repeat("x", 300<<10)+`"`, true))
	w.sendRecorded(t, 413, ann, "POST", vars, variableDocument("huge", `"`+canary+strings.Repeat("x", 2<<20)+`"`, true))
	w.sendRecorded(t, 404, bob, "POST", vars, variableDocument("theirs", quoted, true))
	w.sendRecorded(t, 404, bob, "GET", vars+"/"+x, "")

	// A variable that becomes sensitive.
	z := w.sendRecorded(t, 201, ann, "POST", vars, variableDocument("late", `"yellow-canary-77aa31"`, false)).id(t)
	w.responses = w.responses[:len(w.responses)-1] // that response shows the value
	w.sendRecorded(t, 200, ann, "PATCH", vars+"/"+z, `{"data":{"type":"vars","attributes":{"sensitive":true}}}`)

	// Everything that can be read.
	for _, path := range []string{vars, vars + "/" + x, setVars, setVars + "/" + y, "/api/v2/workspaces/" + ws + "/all-vars", "/api/v2/workspaces/" + ws,
		"/api/v2/workspaces/" + ws + "/varsets", "/api/v2/organizations/acme/varsets?include=vars", "/api/v2/varsets/" + set + "?include=vars,workspaces",
		"/api/v2/organizations/acme/ssh-keys", "/api/v2/ssh-keys/" + key, "/api/v2/organizations/acme/workspaces?include=vars"} {
		w.sendRecorded(t, 200, ann, "GET", path, "")
	}
	for _, secret := range []string{canary, "yellow-canary-77aa31"} {
		if where := w.findSecret(t, secret); where != nil {
			t.Errorf("%s is in %q", secret, where)
		}
	}
}

// TestShownOnce checks that an agent token and an upload URL appear only in the response that creates
// them.
func TestShownOnce(t *testing.T) {
	t.Parallel()
	w := newWatched(t)
	ann := w.userToken(t, "ann")
	ws := w.createAcme(t, ann)
	pool := w.sendRecorded(t, 201, ann, "POST", "/api/v2/organizations/acme/agent-pools", `{"data":{"type":"agent-pools","attributes":{"name":"p"}}}`).id(t)
	created := w.do(t, ann, "POST", "/api/v2/agent-pools/"+pool+"/authentication-tokens", `{"data":{"type":"agent-tokens","attributes":{"description":"d"}}}`)
	token, _ := created.attribute(t, "token").(string)
	version := w.do(t, ann, "POST", "/api/v2/workspaces/"+ws+"/configuration-versions", `{"data":{"type":"configuration-versions"}}`)
	address, _ := version.attribute(t, "upload-url").(string)
	path := strings.TrimPrefix(address, w.URL)
	secret := path[strings.LastIndex(path, "/")+1:]
	if !strings.HasPrefix(token, "assize_a_") || path == address || len(secret) != 43 {
		t.Fatalf("%s %s", created.body, version.body)
	}
	w.sendRecorded(t, 401, token, "GET", "/api/v2/organizations", "") // it grants no API access
	w.sendRecorded(t, 422, "", "PUT", path, "no archive, "+secret)
	w.sendRecorded(t, 200, "", "PUT", path, "\x1f\x8b\x08 an archive in which somebody left canary-blue-00aa77")
	for _, read := range []string{"/api/v2/agent-pools/" + pool + "/authentication-tokens", "/api/v2/authentication-tokens/" + created.id(t),
		"/api/v2/configuration-versions/" + version.id(t), "/api/v2/workspaces/" + ws + "/configuration-versions"} {
		w.sendRecorded(t, 200, ann, "GET", read, "")
	}
	w.responses = deleteContaining(w.responses, "PUT ") // the path of the request is in it
	for _, secret := range []string{token[9:], secret, "canary-blue-00aa77"} {
		if where := w.findSecret(t, secret); where != nil {
			t.Errorf("%s is in %q", secret, where)
		}
	}
}

func deleteContaining(all []string, prefix string) (rest []string) {
	for _, s := range all {
		if !strings.HasPrefix(s, prefix) {
			rest = append(rest, s)
		}
	}
	return rest
}
