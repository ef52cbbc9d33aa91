//go:build integration

package web

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestChangesOfDeletedStack(t *testing.T) {
	t.Parallel()
	f, ctx, changes := newFixture(t), t.Context(), explorerPath+"/changes"
	legacy := f.addStack("legacy")
	memberOfProject := func(name string, role identity.Role, project string) visitor {
		v := f.memberOf(f.stack, name, identity.Reader)
		f.update(func(u *postgres.Update) error {
			return u.Grant(ctx, f.owner.who, v.who.ID, identity.Grant{Role: role, Scope: identity.Scope{Organisation: f.org.ID, Project: project}})
		})
		return v
	}
	other, err := f.CreateProject(ctx, f.owner.who, f.org.ID, "other")
	f.must(err)
	reader, outsider := memberOfProject("reader", identity.Reader, legacy.Project), memberOfProject("outsider", identity.StateReader, other.ID)

	f.storeResources(legacy, 1, vpcResource("old"))
	f.drainIndex()
	f.storeResources(legacy, 2) // still waits for the indexer
	f.owner.submitForm(acme+"/stacks/legacy/delete", "name", "legacy")
	f.owner.get(changes+"?since=7d&q="+sharedVPC).expectHas(200, "legacy (deleted)", ">Import<", ">Forget<", "stack="+legacy.ID).
		expectAbsent(">Create<", ">Destroy<", "/stacks/legacy")
	f.owner.get(changes+"?format=csv").expectHas(200, "legacy (deleted)")
	f.owner.get(explorerPath+"?q="+sharedVPC).expectHas(200, "No matches")
	reader.get(changes+"?stack=legacy").expectHas(200, "aws_vpc.old").expectAbsent(sharedVPC)
	outsider.get(changes).expectHas(200).expectAbsent("legacy", "aws_vpc")
	outsider.get(changes+"?stack="+legacy.ID).expectHas(200).expectAbsent("legacy", "aws_vpc")
	outsider.get(changes + "?stack=legacy").expectHas(404)

	f.addStack("legacy")
	f.owner.get(changes+"?stack=legacy").expectHas(200, "No matches")
	f.owner.get(changes+"?stack="+legacy.ID).expectHas(200, "<strong>legacy (deleted)", "aws_vpc.old")

	f.update(func(u *postgres.Update) error { return u.DeleteOrganisation(ctx, f.owner.who, f.org.ID) })
	if left := f.queryText("SELECT count(*)::text FROM explorer_events"); left != "0" {
		t.Errorf("%s events outlive their organisation", left)
	}
}

func TestVariableMadeSensitiveLater(t *testing.T) {
	t.Parallel()
	const value = "PlainThenSecret987"
	f, ctx := newFixture(t), t.Context()
	variable, err := f.CreateVariable(ctx, f.owner.who, f.stack.ID, postgres.Variable{Category: "terraform", Key: "need"}, value)
	f.must(err)
	x := f.planRun(f.stack, run.Request{AutoApply: new(true)}, `{"format_version":"1.2","planned_values":{},"resource_changes":[{"address":"a.b",
		"mode":"managed","type":"a","name":"b","change":{"actions":["create"],"after":{"input":"`+value+`"}}}]}`)
	apply := f.claimAttempt()
	const log = "Outputs:\nneed = \"" + value + "\"\nend\n"
	f.must(f.AppendLog(ctx, apply, 0, strings.NewReader(log[:25])))
	f.must(f.AppendLog(ctx, apply, 1, strings.NewReader(log[25:])))
	f.must(f.EndAttempt(ctx, apply, attempt.Result{Outcome: run.OutcomeSucceeded,
		Report: diagnostic.Report{Apply: &api.ApplyResult{Outputs: []api.OutputResult{{Name: "need", Value: value}}}}}))
	page := pathOfRun(x)
	f.owner.get(page).expectHas(200, "need = "+value)
	f.owner.get(page+"?tab=changes").expectHas(200, "input", value) // fills the cache of diffs

	// The earlier value is masked even if it is replaced at the same time.
	edit := network + "/variables/" + variable.ID
	saved := f.owner.post(edit+"/save", f.owner.get(edit).editedForm(edit+"/save", "sensitive", "on", "value", "another-value")...).expectHas(303)
	if notice := saved.Header().Get("Set-Cookie"); !strings.Contains(notice, "rotate") {
		t.Errorf("got the notice %s", notice)
	}
	f.owner.get(page).expectHas(200, "need = (sensitive)", "input").expectAbsent(value)
	f.owner.get(page+"?tab=changes").expectHas(200, "input").expectAbsent(value)
	var read []byte
	for len(read) < len(log) {
		part, err := f.ReadLog(ctx, f.owner.who, x.ID, control.LogQuery{Phase: run.PhaseApply, Offset: int64(len(read)), Limit: 7})
		if err != nil || len(part.Text) == 0 {
			t.Fatalf("after %q: %v", read, err)
		}
		read = append(read, part.Text...)
	}
	if want := "Outputs:\nneed = \"(sensitive)\"       \nend\n"; !strings.HasPrefix(string(read), want) {
		t.Errorf("got the log %q, want %q", read, want)
	}
}

func TestLiveLogHoldsBackHalfASecret(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	startApply := func() (string, postgres.Attempt) {
		x := f.planRun(f.stack, run.Request{AutoApply: new(true)}, `{"format_version":"1.2","planned_values":{},"resource_changes":[{"address":"a.b",
			"mode":"managed","type":"a","name":"b","change":{"actions":["create"],"after":{}}}]}`)
		return x.ID, f.claimAttempt()
	}
	variable, err := f.CreateVariable(ctx, f.owner.who, f.stack.ID, postgres.Variable{Category: "terraform", Key: "key", Sensitive: true}, "Kx81-first-value")
	f.must(err)
	_, apply := startApply()
	f.must(f.EndAttempt(ctx, apply, attempt.Result{Outcome: run.OutcomeFailed}))
	edit := network + "/variables/" + variable.ID
	f.owner.post(edit+"/save", f.owner.get(edit).editedForm(edit+"/save", "value", "another-value")...).expectHas(303)

	id, apply := startApply()
	var offset int64
	for i, step := range []struct{ written, read string }{{"start\nwas Kx81-f", "start\n"}, {"irst-", ""}, {"value\n", "was (sensitive)     \n"}} {
		f.must(f.AppendLog(ctx, apply, int64(i), strings.NewReader(step.written)))
		part, err := f.ReadLog(ctx, f.owner.who, id, control.LogQuery{Phase: run.PhaseApply, Offset: offset})
		if offset += int64(len(part.Text)); err != nil || string(part.Text) != step.read || part.Size != offset {
			t.Fatalf("after %q: read %q of %d bytes, %v", step.written, part.Text, part.Size, err)
		}
	}
}
