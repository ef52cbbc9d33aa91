//go:build integration

package web

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

var publicRoutes = []string{"GET /login", "POST /login", "GET /login/link/{secret}", "POST /login/link/{secret}", "POST /logout", "GET /docs/{page...}",
	"GET /reviews/{rollout}/{secret}",
	"GET /auth/github", "GET /auth/github/callback", "GET /auth/gitea", "GET /auth/gitea/callback", "GET /auth/gitlab", "GET /auth/gitlab/callback"}

// readerStatus lists the exceptions to the rule that a reader gets 200 for a GET and 403 for a POST.
var readerStatus = map[string]int{
	"GET /{$}": 303, "GET /app/{org}": 303, "GET /app/{org}/{stack}": 303, "GET /app/{org}/{parent}/{stack}": 303,
	"GET /rollouts/{rollout}": 303, "GET " + orgRoute + "/admin": 303,
	"GET /setup": 403, "GET /setup/installed": 403, "GET /setup/callback": 422,

	"GET " + orgRoute + "/audit":                               403,
	"GET " + orgRoute + "/audit.csv":                           403,
	"GET " + policySetRoute + "/versions/{version}/download":   403,
	"GET " + stackRoute + "/resources":                         403,
	"GET " + stackRoute + "/states/{state}/download":           403,
	"GET " + stackRoute + "/quarantine":                        403,
	"GET " + stackRoute + "/quarantine/{quarantined}/download": 403,
	"GET " + stackRoute + "/variables":                         403,
	"GET " + stackRoute + "/variables/{variable}":              403,
	"GET " + policySetRoute + "/versions/{version}/replay":     403,

	"GET " + orgRoute + "/forges":                           403,
	"GET " + orgRoute + "/ssh-keys":                         403,
	"GET " + variableSetRoute:                               403,
	"GET " + variableSetRoute + "/variables/{variable}":     403,
	"GET " + stackRoute + "/notifications":                  403,
	"GET " + stackRoute + "/notifications/{notification}":   403,
	"GET " + projectRoute + "/notifications":                403,
	"GET " + projectRoute + "/notifications/{notification}": 403,
}

// routeFields replace fields of the valid input for the forms that need others.
var routeFields = map[string][]string{
	"POST " + stackRoute + "/settings":       {"version", "1.10.0"}, // there, version is the tool's
	"POST " + stackRoute + "/start":          {"mode", "normal"},
	"POST " + stackRoute + "/plan":           {"mode", "normal"},
	"POST " + stackRoute + "/link":           {"repository", "acme/app"},
	"POST " + stackRoute + "/triggers":       {"source", "network"},
	"POST " + orgRoute + "/ssh-keys":         {"private_key", privateKey},
	"POST " + orgRoute + "/modules/registry": {"provider", "aws", "number", "1.0.0"},
}

// foreignerStatus lists the exceptions to the rule that the owner of another organisation gets 404.
var foreignerStatus = map[string]int{"GET /{$}": 303, "GET /setup": 200, "GET /setup/installed": 200, "GET /setup/callback": 422}

func TestEveryRoute(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	finished := f.planForReview()
	f.must(f.DiscardRun(t.Context(), f.owner.who, finished.ID, markup))
	ids := f.seedPages()
	ids["pool"], ids["agenttoken"] = f.seedAgentPool()
	ids["org"], ids["stack"], ids["run"], ids["phase"], ids["parent"], ids["secret"] = "acme", "network", finished.ID, "plan", "workspaces", "unknown"
	ids["page..."] = "README.md"
	var other postgres.Organisation
	f.update(func(u *postgres.Update) (err error) {
		other, err = u.CreateOrganisation(t.Context(), f.owner.who, "other")
		return err
	})
	anonymous, reader, foreigner := visitor{f: f}, f.newMember(f.org, "reader", identity.Reader), f.newMember(other, "foreigner", identity.Owner)
	attachment := f.owner.submitForm(network+"/policies/attach", "version", ids["version"], "enforcement", "advisory").findSubmatch(`detach=(\w+)`)
	// Valid input for every form, so that only the permission can refuse it.
	form := []string{"name", "network", "plan", finished.Warrant.Binding.Plan, "duration", "1h", "reason", "r", "comment", "c", "email", "a@example.com",
		"days", "1", "role", "reader", "holder", ids["team"], "owner", ids["team"], "version", ids["version"], "enforcement", "advisory",
		"key", "k", "category", "env", "mode", "remote", "member", ids["member"], "attachment", attachment,
		"check", finished.ID, "revert", finished.ID, "triggers", "run:errored"}
	repositoryStack := f.owner.get(acme + "/stacks?q=infra/vpc").findSubmatch(`href="([^"]+)">infra/vpc<`)
	partial := []visitor{reader, f.newMemberAt("project-maintainer", identity.Maintainer, identity.Scope{Organisation: f.org.ID, Project: f.stack.Project}),
		f.newMemberAt("stack-reader", identity.Reader, identity.Scope{Organisation: f.org.ID, Project: f.stack.Project, Stack: f.stack.ID})}
	anonymous.get("/docs/reference/refusals.md").expectHas(http.StatusOK, `<h3 id="local_state">`)
	anonymous.get("/docs/reference/refusals").expectRedirect("/docs/reference/refusals.md")
	anonymous.get("/docs/images/none.png").expectHas(http.StatusNotFound)
	conn, err := pgx.Connect(t.Context(), f.database)
	f.must(err)
	defer conn.Close(t.Context())
	countDenials := func() (n int) {
		f.must(conn.QueryRow(t.Context(), `SELECT count(*) FROM audit_entries WHERE outcome = 'forbidden'`).Scan(&n))
		return n
	}
	changes, wildcard := f.auditedChanges(), regexp.MustCompile(`\{.*?\}`)

	for _, rt := range new(server).allRoutes() {
		method, path, _ := strings.Cut(rt.pattern, " ")
		path = wildcard.ReplaceAllStringFunc(strings.TrimSuffix(path, "{$}"), func(name string) string {
			value := ids[strings.Trim(name, "{}")]
			if value == "" {
				t.Fatalf("%s: no test value for %s", rt.pattern, name)
			}
			return value
		})
		if rt.pattern == "POST "+stackRoute+"/plan" {
			path = repositoryStack + "/plan"
		}
		form := slices.Concat(routeFields[rt.pattern], form)
		send, next, want := visitor.get, path, http.StatusOK
		if method == "POST" {
			send, next, want = func(v visitor, path string) response { return v.post(path, form...) }, "/", http.StatusForbidden
			f.checkCrossSite(path)
		}
		if slices.Contains(publicRoutes, rt.pattern) {
			status := send(anonymous, path).expectAbsent("acme").Code
			send(f.signIn(reader.who), path).expectHas(status)
			send(f.signIn(foreigner.who), path).expectHas(status).expectAbsent("acme")
			continue
		}
		send(anonymous, path).expectRedirect("/login?next=" + url.QueryEscape(next))
		want = cmp.Or(readerStatus[rt.pattern], want)
		if got := send(reader, path).expectHas(want).Header().Get("Content-Security-Policy"); got != contentSecurityPolicy {
			t.Errorf("%s: Content-Security-Policy %q", rt.pattern, got)
		}
		objects := len(wildcard.FindAllString(strings.TrimSuffix(rt.pattern, "{$}"), -1))
		send(foreigner, path).expectHas(cmp.Or(foreignerStatus[rt.pattern], http.StatusNotFound)).expectAbsent("acme")
		if objects > 1 && readerStatus[rt.pattern] != http.StatusSeeOther { // acme's objects under the foreigner's own organisation
			send(foreigner, strings.Replace(path, "acme", "other", 1)).expectHas(http.StatusNotFound)
		}
		if method == "GET" && objects > 0 && readerStatus[rt.pattern] != http.StatusSeeOther {
			f.owner.get(path).expectHas(http.StatusOK)
			for _, v := range partial {
				if before := countDenials(); v.get(path).Code == http.StatusOK && countDenials() != before {
					t.Errorf("%s: a page that %s may see is audited as a denial", rt.pattern, v.who.Name)
				}
			}
		}
	}
	if got := f.auditedChanges(); !slices.Equal(got, changes) {
		t.Errorf("refused requests made changes: %v", got[len(changes):])
	}
}

// checkCrossSite submits a form as the owner from another site, in new and old browsers.
func (f *fixture) checkCrossSite(path string) {
	for _, header := range [][2]string{{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {"Origin", "https://example.org"}} {
		r := httptest.NewRequest("POST", path, nil)
		r.Header.Set(header[0], header[1])
		f.owner.do(r).expectHas(http.StatusForbidden, "another site")
	}
}

func (f *fixture) auditedChanges() (actions []string) {
	conn, err := pgx.Connect(f.t.Context(), f.database)
	f.must(err)
	defer conn.Close(f.t.Context())
	f.must(conn.QueryRow(f.t.Context(), `SELECT array(SELECT action FROM audit_entries
		WHERE chain = $1 AND outcome = 'done' AND principal_name <> 'admin' ORDER BY sequence)`, f.org.ID).Scan(&actions))
	return actions
}
