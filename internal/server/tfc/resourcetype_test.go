//go:build integration

package tfc

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// uploadPath returns the upload path in a reply's document.
func (r reply) uploadPath(t *testing.T) string {
	t.Helper()
	data, _ := r.doc(t)["data"].(map[string]any)
	links, _ := data["links"].(map[string]any)
	address, _ := links["upload"].(string)
	if address == "" {
		return ""
	}
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	return u.Path
}

// expectStatus sends a request and requires a status.
func (s server) expectStatus(t *testing.T, status int, token, method, path, body string) reply {
	t.Helper()
	got := s.do(t, token, method, path, body)
	if got.status != status {
		t.Fatalf("%s %s: %d %s, want %d", method, path, got.status, got.body, status)
	}
	return got
}

// createOrganisation creates an organisation that the token's user owns.
func (s server) createOrganisation(t *testing.T, token, name string) {
	t.Helper()
	s.expectStatus(t, http.StatusCreated, token, "POST", "/api/v2/organizations",
		fmt.Sprintf(`{"data":{"type":"organizations","attributes":{"name":%q,"email":"a@example.com"}}}`, name))
}

// packArchive returns a tar.gz of files.
func packArchive(t *testing.T, files map[string]string) string {
	t.Helper()
	var out bytes.Buffer
	zipped := gzip.NewWriter(&out)
	packed := tar.NewWriter(zipped)
	for name, text := range files {
		if err := packed.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeReg, Mode: 0o644, Size: int64(len(text))}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(packed, text); err != nil {
			t.Fatal(err)
		}
	}
	if err := packed.Close(); err != nil {
		t.Fatal(err)
	}
	if err := zipped.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// TestSecretsOfResources checks that a secret is in no response, and in no log, table or file in clear
// (docs/reference/protocol.md#variables-and-secrets).
func TestSecretsOfResources(t *testing.T) {
	t.Parallel()
	w := newWatched(t)
	ann := w.userToken(t, "ann")
	stack := w.createAcme(t, ann)
	const canary = "canary-red-93be10"
	set := w.sendRecorded(t, 201, ann, "POST", "/api/v2/organizations/acme/policy-sets", `{"data":{"type":"policy-sets","attributes":{"name":"all"}}}`).id(t)
	clients, parameters := "/api/v2/organizations/acme/oauth-clients", "/api/v2/policy-sets/"+set+"/parameters"
	for _, c := range []struct{ create, read, body, change string }{
		{clients, "/api/v2/oauth-clients/", `{"data":{"type":"oauth-clients","attributes":{"api-url":"https://example.com","http-url":"https://example.com",
			"service-provider":"ado_server","oauth-token-string":"` + canary + `1","secret":"` + canary + `2","private-key":"` + canary + `3"}}}`,
			`{"data":{"type":"oauth-clients","attributes":{"secret":"` + canary + `4"}}}`},
		{parameters, parameters + "/", `{"data":{"type":"vars","attributes":{"key":"password","value":"` + canary + `5","sensitive":true}}}`,
			`{"data":{"type":"vars","attributes":{"value":"` + canary + `6"}}}`},
		{parameters, parameters + "/", `{"data":{"type":"vars","attributes":{"key":"later","value":"open"}}}`,
			`{"data":{"type":"vars","attributes":{"value":"` + canary + `7","sensitive":true}}}`},
		{"/api/v2/workspaces/" + stack + "/notification-configurations", "/api/v2/notification-configurations/",
			`{"data":{"type":"notification-configurations","attributes":{"name":"n","destination-type":"generic","url":"https://example.com","token":"` + canary + `8"}}}`,
			`{"data":{"type":"notification-configurations","attributes":{"token":"` + canary + `9"}}}`},
	} {
		id := w.sendRecorded(t, 201, ann, "POST", c.create, c.body).id(t)
		w.sendRecorded(t, 200, ann, "PATCH", c.read+id, c.change)
		w.sendRecorded(t, 200, ann, "GET", c.read+id, "")
		w.sendRecorded(t, 200, ann, "GET", c.create, "")
		if c.create == parameters {
			w.sendRecorded(t, 422, ann, "PATCH", c.read+id, `{"data":{"type":"vars","attributes":{"sensitive":false}}}`)
		}
	}
	w.sendRecorded(t, 422, ann, "POST", clients, `{"data":{"type":"oauth-clients","attributes":{"api-url":"`+canary+`","oauth-token-string":"`+canary+`"}}}`)
	if where := w.findSecret(t, canary); where != nil {
		t.Errorf("it is in %q", where)
	}
	if encrypted := w.dumpDatabase(t)["deposit_secrets"]; strings.Count(encrypted, "\\x5345414c454400") != 7 {
		t.Errorf("7 secrets were sent, and there are\n%s", encrypted)
	}
}

// principalOf returns a token's principal.
func (s server) principalOf(t *testing.T, token string) identity.Principal {
	t.Helper()
	parsed, err := identity.ParseToken(token)
	if err != nil {
		t.Fatal(err)
	}
	who, err := s.store.Authenticate(t.Context(), parsed)
	if err != nil {
		t.Fatal(err)
	}
	return who
}

// setMembership grants or revokes a user's role in an organisation.
func (s server) setMembership(t *testing.T, owner, somebody, organisation string, role identity.Role, leave bool) {
	t.Helper()
	who, holder := s.principalOf(t, owner), s.principalOf(t, somebody)
	err := s.store.Update(t.Context(), func(u *postgres.Update) error {
		o, err := u.Organisation(t.Context(), who, organisation)
		if err != nil {
			return err
		}
		grant := identity.Grant{Role: role, Scope: identity.Scope{Organisation: o.ID}}
		if leave {
			return u.Revoke(t.Context(), who, holder.ID, grant)
		}
		return u.Grant(t.Context(), who, holder.ID, grant)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestResourcePermissions checks that an outsider finds nothing, that a reader can change nothing and
// sees no upload URL, and that only editors see notification URLs
// (docs/reference/protocol.md#permissions).
func TestResourcePermissions(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann, bob, eve := s.userToken(t, "ann"), s.userToken(t, "bob"), s.userToken(t, "eve")
	s.createOrganisation(t, ann, "acme")
	s.setMembership(t, ann, bob, "acme", identity.Reader, false)
	org := "/api/v2/organizations/acme"
	stack := s.expectStatus(t, http.StatusCreated, ann, "POST", org+"/workspaces", `{"data":{"type":"workspaces","attributes":{"name":"network"}}}`).id(t)
	set := s.expectStatus(t, http.StatusCreated, ann, "POST", org+"/policy-sets", `{"data":{"type":"policy-sets","attributes":{"name":"all"}}}`).id(t)
	s.expectStatus(t, http.StatusCreated, ann, "POST", org+"/registry-modules", `{"data":{"type":"registry-modules","attributes":{"name":"network","provider":"aws"}}}`)
	for _, c := range []struct{ create, read, body string }{
		{org + "/policies", "/api/v2/policies/", `{"data":{"type":"policies","attributes":{"name":"p","enforcement-level":"advisory"}}}`},
		{org + "/policy-sets", "/api/v2/policy-sets/", `{"data":{"type":"policy-sets","attributes":{"name":"second"}}}`},
		{"/api/v2/policy-sets/" + set + "/parameters", "/api/v2/policy-sets/" + set + "/parameters/", `{"data":{"type":"vars","attributes":{"key":"k"}}}`},
		{"/api/v2/policy-sets/" + set + "/versions", "/api/v2/policy-set-versions/", ""},
		{org + "/oauth-clients", "/api/v2/oauth-clients/", `{"data":{"type":"oauth-clients","attributes":{"api-url":"https://example.com",
			"http-url":"https://example.com","service-provider":"github","oauth-token-string":"t"}}}`},
		{"/api/v2/workspaces/" + stack + "/notification-configurations", "/api/v2/notification-configurations/",
			`{"data":{"type":"notification-configurations","attributes":{"name":"n","destination-type":"slack","url":"https://example.com/secret"}}}`},
		{org + "/registry-modules", "/api/v2/registry-modules/", `{"data":{"type":"registry-modules","attributes":{"name":"n","provider":"p"}}}`},
		{"/api/v2/registry-modules/acme/network/aws/versions", org + "/registry-modules/private/acme/network/aws/version?module_version=1.0.0&id=",
			`{"data":{"type":"registry-module-versions","attributes":{"version":"1.0.0"}}}`},
	} {
		created := s.expectStatus(t, http.StatusCreated, ann, "POST", c.create, c.body)
		s.expectStatus(t, http.StatusOK, ann, "GET", c.read+created.id(t), "")
		s.expectStatus(t, http.StatusNotFound, eve, "GET", c.read+created.id(t), "")
		s.expectStatus(t, http.StatusNotFound, eve, "POST", c.create, c.body)
		s.expectStatus(t, http.StatusForbidden, bob, "POST", c.create, c.body)
		if strings.Contains(c.create, "notification") {
			s.expectStatus(t, http.StatusForbidden, bob, "GET", c.read+created.id(t), "")
			continue
		}
		read := s.expectStatus(t, http.StatusOK, bob, "GET", c.read+created.id(t), "")
		if read.uploadPath(t) != "" {
			t.Errorf("a reader learns where to upload: %s", read.body)
		}
	}
}

// TestPolicyBytes checks that any policy content round-trips, and that an oversized one is rejected.
func TestPolicyBytes(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	s.createOrganisation(t, ann, "acme")
	path := "/api/v2/policies/" + s.expectStatus(t, http.StatusCreated, ann, "POST", "/api/v2/organizations/acme/policies",
		`{"data":{"type":"policies","attributes":{"name":"p","kind":"opa","query":"data.p.deny","enforcement-level":"mandatory"}}}`).id(t)
	s.expectStatus(t, http.StatusNotFound, ann, "GET", path+"/download", "")
	for _, text := range []string{"package p\n\ndeny contains 1 if false\n.", "\x00\xff\xfe not text", ""} {
		s.expectStatus(t, http.StatusOK, ann, "PUT", path+"/upload", text)
		if got := s.expectStatus(t, http.StatusOK, ann, "GET", path+"/download", ""); string(got.body) != text {
			t.Errorf("%q came back as %q", text, got.body)
		}
	}
	s.expectStatus(t, http.StatusRequestEntityTooLarge, ann, "PUT", path+"/upload", strings.Repeat("x", 4<<20+1))
	if got := s.expectStatus(t, http.StatusOK, ann, "GET", path+"/download", ""); len(got.body) != 0 {
		t.Errorf("%d bytes of a rejected upload were stored", len(got.body))
	}
}

// TestUploadAddress checks that an upload URL needs no token, is limited to its object, and works only
// while its creator may upload (docs/reference/protocol.md#archives).
func TestUploadAddress(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann, bob := s.userToken(t, "ann"), s.userToken(t, "bob")
	s.createOrganisation(t, ann, "acme")
	s.setMembership(t, ann, bob, "acme", identity.Owner, false)
	set := s.expectStatus(t, http.StatusCreated, ann, "POST", "/api/v2/organizations/acme/policy-sets", `{"data":{"type":"policy-sets","attributes":{"name":"all"}}}`).id(t)
	versions := "/api/v2/policy-sets/" + set + "/versions"
	first, second := s.expectStatus(t, http.StatusCreated, bob, "POST", versions, ""), s.expectStatus(t, http.StatusCreated, bob, "POST", versions, "")
	packed := packArchive(t, map[string]string{"policies/p.rego": "package p"})
	status := func(version reply) any {
		return s.expectStatus(t, http.StatusOK, ann, "GET", "/api/v2/policy-set-versions/"+version.id(t), "").attribute(t, "status")
	}
	for name, path := range map[string]string{
		"another thing's": strings.Replace(first.uploadPath(t), first.id(t), second.id(t), 1),
		"changed":         first.uploadPath(t)[:len(first.uploadPath(t))-2] + "AA",
		"none":            "/api/v2/object/" + first.id(t) + "/none",
	} {
		if got := s.do(t, "", "PUT", path, packed); got.status != http.StatusNotFound {
			t.Errorf("%s: %d %s", name, got.status, got.body)
		}
	}
	s.expectStatus(t, http.StatusNotFound, "", "GET", first.uploadPath(t)+"/archive.tar.gz", "")
	s.expectStatus(t, http.StatusUnprocessableEntity, "", "PUT", first.uploadPath(t), "no archive")
	s.expectStatus(t, http.StatusUnprocessableEntity, "", "PUT", first.uploadPath(t), packArchive(t, map[string]string{"../p.rego": ""}))
	if got := status(first); got != "pending" {
		t.Errorf("the status is %v after rejected uploads, want pending", got)
	}
	s.expectStatus(t, http.StatusOK, "", "PUT", first.uploadPath(t), packed)
	if got := status(first); got != "ready" {
		t.Errorf("it is %v", got)
	}
	s.setMembership(t, ann, bob, "acme", identity.Owner, true)
	s.expectStatus(t, http.StatusForbidden, "", "PUT", second.uploadPath(t), packed)
}

// TestInvalidResourceAttributes checks that no attribute of any kind causes a server error.
func TestInvalidResourceAttributes(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	ann := s.userToken(t, "ann")
	stack := s.createAcme(t, ann)
	set := s.expectStatus(t, http.StatusCreated, ann, "POST", "/api/v2/organizations/acme/policy-sets", `{"data":{"type":"policy-sets","attributes":{"name":"all"}}}`).id(t)
	s.publishModule(t, ann, "acme", "1.0.0", map[string]string{"main.tf": ""})
	good := map[string]string{"name": `"n"`, "kind": `"opa"`, "enforcement-level": `"advisory"`, "key": `"k"`, "api-url": `"https://example.com"`,
		"http-url": `"https://example.com"`, "service-provider": `"github"`, "oauth-token-string": `"t"`, "destination-type": `"email"`, "provider": `"p"`, "version": `"1.2.3"`}
	hostile := []string{`"\u0000"`, `"a\u0000b"`, `"\ud800"`, "\"\xff\"", `7`, `-1e400`, `true`, `null`, `{}`, `[]`, `[null]`, `[[7]]`, `{"a":{"b":[1]}}`, `"../../etc"`, `"` + strings.Repeat("x", 3000) + `"`}
	for _, c := range []struct{ path, kind, attributes string }{
		{"/api/v2/organizations/acme/policies", "policies", "name kind query description enforce enforcement-level path"},
		{"/api/v2/organizations/acme/policy-sets", "policy-sets", "name kind overridable policy-update-patterns vcs-repo *"},
		{"/api/v2/policy-sets/" + set + "/parameters", "vars", "key value sensitive category"},
		{"/api/v2/organizations/acme/oauth-clients", "oauth-clients", "name api-url service-provider organization-scoped oauth-token-string secret"},
		{"/api/v2/workspaces/" + stack + "/notification-configurations", "notification-configurations", "name destination-type enabled url token triggers email-addresses"},
		{"/api/v2/organizations/acme/registry-modules", "registry-modules", "name provider namespace registry-name no-code vcs-repo"},
		{"/api/v2/registry-modules/acme/network/null/versions", "registry-module-versions", "version commit-sha"},
	} {
		for _, attribute := range strings.Fields(c.attributes) {
			for _, value := range hostile {
				var all []string
				for name, value := range good {
					if name != attribute {
						all = append(all, fmt.Sprintf("%q:%s", name, value))
					}
				}
				body := fmt.Sprintf(`{"data":{"type":%q,"attributes":{%s,%q:%s}}}`, c.kind, strings.Join(all, ","), attribute, value)
				if got := s.do(t, ann, "POST", c.path, body); got.status >= 500 {
					t.Errorf("%s with %s %.40s: %d %s", c.path, attribute, value, got.status, got.body)
				}
			}
		}
		if got := s.do(t, ann, "GET", c.path, ""); got.status >= 500 {
			t.Errorf("GET %s: %d %s", c.path, got.status, got.body)
		}
	}
}
