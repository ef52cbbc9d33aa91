//go:build integration

package web

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// The body of the key is not parsed.
const privateKey = "-----BEGIN PRIVATE KEY-----\r\nc2VjcmV0\r\n-----END PRIVATE KEY-----"

// uploadArchive submits a multipart form that ends with a .tar.gz of main.tf.
func (v visitor) uploadArchive(path string, fields ...string) response {
	return v.uploadArchiveOf("main.tf", path, fields...)
}

func (v visitor) uploadArchiveOf(name, path string, fields ...string) response {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for pair := range slices.Chunk(fields, 2) {
		v.f.must(form.WriteField(pair[0], pair[1]))
	}
	file, err := form.CreateFormFile("archive", "source.tar.gz")
	v.f.must(err)
	compressed := gzip.NewWriter(file)
	archive := tar.NewWriter(compressed)
	v.f.must(archive.WriteHeader(&tar.Header{Name: name, Mode: 0o644}))
	for _, c := range []io.Closer{archive, compressed, form} {
		v.f.must(c.Close())
	}
	r := httptest.NewRequest("POST", path, &body)
	r.Header.Set("Content-Type", form.FormDataContentType())
	return v.do(r)
}

// seedSettings adds one of each object of the settings pages to ids.
func (f *fixture) seedSettings(ids map[string]string) {
	ids["project"] = f.owner.submitForm(acme+"/projects", "name", "seeded").findSubmatch(`/projects/(\w+)/save`)
	ids["varset"] = f.owner.submitForm(acme+"/variable-sets", "name", markup).findSubmatch(`/variable-sets/(\w+)/settings`)
	ids["notification"] = f.owner.submitForm(network+"/notifications/save", "name", markup, "type", "generic", "triggers", "run:errored",
		"url", "https://localhost/"+canary, "token", canary).findSubmatch(`/notifications/(\w+)/test`)
	ids["sshkey"] = f.owner.submitForm(acme+"/ssh-keys", "name", markup, "private_key", privateKey).findSubmatch(`/ssh-keys/(\w+)/delete`)
	f.owner.submitForm(acme+"/stacks", "name", "upstream")
	ids["trigger"] = f.owner.submitForm(network+"/triggers", "source", "upstream").findSubmatch(`/triggers/(\w+)/delete`)
	ids["forge"], ids["module"], ids["provider"] = "gitea", "vpc", "aws"
	f.owner.uploadArchive(acme+"/modules/registry", "name", "vpc", "provider", "aws", "number", "1.0.0").expectHas(303)
}

func TestStackDetailsAndProjects(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	id := f.owner.submitForm(acme+"/projects", "name", "payments").findSubmatch(`/projects/(\w+)/save`)
	project, core := acme+"/projects/"+id, acme+"/stacks/core"
	f.owner.post(acme+"/projects", "name", "PAYMENTS").expectHas(409, `value="PAYMENTS"`)
	f.update(func(u *postgres.Update) error {
		return u.PutTags(t.Context(), f.owner.who, f.stack.ID, []postgres.Tag{{Key: "a=b"}}, true)
	})
	f.owner.editForm(network+"/settings", network+"/details", "name", "core", "project", id, "description", markup, "tags", "a=b\r\ntier = gold").
		expectHas(200, "<h1>core", "payments ·", ">a=b</span>", "tier: gold")
	f.owner.post(core+"/details", f.owner.get(core+"/settings").editedForm(core+"/details", "name", "gone", "tags", "bad!")...).expectHas(422, "nvalid tag key", "bad!")
	f.owner.get(core).expectHas(200)
	f.owner.post(project+"/delete").expectHas(409, "still contains stacks")
	f.owner.editForm(core+"/settings", core+"/details", "project", f.org.Project)
	f.owner.submitForm(project + "/delete").expectHas(200).expectAbsent(id)
	f.owner.get(acme+"/audit?q=payments").expectHas(200, "to project payments")

	f.owner.editForm(core+"/settings", core+"/link", "repository", "acme/app", "directory", "/vpc/").expectHas(200, "Follows acme/app", "<code>vpc</code>")
	f.owner.editForm(core+"/settings", core+"/link", "repository", "").expectHas(200).expectAbsent("Follows acme/app")
}

func TestVariableSetsAndSharing(t *testing.T) {
	t.Parallel()
	f, ids := newFixture(t), map[string]string{}
	f.seedSettings(ids)
	set := acme + "/variable-sets/" + ids["varset"]
	variable := f.owner.submitForm(set+"/variables/save", "key", "region", "category", "env", "value", "eu-west-1").expectHas(200, "applies to no stack").findSubmatch(`href="([^"]+)"><code>region`)
	f.owner.editForm(variable, variable+"/save", "value", "eu-north-1")
	f.owner.post(set+"/settings", f.owner.get(set).editedForm(set+"/settings", "stacks", "network, typo")...).expectHas(422, "typo&#34; not found", `value="network, typo"`)
	f.owner.editForm(set, set+"/settings", "stacks", "network")
	f.owner.get(network+"/variables").expectHas(200, "eu-north-1", "From a variable set")
	f.owner.get(acme+"/variable-sets").expectHas(200, "1 stack")
	f.owner.submitForm(set + "/delete")
	f.owner.get(network+"/variables").expectHas(200, "No variables")

	for _, want := range []string{"upstream", ""} {
		f.owner.editForm(network+"/sharing", network+"/sharing", "stacks", want).expectHas(200, `name="stacks" value="`+want+`"`)
	}
	f.owner.editForm(network+"/sharing", network+"/sharing", "stacks", "upstream").expectAbsent("also shared")
	maintainer := f.memberOf(f.stack, "maintainer", identity.Maintainer)
	maintainer.editForm(network+"/sharing", network+"/sharing").expectHas(200, "also shared with 1 stack that you cannot see").expectAbsent("upstream")
	maintainer.editForm(network+"/sharing", network+"/sharing", "unshare_hidden", "on").expectHas(200).expectAbsent("also shared")
	f.owner.get(network+"/sharing").expectHas(200, `name="stacks" value=""`)

	set = acme + "/variable-sets/" + f.owner.submitForm(acme+"/variable-sets", "name", "own", "project", f.org.Project).findSubmatch(`/variable-sets/(\w+)/settings`)
	f.owner.submitForm(set+"/variables/save", "key", "need", "category", "env", "value", "x")
	f.owner.editForm(set, set+"/settings", "stacks", "network")
	f.owner.expectNotice("the stack inherits: need.", network+"/details", f.owner.get(network+"/settings").editedForm(network+"/details", "project", ids["project"])...)
	f.owner.get(acme + "/variable-sets").expectHas(200).expectAbsent("1 stack")
	f.owner.editForm(set, set+"/settings", "description", "saved").expectHas(200, `name="stacks" value=""`)

	f.owner.get(acme+"/stacks/upstream/sharing").expectHas(200, "starts a run of")
	f.owner.expectNotice("already has that run trigger", network+"/triggers", "source", "upstream")
	f.owner.post(network+"/triggers", "source", "network").expectHas(422, "cannot trigger itself")
	f.owner.submitForm(network+"/triggers/"+ids["trigger"]+"/delete").expectHas(200, "No other stack")

	f.owner.editForm(network+"/settings", network+"/settings", "ssh_key", ids["sshkey"], "version", "").expectHas(200, ids["sshkey"]+`" selected`, `name="version" value="latest"`)
	f.owner.post(acme+"/ssh-keys", "name", "public", "private_key", "ssh-ed25519 "+canary).expectHas(422, `value="public"`)
	f.owner.submitForm(acme+"/ssh-keys/"+ids["sshkey"]+"/delete").expectHas(200, "No SSH keys")
}

func TestNotificationForms(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var received atomic.Int32
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		received.Add(1)
		if !strings.HasSuffix(r.URL.Path, canary) {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	defer hook.Close()
	f.ConfigureRuns(control.RunOptions{URL: "https://example.com", Outbound: hook.Client().Transport})
	for _, list := range []string{network + "/notifications", acme + "/projects/" + f.org.Project + "/notifications"} {
		form := []string{"name", "ops", "type", "slack", "url", hook.URL + "/" + canary, "enabled", "on"}
		f.owner.post(list+"/save", form...).expectHas(422, "at least one event", `value="ops"`)
		one := f.owner.submitForm(list+"/save", append(form, "triggers", "run:errored")...).findSubmatch(`action="([^"]+)/test"`)
		f.owner.editForm(one, one+"/save", "enabled", "").expectHas(200, "Disabled")
		f.owner.submitForm(one+"/test").expectHas(200, "Delivered")
		f.owner.editForm(one, one+"/save", "url", hook.URL+"/gone")
		f.owner.post(one+"/test").expectHas(409, "not delivered", "404")
		f.owner.editForm(one, one+"/save", "name", "on call").expectHas(200, "<strong>on call</strong>")
		f.owner.editForm(one, one+"/save", "name", "ops")
		f.owner.submitForm(one + "/delete").expectHas(200).expectAbsent(one)
	}
	f.owner.get(acme+"/audit?q=ops").expectHas(200, "created notification ops for network.", "deleted notification ops of network.")
	if received.Load() != 4 {
		t.Errorf("%d test messages arrived, want 4", received.Load())
	}
}

func TestRegistryPages(t *testing.T) {
	t.Parallel()
	f, registry := newFixture(t), acme+"/modules/registry"
	for _, number := range []string{"1.0.0", "1.1.0"} {
		f.owner.uploadArchive(registry, "name", "vpc", "provider", "aws", "number", number).expectHas(303)
	}
	f.owner.uploadArchive(registry, "name", "vpc", "provider", "aws", "number", "1.1.0").expectHas(409, "already exists", `value="1.1.0"`)
	f.owner.uploadArchive(registry, "name", strings.Repeat("x", formMax)).expectHas(422, "exceed 1 MiB")
	f.owner.get(acme+"/modules").expectHas(200, "vpc/aws", "1.1.0")
	f.owner.get(registry+"/vpc/aws?version=1.0.0").expectHas(200, "<option selected>1.0.0", "0 inputs")
	f.owner.get(registry + "/vpc/aws?version=2.0.0").expectHas(404)
	f.owner.submitForm(registry+"/vpc/aws/delete", "number", "1.1.0").expectHas(200, "example.com/acme/vpc/aws", "1 version").expectAbsent("1.1.0")
	for _, number := range []string{"1.9.0", "1.10.0", "2.0.0-rc.1", "v1.2.0"} {
		f.owner.uploadArchiveOf("./main.tf", registry, "name", "vpc", "provider", "aws", "number", number).expectHas(303)
	}
	f.owner.uploadArchiveOf("vpc/main.tf", registry, "name", "vpc", "provider", "aws", "number", "3.0.0").expectHas(422, "no files at its root")
	f.owner.get(acme+"/modules").expectHas(200, ">1.10.0<")
	f.owner.get(registry).expectHas(200, "version = &#34;1.10.0&#34;", "<option>2.0.0-rc.1</option><option>1.10.0</option><option>1.9.0</option><option>1.2.0</option>")
	f.owner.submitForm(registry+"/vpc/aws/delete").expectHas(200, "No published modules")
	f.owner.get(acme+"/audit?q=vpc/aws").expectHas(200, "created module vpc/aws.", "uploaded version 1.2.0 of module vpc/aws.")
}

func TestFirstRunAndRetry(t *testing.T) {
	t.Parallel()
	f, app := newFixture(t), acme+"/stacks/app"
	f.owner.submitForm(acme+"/stacks", "name", "app").expectHas(200, `name="archive"`)
	f.owner.get(acme).expectHas(200, "Open the stack")
	first := f.owner.uploadArchive(app+"/start", "message", "Uploaded", "replace", "a.b").expectHas(303).Header().Get("Location")
	f.owner.get(first).expectHas(200, "Uploaded").expectAbsent("Retry")
	f.owner.post(first+"/retry").expectHas(409, "can be retried")
	f.owner.submitForm(first+"/cancel").expectHas(200, "Retry")
	f.owner.uploadArchive(app+"/start", "message", strings.Repeat("x", 3000), "replace", "a.b").expectHas(422, ">a.b<")

	second := f.owner.post(first + "/retry").expectHas(303).Header().Get("Location")
	f.owner.post(first + "/retry").expectRedirect(second)
	runs, err := f.ListRuns(t.Context(), f.owner.who, postgres.RunQuery{Organisation: f.org.ID, Limit: 3})
	if err != nil || len(runs) != 2 || runs[0].AutoApply || runs[0].Request.Configuration != runs[1].Request.Configuration || len(runs[0].Request.Replace) != 1 {
		t.Fatalf("got %+v, %v", runs, err)
	}
	f.owner.submitForm(second + "/cancel")

	f.planRun(f.stack, run.Request{Source: run.FromUI}, deletePlan)
	f.owner.get(acme).expectHas(200, "Review the plan")
	f.newMember(f.org, "reader", identity.Reader).get(acme).expectHas(200).expectAbsent("Apply your first run")
	f.owner.submitForm(f.owner.get(acme).findSubmatch(`href="([^"]+)">Review the plan`) + "/discard")
	f.importState(1, "small")
	f.owner.get(acme).expectHas(200).expectAbsent("Apply your first run")
}

// tokenHost is a forge that knows the account of one token.
type tokenHost struct {
	forge.Host
	token string
}

func (h tokenHost) Account(context.Context) (string, error) {
	if h.token != canary {
		return "", forge.ErrNotFound
	}
	return "bot", nil
}

func TestForgeForms(t *testing.T) {
	t.Parallel()
	f, forges := newFixture(t), acme+"/forges"
	f.ConfigureRuns(withForge(forge.Kind{NewHost: func(_ forge.Connection, c forge.Credentials, _ http.RoundTripper) (forge.Host, error) {
		return tokenHost{token: c.Token}, nil
	}}))
	form := []string{"name", "tea", "kind", "gitea", "url", "https://example.com", "webhook_secret", "hidden", "token"}
	f.owner.post(forges, append(form, canary+"x")...).expectHas(422, "no gitea account", `value="tea"`)
	f.owner.submitForm(forges, append(form, canary)...).expectHas(200, "Connect a repository")
	f.owner.post(forges, append(form, canary)...).expectHas(409, "already exists")
	f.owner.post(forges+"/tea/credentials", "token", canary+"x").expectHas(422)
	f.owner.submitForm(forges+"/tea/credentials").expectHas(200, "bot at https://example.com")
	f.owner.submitForm(forges + "/tea/delete").expectHas(200).expectAbsent("bot at")
}

func TestRolloutApplyConfirmsADestroy(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	_, id := f.addRollout()
	path := acme + "/rollouts/" + id
	f.owner.get(path).expectHas(200).expectAbsent("apply-rollout")
	f.execSQL(`UPDATE rollouts SET record = record - 'pull_request' || '{"kind":"push"}', members = jsonb_set(members::jsonb, '{0,operation}', '{"destroy":true}')`)
	f.owner.get(path).expectHas(200, "Apply 1 stack", "Type infra/vpc to confirm")
	f.owner.post(path+"/apply", "destroyed", "infra").expectHas(422, "destroys the resources of infra/vpc")
	f.owner.submitForm(path + "/approve")
	f.owner.submitForm(path+"/apply", "destroyed", "infra/vpc")
	if got := f.claimSubject(v1.RolloutPullRequest).Commands; len(got) != 2 || got[0].Verb != "approve" || got[1].Verb != "apply" {
		t.Errorf("queued commands: %+v", got)
	}
}

func TestResourceInstances(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.must(f.ImportState(t.Context(), f.owner.who, f.stack.ID, control.Import{Source: "test"}, strings.NewReader(`{"version":4,"serial":1,"lineage":"one",
		"resources":[{"mode":"managed","type":"aws_subnet","name":"a","provider":"provider[\"example.com/hashicorp/aws\"]","instances":[
			{"index_key":0,"attributes":{"id":"subnet-01"}},
			{"index_key":1,"attributes":{"id":"`+canary+`"},"sensitive_attributes":[[{"type":"get_attr","value":"id"}]]}]}]}`)))
	f.owner.get(network+"/resources").expectHas(200, "2 resources", "aws_subnet.a[1]")
	f.owner.get(network+"/resources?q=SUBNET-01").expectHas(200, "aws_subnet.a[0]", "example.com/hashicorp/aws").expectAbsent("aws_subnet.a[1]")
	f.owner.get(network+"/resources?q="+canary[:8]).expectHas(200, "No matches")
}

func TestPromotionOfARelease(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	_, id := f.addRollout()
	path := acme + "/rollouts/" + id
	f.execSQL(`UPDATE rollouts SET record = record - 'pull_request' || '{"kind":"push","releases":[
		{"pull_request":{"number":7,"author":"ann"},"environment":"prod","stacks":["infra/vpc"],"by":"ann","reason":"<b>soak</b>"}]}'`)
	f.owner.get(path).expectHas(200, "Promote #7 to prod", "&lt;b&gt;soak")
	f.newMember(f.org, "reader", identity.Reader).get(path).expectHas(200, "held by ann").expectAbsent("Promote #7")
	f.owner.post(path+"/apply", "release", "seven").expectHas(422, "Invalid release")
	f.owner.submitForm(path+"/apply", "release", "7", "environment", "prod")
	got := f.claimSubject(v1.RolloutPullRequest).Commands
	if len(got) != 1 || fmt.Sprint(got[0].Push.Releases, got[0].Push.Environments) != "[7] [prod]" {
		t.Errorf("queued commands: %+v", got)
	}

	f.execSQL(`UPDATE rollout_subjects SET name = 'push'`)
	f.owner.get(acme).expectHas(200, "Releases that wait for a promotion", path+"#releases")
}
