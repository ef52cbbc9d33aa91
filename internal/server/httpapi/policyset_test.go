//go:build integration

package httpapi

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func policySource(name string) io.Reader {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	entries := tar.NewWriter(compressed)
	_ = entries.WriteHeader(&tar.Header{Name: name})
	entries.Close()
	compressed.Close()
	return &out
}

// policyClient returns a function that sends a request with its headers and expects an error code, or "".
func policyClient(t *testing.T, s running, token string) func(api.Code, httpbind.Request) string {
	c, err := client.New(client.Server{URL: s.URL, Token: token})
	if err != nil {
		t.Fatal(err)
	}
	return func(want api.Code, in httpbind.Request) string {
		t.Helper()
		res, err := c.Open(t.Context(), in)
		if (err == nil) != (want == "") || err != nil && problem.Code(err) != want {
			t.Fatalf("%T: got %v, want %q", in, err, want)
		} else if err != nil {
			return ""
		}
		defer res.Close()
		body, _ := io.ReadAll(res)
		return string(body)
	}
}

func TestPolicyRequestsAreIdempotent(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	send := policyClient(t, s, s.ann)
	twice := func(in httpbind.Request) {
		t.Helper()
		if first, second := send("", in), send("", in); first != second {
			t.Errorf("%T: got %s, then %s", in, first, second)
		}
	}
	twice(v1.CreatePolicySet{Organisation: "acme", Name: "base", IdempotencyKey: "create"})
	send(api.Conflict, v1.CreatePolicySet{Organisation: "acme", Name: "other", IdempotencyKey: "create"})
	policyClient(t, s, s.bob)("", v1.CreatePolicySet{Organisation: "other", Name: "other", IdempotencyKey: "create"})
	set := mustCall[v1.Page[v1.PolicySet]](t, s, s.ann, v1.ListPolicySets{Organisation: "acme"}).Items[0].ID
	upload := func(name string) httpbind.Request {
		return v1.PublishPolicyVersion{Set: set, IdempotencyKey: "upload", Source: policySource(name)}
	}
	pending := send("", upload("a"))
	version := mustCall[v1.Page[v1.PolicyVersion]](t, s, s.ann, v1.ListPolicyVersions{Set: set}).Items[0]
	attach := v1.AttachStackPolicy{Stack: s.stack.ID, IdempotencyKey: "attach", AttachmentOptions: v1.AttachmentOptions{Version: version.ID, Enforcement: api.Advisory}}
	send(api.Conflict, attach) // a failure does not use up the key
	if err := s.store.FinishPolicyBuild(t.Context(), postgres.BuildPolicy{Version: version.ID}, v1.PolicyBuild{BundleDigest: version.SourceDigest}); err != nil {
		t.Fatal(err)
	}
	if second := send("", upload("a")); second != pending {
		t.Errorf("got %s, then %s", pending, second)
	}
	send(api.Conflict, upload("b"))
	twice(attach)
	attachment := mustCall[v1.Page[v1.PolicyAttachment]](t, s, s.ann, v1.ListStackPolicyAttachments{Stack: s.stack.ID}).Items[0].ID

	var maintainer identity.Token
	s.update(t, func(u *postgres.Update) (err error) {
		maintainer, _, err = u.CreateToken(t.Context(), s.who, postgres.TokenRequest{Owner: s.stack.Organisation, Role: identity.Maintainer})
		return err
	})
	for _, in := range []httpbind.Request{upload("a"), attach, v1.DetachPolicy{Attachment: attachment}, v1.DeletePolicySet{Set: set},
		v1.ReplayPolicyVersion{Version: version.ID}, v1.DownloadPolicyArtifact{Version: version.ID, Name: "source"}} {
		policyClient(t, s, maintainer.Reveal())(api.Forbidden, in)
	}
	if source, _ := io.ReadAll(policySource("a")); send("", v1.DownloadPolicyArtifact{Version: version.ID, Name: "source"}) != string(source) {
		t.Error("the source has changed")
	}
	twice(v1.DetachPolicy{Attachment: attachment, IdempotencyKey: "detach"})
	send(api.NotFound, v1.DetachPolicy{Attachment: attachment})
	twice(v1.DeletePolicySet{Set: set, IdempotencyKey: "delete"})
}

func TestBadPolicyUploads(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	send := policyClient(t, s, s.ann)
	set := mustCall[v1.PolicySet](t, s, s.ann, v1.CreatePolicySet{Organisation: "acme", Name: "base"}).ID
	send(api.Invalid, v1.PublishPolicyVersion{Set: set, Source: strings.NewReader("package main")})
	send(api.Invalid, v1.PublishPolicyVersion{Set: set, Source: policySource("../a")})
	send(api.Invalid, v1.PublishPolicyVersion{Set: set, Source: policySource("a"), IdempotencyKey: strings.Repeat("k", 256)})
	large, err := os.Create(filepath.Join(t.TempDir(), "large"))
	if err != nil || large.Truncate(100<<20+1) != nil {
		t.Fatal("cannot create a sparse file", err)
	}
	defer large.Close()
	send(api.TooLarge, v1.PublishPolicyVersion{Set: set, Source: io.NewSectionReader(large, 0, 100<<20+1)})
	// A declared size is refused without the body.
	req := httptest.NewRequest("POST", "/v1/policy-sets/"+set+"/versions", nil)
	req.Header = http.Header{"Authorization": {"Bearer " + s.ann}, "Content-Length": {"104857601"}}
	res := httptest.NewRecorder()
	s.Config.Handler.ServeHTTP(res, req)
	if res.Code != http.StatusRequestEntityTooLarge {
		t.Errorf("got %d %s", res.Code, res.Body)
	}
	if left := mustCall[v1.Page[v1.PolicyVersion]](t, s, s.ann, v1.ListPolicyVersions{Set: set}).Items; len(left) > 0 {
		t.Errorf("refused uploads left %v", left)
	}
}
