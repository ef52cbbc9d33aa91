//go:build integration

package migrate

import (
	"fmt"
	"net/http"
	"path"
	"slices"
	"sync/atomic"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/migrate/migratetest"
)

func testRemovals(m *move, _ *migratetest.Source) {
	m.copyAndCheck()
	removeAtSource(m) // here, at the destination
	for _, gone := range [][3]string{{"organization-memberships", "email", "ada@example.com"}, {"policy-sets", "name", "uploaded"}, {"workspaces", "name", "unused"}} {
		m.sendRequest(http.MethodDelete, joinPath(gone[0], m.findResource(m.organisationPath(gone[0]), gone[1], gone[2]).ID), nil)
	}
	m.must(m.Ask(m.Context(), v1.DeleteModuleVersion{ModuleAddress: v1.ModuleAddress{Organisation: m.Organisation, Name: "vpc", Provider: "aws"}, Version: "1.0.0"}, nil))
	m.must(m.patchResource(m.Context(), m.findSet("platform"), "varsets", map[string]any{"name": "renamed"}))

	m.options.Overwrite, m.options.Prune = true, true
	report := m.copyAndCheck()
	if report.HasChanges() || len(report.Held) > 0 {
		m.Errorf("a repetition changes %+v and holds %q", report.Objects, report.Held)
	}
	for _, entry := range []string{"member ada@example.com", "variable app: zones", "state consumer network: app", "team access developers on app", "workspace unused"} {
		m.expectReason(report, entry, "--restore")
	}

	m.options.Restore = []string{"ada@example.com"}
	var created []string
	for _, o := range m.copyAndCheck().Objects {
		created = append(created, o.Created...)
	}
	if want := []string{"ada@example.com", "owners: ada@example.com"}; !slices.Equal(created, want) {
		m.Errorf("restored %q, want %q", created, want)
	}
}

func testUnenforcedSets(t *testing.T, start starter) {
	const sets = `{"data":[
		{"id":"a","attributes":{"name":"costs","kind":"sentinel","global":true},"relationships":{"policies":{"data":[{"type":"policies","id":"pol-sentinel"}]},
			"workspace-exclusions":{"data":[{"type":"workspaces","id":"ws-unused"}]}}},
		{"id":"b","attributes":{"name":"tips","kind":"sentinel","global":true},"relationships":{"policies":{"data":[{"type":"policies","id":"pol-tip"}]}}}%s]}`
	const tagged = `,{"id":"c","attributes":{"name":"tagged","kind":"sentinel","tag-selectors":[{"tag-key":"env"}]},
		"relationships":{"current-version":{"data":{"type":"policy-set-versions","id":"v"}}}}`
	var more atomic.Value
	more.Store("")
	m, _ := start(t, "sentinel", migratetest.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
		switch path.Base(r.URL.Path) {
		case "policy-sets":
			fmt.Fprintf(w, sets, more.Load())
		case "policies":
			fmt.Fprint(w, `{"data":[{"id":"pol-sentinel","attributes":{"name":"limit","kind":"sentinel","enforce":[{"mode":"soft-mandatory"}]}},
				{"id":"pol-tip","attributes":{"name":"tip","kind":"sentinel","enforcement-level":"advisory"}}]}`)
		default:
			return false
		}
		return true
	}})
	m.options.PolicySets = nil
	expectHeld := func(when string, want ...string) {
		t.Helper()
		if got := m.copyAndCheck().Held; !slices.Equal(got, want) {
			t.Errorf("%s: held %q, want %q", when, got, want)
		}
	}
	expectHeld("at first", "app", "network")
	m.expectRefusal("app", "incomplete")
	m.must(m.Release(t.Context(), m.findStack("app").ID))
	expectHeld("after a release", "network")
	more.Store(tagged)
	expectHeld("with another set", "app", "network", "unused")
}

func testFreePlan(t *testing.T, start starter) {
	bodies := map[string]string{
		"entitlement-set":          `{"attributes":{"teams":false}}`,
		"organization-memberships": `[{"id":"ou-1","attributes":{"email":"left@example.com","status":"inactive"}}]`,
		"provider-sets":            `[{"id":"p","attributes":{"name":"aws"},"relationships":{"workspaces":{"data":[{"type":"workspaces","id":"ws-network"}]}}}]`,
		"policy-sets":              `[{"id":"s","attributes":{"name":"new","kind":"tfpolicy"}}]`,
		"teams":                    "",
		"team-projects":            "",
	}
	m, _ := start(t, "free", migratetest.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
		body, found := bodies[path.Base(r.URL.Path)]
		if body != "" {
			fmt.Fprintf(w, `{"data":%s}`, body)
		} else if found {
			w.WriteHeader(http.StatusNotFound)
		}
		return found
	}})
	m.options.PolicySets = nil

	report, err := m.run(t.Context(), true)
	m.must(err)
	m.expectReason(report, "team all of acme", "plan does not include")
	m.expectReason(report, "member left@example.com", "inactive")
	m.expectReason(report, "policy set new", "Terraform policy")
	if report.Failures() > 0 || !slices.Equal(report.Held, []string{"network"}) {
		t.Errorf("held %q, listed %+v", report.Held, report.NotCopied)
	}
}
