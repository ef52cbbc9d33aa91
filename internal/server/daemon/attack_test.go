//go:build integration

package daemon_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
)

// attacks are bad requests that other servers accept or mishandle, with the expected responses.
var attacks = []struct {
	name        string
	do          func(v *victim) httpResult
	status      int
	description string
	writes      bool   // a new version is created
	kept        string // the reason for which the content is quarantined
}{
	{name: "no lock", status: 409, description: "not locked by you", do: func(v *victim) httpResult { return v.beginVersion(v.owner, nextState(6)) }},
	{name: "somebody else's lock", status: 409, description: `Team token \"tok_`, do: func(v *victim) httpResult {
		v.lockWorkspace(v.team)
		return v.beginVersion(v.owner, nextState(6))
	}},
	{name: "foreign lineage", status: 409, description: "lineage", do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		w := nextState(6)
		w.lineage = "0e8a3d5c-0000-4000-8000-000000000000"
		return v.beginVersion(v.owner, w)
	}},
	{name: "foreign lineage inline", kept: "lineage", status: 409, description: "lineage", do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		w := nextState(6)
		w.lineage, w.inline = "0e8a3d5c-0000-4000-8000-000000000000", true
		return v.beginVersion(v.owner, w)
	}},
	{name: "lower serial", status: 409, description: "older", do: func(v *victim) httpResult { v.lockWorkspace(v.owner); return v.beginVersion(v.owner, nextState(4)) }},
	{name: "same serial", status: 409, description: "same serial", do: func(v *victim) httpResult { v.lockWorkspace(v.owner); return v.beginVersion(v.owner, nextState(5)) }},
	{name: "same again", status: 201, description: "finalized", do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		return v.beginVersion(v.owner, writeCertificate{serial: 5, lineage: lineage, bytes: v.state})
	}},
	{name: "skipped serial", status: 201, description: "finalized", writes: true, do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		w := nextState(60)
		w.inline = true
		return v.beginVersion(v.owner, w)
	}},
	{name: "negative serial", status: 422, description: "0 or greater", do: func(v *victim) httpResult { v.lockWorkspace(v.owner); return v.beginVersion(v.owner, nextState(-1)) }},
	{name: "wrong md5 inline", kept: "md5", status: 422, description: "md5", do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		w := nextState(6)
		w.md5, w.inline = strings.Repeat("0", 32), true
		return v.beginVersion(v.owner, w)
	}},
	{name: "wrong md5 uploaded", kept: "md5", status: 422, description: "md5", do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		return v.putBytes(v.mustBegin(v.owner, nextState(6)), stateWithSecret(6, lineage, "swapped"))
	}},
	{name: "no state", kept: "content", status: 422, description: "invalid state", do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		return v.putBytes(v.mustBegin(v.owner, writeCertificate{serial: 6, lineage: lineage, bytes: []byte("elephants")}), []byte("elephants"))
	}},
	{name: "half an upload", status: 200, writes: true, do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		w := nextState(6)
		to := v.mustBegin(v.owner, w)
		v.cutOff(to, w.bytes)
		v.assertIntact()
		return v.putBytes(to, w.bytes)
	}},
	{name: "two uploads at once", status: 200, writes: true, do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		w := nextState(6)
		to := v.mustBegin(v.owner, w)
		got := make([]httpResult, 8)
		var all sync.WaitGroup
		for i := range got {
			all.Go(func() { got[i] = v.putBytes(to, w.bytes) })
		}
		all.Wait()
		for _, a := range got {
			if a.status != 200 {
				v.Errorf("%d %s", a.status, a.body)
			}
		}
		return got[0]
	}},
	{name: "two versions at once", kept: "late", status: 409, description: "upload has expired", writes: true, do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		first, second := nextState(6), writeCertificate{serial: 6, lineage: lineage, bytes: stateWithSecret(6, lineage, "second")}
		late, to := v.mustBegin(v.owner, first), v.mustBegin(v.owner, second)
		if got := v.putBytes(to, second.bytes); got.status != 200 {
			v.Errorf("%d %s", got.status, got.body)
		}
		return v.putBytes(late, first.bytes)
	}},
	{name: "an upload after unlock", kept: "late", status: 409, description: "upload has expired", do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		w := nextState(6)
		to := v.mustBegin(v.owner, w)
		v.mustCreate(v.owner, "POST", v.workspace+"/actions/force-unlock", "")
		return v.putBytes(to, w.bytes)
	}},
	{name: "unlock before the bytes", status: 503, description: "", do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		v.mustBegin(v.owner, nextState(6))
		return v.sendDocument(v.owner, "POST", v.workspace+"/actions/unlock", "")
	}},
	{name: "a guessed upload", status: 404, do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		v.mustBegin(v.owner, nextState(6))
		return v.putBytes(v.URL+"/api/v2/state-uploads/"+strings.Repeat("A", 43), nextState(6).bytes)
	}},
	{name: "unlock of somebody else's lock", status: 409, description: "locked by", do: func(v *victim) httpResult {
		v.lockWorkspace(v.team)
		return v.sendDocument(v.owner, "POST", v.workspace+"/actions/unlock", "")
	}},
	{name: "400 MB document", status: 413, do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		return v.do(v.owner, "POST", v.workspace+"/state-versions", "application/vnd.api+json", blankReader(400<<20))
	}},
	{name: "another type", status: 422, description: "JSON:API", do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		return v.sendDocument(v.owner, "POST", v.workspace+"/state-versions", `{"data":{"type":"elephants","attributes":{"serial":6}}}`)
	}},
	{name: "no document", status: 422, do: func(v *victim) httpResult {
		v.lockWorkspace(v.owner)
		return v.sendDocument(v.owner, "POST", v.workspace+"/state-versions", `{"data":`)
	}},
	{name: "http backend without lock", kept: "lock", status: 409, do: func(v *victim) httpResult {
		return v.do(v.owner, "POST", v.backendPath(), "application/json", bytes.NewReader(nextState(6).bytes))
	}},
	{name: "http backend with somebody else's lock", kept: "lock", status: 423, do: func(v *victim) httpResult {
		v.lockWorkspace(v.team)
		return v.do(v.owner, "POST", v.backendPath()+"?ID=guessed", "application/json", bytes.NewReader(nextState(6).bytes))
	}},
	{name: "http backend deletes", status: 409, do: func(v *victim) httpResult { return v.sendDocument(v.owner, "DELETE", v.backendPath(), "") }},
	{name: "deleted with resources", status: 204, do: func(v *victim) httpResult {
		other := newVictim(v.T, v, "elsewhere")
		return other.sendDocument(other.owner, "DELETE", other.workspace, "")
	}},
}

// blankReader returns the given number of whitespace bytes.
func blankReader(n int64) io.Reader { return io.LimitReader(blank{}, n) }

type blank struct{}

func (blank) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = ' '
	}
	return len(p), nil
}

// cutOff sends half of the declared body and disconnects.
func (v *victim) cutOff(address string, data []byte) {
	v.Helper()
	from, to := io.Pipe()
	go func() {
		_, _ = to.Write(data[:len(data)/2])
		time.Sleep(50 * time.Millisecond)
		to.CloseWithError(net.ErrClosed)
	}()
	req, err := http.NewRequestWithContext(v.Context(), "PUT", address, from)
	if err != nil {
		v.Fatal(err)
	}
	req.ContentLength = int64(len(data))
	if res, err := v.http.Do(req); err == nil {
		res.Body.Close()
		v.Errorf("half an upload: %s", res.Status)
	}
}

// assertIntact requires the current state to be unchanged.
func (v *victim) assertIntact() {
	v.Helper()
	current := v.sendDocument(v.owner, "GET", v.workspace+"/current-state-version", "")
	got := v.do(v.owner, "GET", current.stringAt(v.T, "data", "attributes", "hosted-state-download-url"), "", nil)
	if got.status != 200 || !bytes.Equal(got.body, v.state) {
		v.Errorf("the state is another now: %d %s", got.status, got.body)
	}
}

// quarantineReasons returns the distinct reasons of the quarantined states.
func (v *victim) quarantineReasons() string {
	v.Helper()
	got := v.sendDocument(v.owner, "GET", "/v1/stacks/"+strings.TrimPrefix(v.workspace, "/api/v2/workspaces/")+"/quarantine", "")
	var list struct{ Items []struct{ Reason string } }
	if err := json.Unmarshal(got.body, &list); err != nil || got.status != 200 {
		v.Fatalf("%d %s", got.status, got.body)
	}
	var reasons []string
	for _, item := range list.Items {
		reasons = append(reasons, item.Reason)
	}
	return strings.Join(reasons, " ")
}

// TestBadStateRequests checks each response against docs/guides/state.md. No state may be lost, no
// response or log may show a secret, and no request may cause a server error.
func TestBadStateRequests(t *testing.T) {
	t.Parallel()
	base := newAttacked(t)
	for _, a := range attacks {
		t.Run(a.name, func(t *testing.T) {
			v := newVictim(t, base, strings.ReplaceAll(strings.ReplaceAll(a.name, " ", "-"), "'", ""))
			got := a.do(v)
			if got.status != a.status || !strings.Contains(string(got.body), a.description) {
				t.Errorf("%d %s, want %d and %q", got.status, got.body, a.status, a.description)
			}
			if bytes.Contains(got.body, []byte(canary)) {
				t.Errorf("the secret is in the answer: %s", got.body)
			}
			if !a.writes {
				v.assertIntact()
			}
			if got := v.quarantineReasons(); got != a.kept {
				t.Errorf("quarantine reasons are %q, want %q", got, a.kept)
			}
			// The owner can still use the workspace afterwards.
			v.sendDocument(v.owner, "POST", v.workspace+"/actions/force-unlock", "")
			v.sendDocument(v.team, "POST", v.workspace+"/actions/force-unlock", "")
			v.lockWorkspace(v.owner)
			w := nextState(61)
			w.inline = true
			if got := v.beginVersion(v.owner, w); got.status != 201 {
				t.Errorf("the owner can no longer write: %d %s", got.status, got.body)
			}
		})
	}
}

// TestOutsidersLearnNothing covers another organisation's tokens, and expired and invalid ones.
func TestOutsidersLearnNothing(t *testing.T) {
	t.Parallel()
	base := newAttacked(t)
	expires := time.Now().Add(6 * time.Second) // the server refuses a token that has already expired
	_, expired := base.newTeam("default", "expired", expires.UTC().Format(time.RFC3339))
	v := newVictim(t, base, "network")
	version := v.mustCreate(v.owner, "GET", v.workspace+"/current-state-version", "", "data", "id")
	id := strings.TrimPrefix(v.workspace, "/api/v2/workspaces/")
	time.Sleep(time.Until(expires))
	for _, path := range []string{
		"GET " + v.workspace, "PATCH " + v.workspace, "DELETE " + v.workspace,
		"GET /api/v2/organizations/default", "GET /api/v2/organizations/default/workspaces", "GET /api/v2/organizations/default/workspaces/network",
		"GET " + v.workspace + "/current-state-version", "GET " + v.workspace + "/current-state-version-outputs",
		"POST " + v.workspace + "/state-versions", "POST " + v.workspace + "/actions/lock", "POST " + v.workspace + "/actions/unlock",
		"POST " + v.workspace + "/actions/force-unlock",
		"GET /api/v2/state-versions/" + version, "GET /api/v2/state-versions/" + version + "/download", "GET /api/v2/state-versions/" + version + "/outputs",
		"GET /api/v2/state-versions?filter[organization][name]=default&filter[workspace][name]=network",
		"GET /state/default/network", "POST /state/default/network", "LOCK /state/default/network", "UNLOCK /state/default/network", "DELETE /state/default/network",
		"GET /v1/stacks/" + id, "GET /v1/stacks/" + id + "/lock", "POST /v1/stacks/" + id + "/lock", "POST /v1/stacks/" + id + "/lock/break",
		"GET /v1/stacks/" + id + "/state-versions", "GET /v1/stacks/" + id + "/quarantine", "GET /v1/state-versions/" + version + "/state",
		"GET /v1/organisations/default/audit", "GET /v1/organisations/default/audit/export",
	} {
		method, path, _ := strings.Cut(path, " ")
		document := ""
		if method != "GET" {
			document = `{"data":{"type":"workspaces","attributes":{}}}`
		}
		for name, c := range map[string]struct {
			token  string
			status []int
		}{
			"a stranger": {v.stranger, []int{404}}, "an expired token": {expired, []int{401}}, "no token": {"", []int{401}},
			"nonsense": {"assize_t_" + strings.Repeat("0", 49), []int{401}},
		} {
			got := v.sendDocument(c.token, method, path, document)
			if got.status != c.status[0] && !(got.status == 422 && name == "a stranger" && method != "GET") {
				t.Errorf("%s: %s %s: %d %s", name, method, path, got.status, got.body)
			}
			if bytes.Contains(got.body, []byte(canary)) || bytes.Contains(got.body, []byte(lineage)) {
				t.Errorf("%s: %s %s leaks the state: %s", name, method, path, got.body)
			}
		}
	}
	v.assertIntact()
}

func TestPathTraversalInNames(t *testing.T) {
	t.Parallel()
	v := newVictim(t, newAttacked(t), "network")
	for _, word := range []string{"..", "../..", "../../etc/passwd", "..%2f..%2fetc%2fpasswd", "%2e%2e", "a/../b", "a\\..\\b", ".", "a%00b", "a\x7fb", "a\n", "%ff", " ", strings.Repeat("x", 5000)} {
		escaped := strings.NewReplacer("%", "%25", "/", "%2f", "\\", "%5c", "\x7f", "%7f", "\n", "%0a", " ", "%20").Replace(word)
		if strings.Contains(word, "%") {
			escaped = word
		}
		for _, path := range []string{"/api/v2/organizations/%s", "/api/v2/organizations/%s/workspaces", "/api/v2/organizations/default/workspaces/%s", "/api/v2/workspaces/%s",
			"/api/v2/workspaces/%s/current-state-version", "/api/v2/state-versions/%s", "/api/v2/state-versions/%s/download", "/api/v2/state-version-outputs/%s",
			"/state/%s/network", "/state/default/%s", "/v1/stacks/%s", "/v1/organisations/%s/stacks", "/v1/state-versions/%s/state"} {
			got := v.sendDocument(v.owner, "GET", fmt.Sprintf(path, escaped), "")
			if got.status != 404 && got.status != 422 && got.status != 301 && got.status != 307 && got.status != 308 && got.status != 400 {
				t.Errorf("%s with %q: %d %s", path, word, got.status, got.body)
			}
		}
		name, _ := json.Marshal(word)
		for path, document := range map[string]string{
			"/api/v2/organizations":                    `{"data":{"type":"organizations","attributes":{"name":%s,"email":"a@example.com"}}}`,
			"/api/v2/organizations/default/workspaces": `{"data":{"type":"workspaces","attributes":{"name":%s}}}`,
			"/api/v2/organizations/default/projects":   `{"data":{"type":"projects","attributes":{"name":%s}}}`,
			"/api/v2/organizations/default/teams":      `{"data":{"type":"teams","attributes":{"name":%s}}}`,
		} {
			if got := v.sendDocument(v.owner, "POST", path, fmt.Sprintf(document, name)); got.status != 422 {
				t.Errorf("%s called %q: %d %s", path, word, got.status, got.body)
			}
		}
	}
	v.assertIntact()
}

// TestPublicAddress checks that URLs in responses start with the public URL, whatever the request's
// host. Otherwise a proxy that omits forwarding headers could cause a state to be sent elsewhere or
// without TLS.
func TestPublicAddress(t *testing.T) {
	t.Parallel()
	s := daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) {
		s.PublicURL, s.InsecureHTTP = "https://assize.example.com", true
	}})
	s.URL = "http://" + s.Host
	v := &victim{T: t, Server: s, http: &http.Client{}, owner: s.Token}
	id := v.mustCreate(v.owner, "POST", "/api/v2/organizations/default/workspaces", `{"data":{"type":"workspaces","attributes":{"name":"network"}}}`, "data", "id")
	v.workspace = "/api/v2/workspaces/" + id
	v.lockWorkspace(v.owner)
	to := v.mustBegin(v.owner, nextState(1))
	path, ok := strings.CutPrefix(to, "https://assize.example.com/")
	if !ok {
		t.Fatalf("the state is to be sent to %s", to)
	}
	if got := v.putBytes("/"+path, nextState(1).bytes); got.status != 200 {
		t.Errorf("%d %s", got.status, got.body)
	}
}
