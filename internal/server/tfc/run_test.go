//go:build integration

package tfc

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// remoteWorkspace creates a workspace with a configuration. Nothing executes its runs here.
func (s server) remoteWorkspace(t *testing.T, token, organisation string) string {
	t.Helper()
	id := s.expectStatus(t, http.StatusCreated, token, "POST", "/api/v2/organizations/"+organisation+"/workspaces",
		jsonDocument("workspaces", map[string]any{"name": "remote", "execution-mode": "remote"}, nil)).id(t)
	version := s.expectStatus(t, http.StatusCreated, token, "POST", "/api/v2/workspaces/"+id+"/configuration-versions",
		jsonDocument("configuration-versions", map[string]any{"auto-queue-runs": false}, nil))
	s.expectStatus(t, http.StatusOK, "", "PUT", strings.TrimPrefix(textAttribute(t, version, "upload-url"), s.URL), packArchive(t, map[string]string{"main.tf": ""}))
	return id
}

func textAttribute(t *testing.T, r reply, name string) string {
	t.Helper()
	return r.doc(t)["data"].(map[string]any)["attributes"].(map[string]any)[name].(string)
}

func runBody(workspace string, attributes map[string]any) string {
	return jsonDocument("runs", attributes, map[string][2]string{"workspace": {"workspaces", workspace}})
}

func TestEveryStageHasAStatus(t *testing.T) {
	for _, stage := range run.Stages() {
		if len(stageStatuses[stage]) == 0 {
			t.Errorf("no status for %s", stage)
		}
	}
}

func TestRunRequests(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	s.createOrganisation(t, ann, "acme")
	workspace := s.remoteWorkspace(t, ann, "acme")
	for _, bad := range []map[string]any{
		{"invoke-action-addrs": []string{"action.a.b"}}, {"policy-paths": []string{"."}}, {"refresh": "no"},
		{"is-destroy": true, "refresh-only": true}, {"plan-only": true, "terraform-version": "newest"}, {"variables": []any{nil}},
	} {
		s.expectStatus(t, http.StatusUnprocessableEntity, ann, "POST", "/api/v2/runs", runBody(workspace, bad))
	}
	create := func(attributes map[string]any) string {
		return s.expectStatus(t, http.StatusCreated, ann, "POST", "/api/v2/runs", runBody(workspace, attributes)).id(t)
	}
	first, second, third, preview := create(nil), create(map[string]any{"message": "Rotate keys"}), create(nil), create(map[string]any{"plan-only": true})
	s.expectStatus(t, http.StatusConflict, ann, "POST", "/api/v2/runs/"+first+"/actions/apply", "")
	s.expectStatus(t, http.StatusAccepted, ann, "POST", "/api/v2/runs/"+strings.Replace(third, "-", "_", 1)+"/actions/discard", "")
	for query, want := range map[string][]string{
		"?filter[timeframe]=year&search[user]=ann": {third, second, first},
		"?page[size]=1&page[number]=2":             {second},
		"?filter[operation]=plan_only":             {preview},
		"?filter[status]=pending,discarded":        {third, second},
		"?filter[status_group]=final":              {third},
		"?search[basic]=rotate":                    {second},
		"?search[basic]=" + first:                  {first},
		"/queue":                                   {first, preview},
		"?filter[status]=cost_estimated":           nil,
		"?filter[status_group]=other":              nil,
		"?filter[source]=terraform":                nil,
		"?filter[timeframe]=2001":                  nil,
		"?filter[agent_pool_names]=pool":           nil,
		"?search[user]=rotate":                     nil,
	} {
		var got []string
		for _, d := range s.expectStatus(t, http.StatusOK, ann, "GET", "/api/v2/organizations/acme/runs"+query, "").doc(t)["data"].([]any) {
			got = append(got, d.(map[string]any)["id"].(string))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", query, got, want)
		}
	}
	for path, want := range map[string]int{
		"runs/" + first + "?include=plan,apply,workspace,configuration_version":                   4,
		"workspaces/" + workspace + "/runs?include=workspace,configuration_version":               2,
		"workspaces/" + workspace + "?include=current_run.plan,current_run.configuration_version": 3,
	} {
		got := s.expectStatus(t, http.StatusOK, ann, "GET", "/api/v2/"+path, "")
		if included, _ := got.doc(t)["included"].([]any); len(included) != want || strings.Contains(string(got.body), `"status":""`) {
			t.Errorf("%s: want %d complete included documents: %s", path, want, got.body)
		}
	}
	log := strings.TrimPrefix(textAttribute(t, s.expectStatus(t, http.StatusOK, ann, "GET", "/api/v2/runs/"+third+"/plan", ""), "log-read-url"), s.URL)
	if got := s.expectStatus(t, http.StatusOK, "", "GET", log, ""); string(got.body) != "\x02\nThe run was discarded.\n\x03" {
		t.Errorf("log: %q", got.body)
	}
	s.expectStatus(t, http.StatusNotFound, "", "GET", strings.Replace(log, third, first, 1), "")
}

// Clients choose between local and remote execution by the mode that they are shown.
func TestShownModeIsEnforcedMode(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann, token := s.newPerson(t, "ann")
	if err := s.store.Update(t.Context(), func(u *postgres.Update) error { return u.SetSiteAdmin(t.Context(), postgres.Server(), ann.ID, true) }); err != nil {
		t.Fatal(err)
	}
	s.createOrganisation(t, token, "acme")
	project := s.expectStatus(t, http.StatusCreated, token, "POST", "/api/v2/organizations/acme/projects", jsonDocument("projects", map[string]any{"name": "apps"}, nil)).id(t)
	id := s.expectStatus(t, http.StatusCreated, token, "POST", "/api/v2/organizations/acme/workspaces",
		jsonDocument("workspaces", map[string]any{"name": "app"}, map[string][2]string{"project": {"projects", project}})).id(t)
	for _, step := range []struct{ kind, id, attribute, value, want string }{
		{"workspaces", id, "setting-overwrites", `{"execution-mode":false}`, "local"},
		{"organizations", "acme", "default-execution-mode", `"remote"`, "remote"},
		{"projects", project, "default-execution-mode", `"local"`, "local"},
		{"workspaces", id, "execution-mode", `"remote"`, "remote"},
	} {
		s.expectStatus(t, http.StatusOK, token, "PATCH", "/api/v2/"+step.kind+"/"+step.id, jsonDocument(step.kind, map[string]any{step.attribute: json.RawMessage(step.value)}, nil))
		var enforced string
		err := s.store.View(t.Context(), func(v *postgres.View) (err error) {
			enforced, err = v.ExecutionMode(t.Context(), ann, identity.StoredID(id))
			return err
		})
		if shown := textAttribute(t, s.expectStatus(t, http.StatusOK, token, "GET", "/api/v2/workspaces/"+id, ""), "execution-mode"); err != nil || shown != step.want || enforced != step.want {
			t.Errorf("%v: shown %s, enforced %s (%v)", step, shown, enforced, err)
		}
	}
}
