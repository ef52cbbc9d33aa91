//go:build integration

package web

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"io"
	"math"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
)

func (f *fixture) createPolicySet(name string) string {
	return f.owner.submit(acme+"/policy-sets", "name", name).has(200, "No versions yet").find(`/policy-sets/(\w+)/delete`)
}

func (v visitor) uploadPolicy(set, key, rules string) response {
	var archive bytes.Buffer
	compressed := gzip.NewWriter(&archive)
	entries := tar.NewWriter(compressed)
	v.f.ok(entries.WriteHeader(&tar.Header{Name: "./main.rego", Size: int64(len(rules)), Mode: 0o644}))
	v.f.ok(io.WriteString(entries, rules))
	v.f.ok(cmp.Or(entries.Close(), compressed.Close()))
	r := httptest.NewRequest("POST", acme+"/policy-sets/"+set+"/versions", &archive)
	r.Header.Set("Idempotency-Key", key)
	return v.do(r)
}

// buildPolicy runs jobs until the set's newest version is built, and returns its ID.
func (f *fixture) buildPolicy(set string) string {
	ctx, stop := context.WithTimeout(f.t.Context(), time.Minute)
	done := make(chan error)
	go func() { done <- f.store.Work(ctx) }()
	defer func() { stop(); <-done }()
	for ; ; time.Sleep(20 * time.Millisecond) {
		versions, err := f.PolicyVersions(ctx, f.owner.who, set, math.MaxInt32, 1)
		if f.ok(err); versions[0].Status != "pending" {
			return versions[0].ID
		}
	}
}

func TestPolicyWorkflow(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	set := f.createPolicySet("baseline")
	path, policies := acme+"/policy-sets/"+set, network+"/policies"
	f.owner.uploadPolicy(set, "first", noDeletes).has(202, "1")
	f.owner.uploadPolicy(set, "first", noDeletes).has(202, "1")
	f.owner.get(acme+"/policy-sets?q=BASE").has(200, "Version 1", "Pending")
	f.owner.get(policies).lacks("Attach policy")
	version := f.buildPolicy(set)
	f.owner.uploadPolicy(set, "second", "not rego").has(202, "2")
	failed := f.buildPolicy(set)
	f.owner.get(path).has(200, `id="version-2" data-status="failed"`, `id="version-1" data-status="published"`, "Bundle digest", policies+"?version="+version)

	replay := path + "/versions/" + version + "/replay"
	f.owner.get(replay).has(200, "No plans to replay")
	f.plan(f.stack, run.Request{PlanOnly: true}, deletePlan)
	f.owner.get(replay).has(200, "1</strong>Newly refused", "keep-data", "aws_db_instance.main")

	f.owner.post(policies+"/attach", "version", failed, "enforcement", "advisory").has(409, `"advisory" selected`).lacks(`value="` + failed)
	own := f.owner.submit(policies+"/attach", "version", version, "enforcement", "soft_mandatory").find(`detach=(\w+)`)
	if r := f.plan(f.stack, run.Request{}, deletePlan); r.Stage != run.StageNeedsOverride {
		t.Errorf("the run is %s", r.Stage)
	}
	f.member(f.org, "reader", identity.Reader).get(policies).has(200, "baseline", "version 1", "Soft mandatory", own).lacks("Detach", "Attach policy")
	f.owner.get(policies+"?detach="+own).has(200, "Existing runs keep", "autofocus>Confirm detach")
	f.owner.submit(policies+"/detach", "attachment", own).has(200, "No attachments")

	inherited := f.owner.submit(path+"/attach", "version", version, "enforcement", "advisory").find(`detach=(\w+)`)
	f.owner.get(policies).has(200, "on organisation").lacks("Detach")
	f.owner.post(path + "/delete").has(409)
	f.owner.submit(path+"/detach", "attachment", inherited)
	f.owner.submit(path+"/delete").has(200, "No policy sets yet")
}
