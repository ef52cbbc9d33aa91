//go:build integration

package tfc

import (
	"fmt"
	"testing"
)

// The provider manages tag_names and tags separately, and removes whatever else it finds in either.
func TestFlatTagsAndBindings(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	s.createFixtures(t, ann)
	flat := func(name string) string { return `{"data":[{"type":"tags","attributes":{"name":"` + name + `"}}]}` }
	bound := func(key, value string) string {
		return `{"data":[{"type":"tag-bindings","attributes":{"key":"` + key + `","value":"` + value + `"}}]}`
	}
	workspace := func(relations string) string {
		return `{"data":{"type":"workspaces","attributes":{"name":"both"},"relationships":{` + relations + `}}}`
	}
	created := s.wantStatus(t, 201, ann, "POST", "/api/v2/organizations/acme/workspaces", workspace(`"tags":`+flat("old")+`,"tag-bindings":`+bound("env", "prod")))
	path := "/api/v2/workspaces/" + created["data"].(map[string]any)["id"].(string)
	for _, step := range []struct{ method, path, body, want string }{
		{"GET", "", "", "[old] env=prod"},
		{"PATCH", "", workspace(`"tag-bindings":` + bound("env", "dev")), "[old] env=dev"},
		{"DELETE", "/relationships/tags", flat("env"), "[old] env=dev"},
		{"PATCH", "/tag-bindings", bound("env", ""), "[old env] env=dev"}, // as for a cloud block's list
		{"DELETE", "/relationships/tags", flat("env"), "[old] env=dev"},
		{"PATCH", "", workspace(`"tag-bindings":` + bound("key", "")), "[old] key="},
		{"PATCH", "", workspace(`"tag-bindings":{"data":[]}`), "[old]"},
		{"DELETE", "/relationships/tags", flat("old"), "[]"},
	} {
		if got := s.do(t, ann, step.method, path+step.path, step.body); got.status >= 300 {
			t.Fatalf("%+v: %d %s", step, got.status, got.body)
		}
		got := fmt.Sprint(s.wantStatus(t, 200, ann, "GET", path, "")["data"].(map[string]any)["attributes"].(map[string]any)["tag-names"])
		for _, d := range s.wantStatus(t, 200, ann, "GET", path+"/effective-tag-bindings", "")["data"].([]any) {
			a := d.(map[string]any)["attributes"].(map[string]any)
			got += fmt.Sprint(" ", a["key"], "=", a["value"])
		}
		if got != step.want {
			t.Errorf("%+v: got %s", step, got)
		}
	}
}
