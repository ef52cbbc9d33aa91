//go:build integration

package web

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestRefusedUploadChangesNothing(t *testing.T) {
	t.Parallel()
	f, settings := newFixture(t), network+"/settings"
	current := func() string {
		id, err := control.Read(t.Context(), f.Control, f.owner.who, (*postgres.View).CurrentConfiguration, f.stack.ID)
		f.must(err)
		return id
	}
	first := current()
	f.owner.uploadArchive(network+"/start", "mode", "destroy", "replace", "a.b").expectHas(422, "cannot replace", "Choose the file again")
	f.owner.uploadArchive(network+"/start", "targets", "not an address!").expectHas(422, "Invalid address")
	f.owner.editForm(settings, settings, "mode", "local")
	f.owner.uploadArchive(network+"/start").expectHas(422, "execution mode local")
	f.owner.editForm(settings, settings, "mode", "remote", "allow_destroy", "")
	f.owner.uploadArchive(network+"/start", "mode", "destroy").expectHas(422, "does not allow destroy")
	f.owner.uploadArchive(network+"/start", "plan_only", "on").expectHas(303)
	if current() != first {
		t.Error("a refused or plan-only upload became current")
	}
	page := f.owner.uploadArchive(network + "/start").expectHas(303).Header().Get("Location")
	if current() == first {
		t.Error("an accepted upload did not become current")
	}
	f.owner.get(page).expectHas(200, current(), ", uploaded <time")

	f.owner.uploadArchiveOf("nested/main.tf", acme+"/modules/registry", "name", "ghost", "provider", "aws", "number", "1.0.0").expectHas(422)
	f.owner.get(acme + "/audit").expectHas(200).expectAbsent("ghost")
}

func TestForbiddenDestroyIsNotApplied(t *testing.T) {
	t.Parallel()
	f, settings := newFixture(t), network+"/settings"
	waiting := f.planRun(f.stack, run.Request{Destroy: true, Message: "bye"}, deletePlan)
	f.owner.get(network).expectHas(200, `bye</a> <span class="badge bad">Destroy`)
	f.owner.editForm(settings, settings, "allow_destroy", "")
	f.owner.get(runPath("acme", "network", waiting.ID)).expectHas(200, "no longer allows destroy plans").expectAbsent(`id="approve"`)
	_, refusal := f.ApproveRun(t.Context(), f.owner.who, waiting.ID, "", "")
	ended, err := f.Run(t.Context(), f.owner.who, waiting.ID)
	f.must(err)
	if refusal == nil || ended.Stage != run.StageDiscarded || !strings.Contains(ended.Error, "no longer allows destroy") {
		t.Errorf("got %v, and the stage %s: %s", refusal, ended.Stage, ended.Error)
	}
}

func TestRejectedFormsAskForSecrets(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	rejected := f.owner.post(network+"/notifications/save", "name", "hook", "type", "generic", "url", "ftp://x", "token", canary, "triggers", "run:created")
	rejected.expectHas(422, "Enter it again").findSubmatch(`(name="url"[^>]* required(?s:.*)name="token"[^>]* required)`)
	f.owner.post(acme+"/forges", "name", "hub", "kind", "github", "webhook_secret", canary).findSubmatch(`(name="webhook_secret"[^>]* required)`)
	f.owner.post(network+"/details", "name", "network", "tags", "env=prod, team=web").expectHas(422, "several tags")
}

func TestUntouchedFieldsStay(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for i, c := range []struct{ stored, submitted, want string }{
		{"a\r\nb", "a\r\nb", "a\r\nb"}, {"a\nb\rc\r\n", "a\r\nb\r\nc\r\n", "a\nb\rc\r\n"}, {"a\r\nb", "a\r\nc", "a\r\nc"}, {"a\nb", "a\r\nc", "a\nc"},
	} {
		x, err := f.CreateVariable(t.Context(), f.owner.who, f.stack.ID, postgres.Variable{Category: "env", Key: fmt.Sprint("v", i), Description: "two\nlines "}, c.stored)
		f.must(err)
		page := network + "/variables/" + x.ID
		f.owner.editForm(page, page+"/save", "value", c.submitted, "description", "twolines ")
		if got, err := f.Variable(t.Context(), f.owner.who, f.stack.ID, x.ID); err != nil || got.Shown != c.want || got.Description != x.Description {
			t.Errorf("%q: got %q, %q, %v", c.stored, got.Shown, got.Description, err)
		}
	}

	page := f.owner.submitForm(network+"/variables/save", "key", "pw", "category", "env", "value", canary, "sensitive", "on").findSubmatch(`href="([^"]+)"><code>pw`)
	old := f.owner.get(page)
	f.owner.editForm(page, page+"/save", "description", "theirs")
	f.owner.post(page+"/save", old.editedForm(page+"/save")...).expectHas(409, "Description: from").expectAbsent("Sensitive value: from")
}

func TestAuditNamesAffectedStacks(t *testing.T) {
	t.Parallel()
	f, sharing := newFixture(t), network+"/sharing"
	var names []string
	for i := range 10 { // their IDs exceed the length of other details
		names = append(names, f.addStack(fmt.Sprint("app", i)).Name)
	}
	f.owner.editForm(sharing, sharing, "stacks", strings.Join(names, ", "))
	f.owner.editForm(sharing, sharing, "stacks", strings.Join(names[1:], ", "))
	set := f.owner.submitForm(acme+"/variable-sets", "name", "aws").findSubmatch(`action="([^"]+/variable-sets/\w+)/settings"`)
	f.owner.editForm(set, set+"/settings", "stacks", "app0")
	f.owner.get(acme+"/audit?stack=app0").expectHas(200, "created stack app0.", "stopped sharing the state of stack network with app0.",
		"changed variable set aws and applied it to app0.")
	for _, name := range names {
		f.owner.get(acme+"/audit?stack="+name).expectHas(200, "shared the state of stack network with")
	}
	f.owner.get(acme + "/audit").expectAbsent("saved the state sharing")
}
