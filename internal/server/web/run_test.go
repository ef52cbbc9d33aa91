//go:build integration

package web

import (
	"fmt"
	"html"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// reviewPlan does not mark the canary: only the server knows that it is sensitive.
const reviewPlan = `{"format_version":"1.2","planned_values":{},"resource_changes":[
	{"address":"aws_db_instance.main[\"` + markup + `\"]","change":{"actions":["delete","create"],"replace_paths":[["engine"]],
		"before":{"engine":"mysql","name":"unchanged-name","size":"unchanged-size"},"after":{"engine":"postgres","name":"unchanged-name","size":"unchanged-size","url":"db://` + canary + `"}}},
	{"address":"aws_s3_bucket.logs[\"` + canary + `\"]","change":{"actions":["create"],"importing":{"id":"` + canary + `"},
		"after":{"tags":{"` + markup + `":"` + markup + `","` + canary + `":1}}}}],
	"output_changes":{"url":{"actions":["create"],"after":"` + canary + `"}}}`

func (f *fixture) planForReview() *postgres.Run {
	f.owner.submitForm(network+"/variables/save", "key", "password", "category", "terraform", "value", canary, "sensitive", "on")
	return f.planRun(f.stack, run.Request{Message: markup}, reviewPlan)
}

func (f *fixture) attachNoDeletes(enforcement string) {
	set := f.createPolicySet("baseline")
	f.owner.uploadPolicy(set, "first", noDeletes)
	f.owner.submitForm(network+"/policies/attach", "version", f.buildPolicy(set), "enforcement", enforcement)
}

func pathOfRun(r *postgres.Run) string { return runPath("acme", r.Stack.Name, r.ID) }

func TestRunReview(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.attachNoDeletes("soft_mandatory")
	f.must(f.ChangeRunSettings(t.Context(), f.owner.who, f.stack.ID, &gate.ApprovalRequirement{Required: 1, NoSelfApproval: true}, func(*run.Settings) {}))
	r := f.planForReview()
	path, plan, result := pathOfRun(r), r.Warrant.Binding.Plan, r.Composition.Results[0].Digest
	reviewer := f.newMember(f.org, "reviewer", identity.Maintainer)

	f.owner.get(path).expectHas(200, "Blocked until", "approving your own run", `forced by <code class="forced">engine`, "Deny · keep-data", "unchanged-name").expectAbsent(`id="approve"`)
	f.newMember(f.org, "reader", identity.Reader).get(path).expectHas(200, "postgres", "Your role cannot approve", "refusals.md#override_missing").expectAbsent("Override…", "Discard run")
	reviewer.get(path+"?tab=policies").expectHas(200, "Soft mandatory", html.EscapeString(markup), ">Approve<", plan, result)
	reviewer.get(path+"?kind=import").expectHas(200, "aws_s3_bucket").expectAbsent("forces replacement")
	reviewer.get(path+"?q=POSTGRES+engine").expectHas(200, "forces replacement").expectAbsent("aws_s3_bucket")
	reviewer.get(path+"?q="+canary[:10]).expectHas(200, "No changes match")

	reviewer.post(path+"/override", "result", result, "duration", "25h", "justification", "kept").expectHas(422, ">kept</textarea>")
	reviewer.submitForm(path+"/override", "result", result, "duration", "24h", "justification", markup).expectHas(200, "Approve and apply")
	reviewer.post(path + "/approve").expectHas(422)
	reviewer.post(path+"/approve", "plan", result, "comment", "kept").expectHas(409, "different plan digest", ">kept</textarea>")
	f.owner.post(path+"/approve", "plan", plan).expectHas(409)
	reviewer.submitForm(path+"/approve", "plan", plan).expectHas(200, "Approved and waiting")

	a := f.claimAttempt()
	reviewer.submitForm(path+"/approve", "plan", plan).expectHas(200, "Applying")
	f.newMember(f.org, "late", identity.Maintainer).post(path+"/approve", "plan", plan).expectHas(409)
	reviewer.submitForm(path+"/cancel").expectHas(200, "Stopping the apply", "Force-cancel run")
	reviewer.submitForm(path+"/force-cancel").expectHas(200, "result is unknown", "Recover and unlock").expectAbsent("result of the apply", "assize run recover")
	f.must(f.store.ReleaseAttempt(t.Context(), a))
	reviewer.submitForm(path+"/recover", "reason", "nothing was created").expectHas(200, "may have made some changes", "nothing was created")
	reviewer.get(path+"/evidence").expectHas(200, "signatures")
}

func TestDestroyRunAsksForTheName(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.attachNoDeletes("soft_mandatory")
	r := f.planRun(f.stack, run.Request{Destroy: true, Message: "clean up"}, deletePlan)
	path, name := pathOfRun(r), r.Stack.Name
	override := []string{"result", r.Composition.Results[0].Digest, "duration", "1h", "justification", "retired"}
	f.owner.get(path).expectHas(200, "<h1>Destroy "+name+": clean up</h1>", `name="stack_name"`)
	f.owner.post(path+"/override", override...).expectHas(422, "destroys the resources of "+name)
	f.owner.submitForm(path+"/override", append(override, "stack_name", name)...).expectHas(200, "Approve and destroy")
	f.owner.post(path+"/approve", "plan", r.Warrant.Binding.Plan, "stack_name", "other").expectHas(422, "Waiting for approval")
	f.owner.submitForm(path+"/approve", "plan", r.Warrant.Binding.Plan, "stack_name", name).expectHas(200, "Approved and waiting")
}

func TestUnchangedValuesOpenForReadersOfState(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	path := pathOfRun(f.planForReview())
	f.owner.get(path).expectHas(200, `<details class="gap">`, "1 unchanged attribute", "unchanged-size")
	f.newMember(f.org, "reader", identity.Reader).get(path).expectHas(200, "1 unchanged attribute", "your role cannot read").expectAbsent("unchanged-size")
}

func TestDeniedRun(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.attachNoDeletes("hard_mandatory")
	f.owner.get(pathOfRun(f.planForReview())).expectHas(200, "Denied by policy", "cannot be overridden", "forces replacement").expectAbsent(`id="approve"`, "Override…")
}

func TestPoliciesTabGroupsFindings(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.attachNoDeletes("hard_mandatory")
	var changes []string
	for i := range 3 {
		changes = append(changes, fmt.Sprintf(`{"address":"a.b[%d]","change":{"actions":["delete"],"before":{}}}`, i))
	}
	r := f.planRun(f.stack, run.Request{}, `{"format_version":"1.2","planned_values":{},"resource_changes":[`+strings.Join(changes, ",")+`]}`)
	f.owner.get(pathOfRun(r) + "?tab=policies").findSubmatch(`(?s)(<details><summary><strong>Deny · [^<]+</strong> 3 findings.*a\.b\[0\].*a\.b\[2\].*</details>)`)
}

func TestChangesSinceApproval(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.must(f.ChangeRunSettings(t.Context(), f.owner.who, f.stack.ID, &gate.ApprovalRequirement{Required: 2}, func(*run.Settings) {}))
	first := f.planForReview()
	f.owner.get(pathOfRun(first)+"?tab=since").expectHas(200, "no approved plan", ">Approve<")
	f.owner.submitForm(pathOfRun(first)+"/approve", "plan", first.Warrant.Binding.Plan).expectHas(200, "You have approved", "needs 2 approvals and has 1")
	f.owner.submitForm(pathOfRun(first)+"/discard").expectHas(200, "Discarded")
	f.owner.submitForm(pathOfRun(first)+"/discard").expectHas(200, "Discarded")
	f.owner.post(pathOfRun(first)+"/approve", "plan", first.Warrant.Binding.Plan).expectHas(409)
	same := f.planRun(f.stack, run.Request{PlanOnly: true}, reviewPlan)
	f.owner.get(pathOfRun(same)+"?tab=since").expectHas(200, "makes the same changes", pathOfRun(first))
	changed := f.planRun(f.stack, run.Request{}, strings.NewReplacer("postgres", "oracle", "db://", "tcp://").Replace(reviewPlan))
	f.owner.get(pathOfRun(changed)+"?tab=since").expectHas(200, "in 1 place", "postgres&#34;</del>", "oracle&#34;</ins>")
}

func TestLargePlanIsPaged(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var changes []string
	for i := range 119 {
		changes = append(changes, fmt.Sprintf(`{"address":"a.b[%d]","change":{"actions":["delete"],"before":{}}}`, i))
	}
	changes = append(changes, `{"address":"a.database","change":{"actions":["delete","create"]}}`)
	path := pathOfRun(f.planRun(f.stack, run.Request{}, `{"format_version":"1.2","planned_values":{},"resource_changes":[`+strings.Join(changes, ",")+`]}`))
	f.owner.get(path+"?from=-1").expectHas(200, "a.database", "and 110 more", "1–50 of 120", "from=50").expectAbsent("a.b[50]")
	f.owner.get(path+"?from=100").expectHas(200, "101–120 of 120", "a.b[118]").expectAbsent(">Next<")
	f.owner.get(path+"?q=[77]").expectHas(200, "a.b[77]")
}

func TestLogResumes(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	path := pathOfRun(f.planRun(f.stack, run.Request{AutoApply: new(true)}, deletePlan))
	a := f.claimAttempt()
	// The é straddles the end of the first read.
	text := strings.Repeat("x", 1<<20-1) + "é\n" + markup
	for i := 0; i*attempt.LogChunkMax < len(text); i++ {
		f.must(f.AppendLog(t.Context(), a, int64(i), strings.NewReader(text[i*attempt.LogChunkMax:min(len(text), (i+1)*attempt.LogChunkMax)])))
	}
	f.must(f.EndAttempt(t.Context(), a, attempt.Result{Outcome: run.OutcomeFailed}))
	f.owner.get(path+"/logs/apply/events").expectHas(200, "id: 1048575\n", `data: "é\n\u003cimg`, "event: end")
	resumed := httptest.NewRequest("GET", path+"/logs/apply/events", nil)
	resumed.Header.Set("Last-Event-ID", "1048575")
	f.owner.do(resumed).expectHas(200, `data: "é`).expectAbsent("xx")
	f.owner.get(path + "/logs/apply/events?after=-1").expectHas(422)
	if !strings.HasPrefix(f.owner.get(path+"/logs/apply").Body.String(), text) {
		t.Error("the download differs from the log")
	}
}

func TestNewRunOptions(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.owner.submitForm(network+"/start", "mode", "destroy", "targets", "a.b\r\n\r\n c.d[0] ").expectHas(200, "This is a destroy run", "<code>a.b, c.d[0]</code>")
	f.owner.submitForm(network+"/start", "mode", "refresh_only").expectHas(200, "Refresh only")
	f.owner.submitForm(network+"/start", "replace", "a.b").expectHas(200, "Replacement requested</strong> for <code>a.b<")
	f.owner.get(network).expectHas(200, "data-poll")
}

func TestStackPageFollowsWaitingRun(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	waiting := f.planForReview()
	f.owner.get(network).expectHas(200, "data-poll")
	f.must(f.DiscardRun(t.Context(), f.owner.who, waiting.ID, ""))
	f.owner.get(network).expectHas(200).expectAbsent("data-poll")
}
