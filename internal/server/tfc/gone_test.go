//go:build integration

package tfc

import (
	"net/http"
	"strings"
	"testing"
)

// TestDeletedKeyIsUnassigned checks that deleting a workspace's key succeeds, as go-tfe's tests
// require (docs/reference/protocol.md#deletion).
func TestDeletedKeyIsUnassigned(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	workspace := "/api/v2/workspaces/" + s.createFixtures(t, ann)["workspace"]
	ids := []string{}
	for _, name := range []string{"old", "kept"} {
		k := s.wantStatus(t, 201, ann, "POST", "/api/v2/organizations/acme/ssh-keys", jsonDocument("ssh-keys", map[string]any{"name": name, "value": "key"}, nil))
		ids = append(ids, k["data"].(map[string]any)["id"].(string))
	}
	assign := func(id string) {
		t.Helper()
		s.wantStatus(t, 200, ann, "PATCH", workspace+"/relationships/ssh-key", jsonDocument("workspaces", map[string]any{"id": id}, nil))
	}
	assign(ids[0])
	if got := s.do(t, ann, "DELETE", "/api/v2/ssh-keys/"+ids[0], ""); got.status != http.StatusNoContent {
		t.Fatalf("%d %s", got.status, got.body)
	}
	if got := s.do(t, ann, "GET", workspace, ""); got.status != 200 || strings.Contains(string(got.body), ids[0]) {
		t.Errorf("%d %s", got.status, got.body)
	}
	assign(ids[1])
	third := s.wantStatus(t, 201, ann, "POST", "/api/v2/organizations/acme/ssh-keys", jsonDocument("ssh-keys", map[string]any{"name": "third", "value": "key"}, nil))
	s.do(t, ann, "DELETE", "/api/v2/ssh-keys/"+third["data"].(map[string]any)["id"].(string), "")
	if got := s.do(t, ann, "GET", workspace, ""); !strings.Contains(string(got.body), ids[1]) {
		t.Errorf("%d %s", got.status, got.body)
	}
}

// TestPoolInUse checks that a pool in use cannot be deleted, since its runs would stall or move
// elsewhere (docs/reference/protocol.md#deletion).
func TestPoolInUse(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	fixtures := s.createFixtures(t, ann)
	p := s.wantStatus(t, 201, ann, "POST", "/api/v2/organizations/acme/agent-pools", jsonDocument("agent-pools", map[string]any{"name": "pool"}, nil))
	pool := p["data"].(map[string]any)["id"].(string)
	for _, user := range []struct {
		kind, path, mode, pool string
	}{
		{"workspaces", "workspaces/" + fixtures["workspace"], "execution-mode", "agent-pool-id"},
		{"projects", "projects/" + fixtures["project"], "default-execution-mode", "default-agent-pool-id"},
		{"organizations", "organizations/acme", "default-execution-mode", "default-agent-pool-id"},
	} {
		attributes := map[string]any{user.mode: "agent", user.pool: pool}
		relations := map[string][2]string{}
		if user.kind == "organizations" {
			attributes, relations = map[string]any{user.mode: "agent"}, map[string][2]string{"default-agent-pool": {"agent-pools", pool}}
		}
		s.wantStatus(t, 200, ann, "PATCH", "/api/v2/"+user.path, jsonDocument(user.kind, attributes, relations))
		if got := s.do(t, ann, "DELETE", "/api/v2/agent-pools/"+pool, ""); got.status != http.StatusConflict || !strings.Contains(string(got.body), "is in use by") {
			t.Errorf("%s: %d %s", user.kind, got.status, got.body)
		}
		s.wantStatus(t, 200, ann, "PATCH", "/api/v2/"+user.path, jsonDocument(user.kind, map[string]any{user.mode: "local"}, nil))
	}
	if got := s.do(t, ann, "DELETE", "/api/v2/agent-pools/"+pool, ""); got.status != http.StatusNoContent {
		t.Errorf("in use no longer: %d %s", got.status, got.body)
	}
}
