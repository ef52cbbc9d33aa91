//go:build integration

package daemon_test

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
)

// canary is the secret in the test state.
const canary = "canary-4f1e"

// A victim is a workspace with one state version, and the tokens that send it bad requests.
type victim struct {
	*testing.T
	*daemontest.Server
	http      *http.Client
	workspace string // path
	owner     string // tokens
	team      string // of a team that may write
	stranger  string // of a team of another organisation
	writers   string // An @ is a response, which is empty if the request failed.
	state     []byte // the current one, serial 5
}

// An httpResult is the response that a client received, if any.
type httpResult struct {
	status int
	body   []byte
}

func (v *victim) do(token, method, address, contentType string, body io.Reader) httpResult {
	v.Helper()
	if strings.HasPrefix(address, "/") {
		address = v.URL + address
	}
	req, err := http.NewRequestWithContext(v.Context(), method, address, body)
	if err != nil {
		v.Fatal(err)
	}
	req.Header.Set("Content-Type", contentType)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := v.http.Do(req)
	if err != nil {
		return httpResult{}
	}
	defer res.Body.Close()
	data, _ := io.ReadAll(res.Body)
	return httpResult{status: res.StatusCode, body: data}
}

// sendDocument sends a request with an optional document.
func (v *victim) sendDocument(token, method, path, document string) httpResult {
	v.Helper()
	return v.do(token, method, path, "application/vnd.api+json", strings.NewReader(document))
}

// mustCreate requires a request to succeed, and returns a string from its response.
func (v *victim) mustCreate(token, method, path, document string, member ...string) string {
	v.Helper()
	got := v.sendDocument(token, method, path, document)
	if got.status >= 300 {
		v.Fatalf("%s %s: %d %s", method, path, got.status, got.body)
	}
	return got.stringAt(v.T, member...)
}

// stringAt returns a string somewhere in a document.
func (a httpResult) stringAt(t *testing.T, path ...string) string {
	t.Helper()
	var value any
	if err := json.Unmarshal(a.body, &value); err != nil && len(path) > 0 {
		t.Fatalf("%s: %v", a.body, err)
	}
	for _, name := range path {
		object, _ := value.(map[string]any)
		value = object[name]
	}
	text, _ := value.(string)
	return text
}

func (v *victim) lockWorkspace(token string) {
	v.Helper()
	v.mustCreate(token, "POST", v.workspace+"/actions/lock", "")
}

func (v *victim) unlockWorkspace(token string) {
	v.Helper()
	v.mustCreate(token, "POST", v.workspace+"/actions/unlock", "")
}

// A writeCertificate is the metadata that accompanies a state.
type writeCertificate struct {
	serial  int
	lineage string
	md5     string // "" for the content's real MD5
	bytes   []byte
	inline  bool
}

// nextState returns a state that follows the current one.
func nextState(serial int) writeCertificate {
	return writeCertificate{serial: serial, lineage: lineage, bytes: stateWithSecret(serial, lineage, "another")}
}

const lineage = "7c9e6679-7425-40de-944b-e07fc1f90ae7"

func stateWithSecret(serial int, lineage, word string) []byte {
	return fmt.Appendf(nil, `{"version":4,"terraform_version":"1.11.4","serial":%d,"lineage":%q,"outputs":{"word":{"value":%q,"type":"string","sensitive":true}},"resources":[]}`,
		serial, lineage, canary+word)
}

// beginVersion creates a version, with or without inline content.
func (v *victim) beginVersion(token string, w writeCertificate) httpResult {
	v.Helper()
	sum := md5.Sum(w.bytes)
	if w.md5 == "" {
		w.md5 = hex.EncodeToString(sum[:])
	}
	attributes := map[string]any{"serial": w.serial, "lineage": w.lineage, "md5": w.md5}
	if w.inline {
		attributes["state"] = base64.StdEncoding.EncodeToString(w.bytes)
	}
	document, err := json.Marshal(map[string]any{"data": map[string]any{"type": "state-versions", "attributes": attributes}})
	if err != nil {
		v.Fatal(err)
	}
	return v.sendDocument(token, "POST", v.workspace+"/state-versions", string(document))
}

// mustBegin requires a new version to be accepted, and returns its upload URL.
func (v *victim) mustBegin(token string, w writeCertificate) string {
	v.Helper()
	got := v.beginVersion(token, w)
	if got.status != http.StatusCreated {
		v.Fatalf("%d %s", got.status, got.body)
	}
	return got.stringAt(v.T, "data", "attributes", "hosted-state-upload-url")
}

func (v *victim) putBytes(address string, data []byte) httpResult {
	v.Helper()
	return v.do("", "PUT", address, "application/octet-stream", bytes.NewReader(data))
}

// newVictim creates the workspace for one case.
func newVictim(t *testing.T, base *victim, name string) *victim {
	t.Helper()
	v := *base
	v.T = t
	id := v.mustCreate(v.owner, "POST", "/api/v2/organizations/default/workspaces",
		fmt.Sprintf(`{"data":{"type":"workspaces","attributes":{"name":%q}}}`, name), "data", "id")
	v.workspace = "/api/v2/workspaces/" + id
	v.mustCreate(v.owner, "POST", "/api/v2/team-workspaces", fmt.Sprintf(
		`{"data":{"type":"team-workspaces","attributes":{"access":"write"},"relationships":{"team":{"data":{"type":"teams","id":%q}},"workspace":{"data":{"type":"workspaces","id":%q}}}}}`,
		v.writers, id))
	v.state = stateWithSecret(5, lineage, "")
	v.lockWorkspace(v.owner)
	if got := v.beginVersion(v.owner, writeCertificate{serial: 5, lineage: lineage, bytes: v.state, inline: true}); got.status != http.StatusCreated {
		t.Fatalf("%d %s", got.status, got.body)
	}
	v.unlockWorkspace(v.owner)
	return &v
}

// newTeam creates a team and its token.
func (v *victim) newTeam(organisation, name, expires string) (id, token string) {
	v.Helper()
	id = v.mustCreate(v.owner, "POST", "/api/v2/organizations/"+organisation+"/teams",
		fmt.Sprintf(`{"data":{"type":"teams","attributes":{"name":%q,"organization-access":{"manage-workspaces":true}}}}`, name), "data", "id")
	document := `{"data":{"type":"authentication-tokens","attributes":{}}}`
	if expires != "" {
		document = fmt.Sprintf(`{"data":{"type":"authentication-tokens","attributes":{"expired-at":%q}}}`, expires)
	}
	return id, v.mustCreate(v.owner, "POST", "/api/v2/teams/"+id+"/authentication-token", document, "data", "attributes", "token")
}

// backendPath returns the path of the http backend.
func (v *victim) backendPath() string {
	return "/state/default/" + v.mustCreate(v.owner, "GET", v.workspace, "", "data", "attributes", "name")
}

// newAttacked starts a server whose log must hold no secret and no error.
func newAttacked(t *testing.T) *victim {
	t.Helper()
	var log safeBuffer
	s := daemontest.Start(t, daemontest.Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
	t.Cleanup(func() {
		if text := log.String(); strings.Contains(text, canary) || strings.Contains(text, "level=ERROR") || strings.Contains(text, s.Token) {
			t.Errorf("the log has a secret or an error:\n%s", text)
		}
	})
	base := &victim{T: t, Server: s, http: s.Client(t), owner: s.Token}
	base.mustCreate(base.owner, "POST", "/api/v2/organizations", `{"data":{"type":"organizations","attributes":{"name":"other","email":"ops@example.com"}}}`)
	base.writers, base.team = base.newTeam("default", "writers", "")
	_, base.stranger = base.newTeam("other", "strangers", "")
	return base
}

// A safeBuffer is a buffer for concurrent writers.
type safeBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *safeBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *safeBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}
