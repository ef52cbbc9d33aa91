//go:build integration

package web

import (
	"testing"
)

func TestMembersTeamsAndRoles(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	id := f.owner.submitForm(acme+"/teams", "name", "platform").expectHas(200, "No members yet").findSubmatch(`/teams/(\w+)/delete`)
	team := acme + "/teams/" + id
	who, err := f.Authenticate(t.Context(), f.owner.post(acme+"/members/create", "name", "reviewer", "days", "7", "teams", id).findSubmatch(`<pre>(.+)</pre>`))
	f.must(err)
	user, member := f.signIn(who), f.owner.get(team).findSubmatch(`name="member" value="(\w+)"`)
	grant := []string{"holder", id, "role", "reader", "project", f.org.Project}
	for _, step := range []struct {
		path   string
		fields []string
		status int // of the stack's page for the user afterwards
	}{
		{acme + "/roles/grant", grant, 200},
		{team + "/remove", []string{"member", member}, 404},
		{team + "/add", []string{"member", member}, 200},
		{acme + "/roles/revoke", grant, 404},
		{acme + "/roles/grant", grant, 200},
		{acme + "/members/" + member + "/remove", nil, 303}, // the user is signed out
	} {
		f.owner.submitForm(step.path, step.fields...).expectHas(200)
		user.get(network).expectHas(step.status)
	}
	f.owner.submitForm(acme+"/members/invite", "email", "new@example.com", "teams", id).expectHas(200, "new@example.com", "Invited", team)
	f.owner.submitForm(team+"/group", "group", "sre").expectHas(200, `value="sre"`)
	f.owner.editForm(network+"/settings", network+"/settings", "required", "1", "teams", id)
	f.owner.get(team).expectHas(200, "It approves the runs of network.")
	f.owner.submitForm(team + "/delete").expectHas(200).expectAbsent(id)
	f.owner.get(network+"/settings").expectHas(200, "A deleted team")
	f.owner.get(pathOfRun(f.planForReview())).expectHas(200, "approver teams were deleted")
	f.owner.get(acme+"/audit?q=platform").expectHas(200, "granted platform the reader role", "added reviewer to team platform")
	f.owner.get(acme+"/audit").expectHas(200, "team:delete")
	f.owner.get(acme+"/audit?q=DELETE+platform").expectHas(200, "team:delete").expectAbsent("team:create")
	f.owner.get(acme + "/audit?after=2").expectHas(200).expectAbsent("team:delete")
}

func TestRemoveAndDisable(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	token := f.owner.post(acme+"/members/create", "name", "leaver").findSubmatch(`<pre>(.+)</pre>`)
	who, err := f.Authenticate(t.Context(), token)
	f.must(err)
	leaver := f.signIn(who)
	member := f.owner.get(acme + "/members").findSubmatch(`/members/(\w+)/disable" data-confirm="Remove leaver`)
	f.owner.submitForm(acme + "/members/" + member + "/disable").expectHas(200).expectAbsent(member)
	leaver.get(network).expectHas(303)
	if _, err := f.Authenticate(t.Context(), token); err == nil {
		t.Error("the leaver's token still works")
	}
}

func TestTokenForms(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	team := f.owner.get(acme + "/tokens").findSubmatch(`value="(team_\w+)"`)
	for owner, detail := range map[string]string{f.owner.who.ID: "Acts as you", team: "of owners", f.org.ID + ":planner": "planner role"} {
		token := f.owner.post(acme+"/tokens", "owner", owner, "description", "deploy", "days", "1").expectHas(200, "deploy", "assize login https://example.com").findSubmatch(`<pre>(.+)</pre>`)
		f.must(f.Authenticate(t.Context(), token))
		f.owner.submitForm(f.owner.get(acme+"/tokens").expectHas(200, "deploy", "by admin", detail).expectAbsent(token).findSubmatch(`action="([^"]+/revoke)"`))
		if _, err := f.Authenticate(t.Context(), token); err == nil {
			t.Errorf("the revoked token of %s still works", owner)
		}
	}
}

func TestFormsAddPermissions(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	grant := []string{"holder", f.owner.who.ID, "role", "reader", "stack", "network", "permissions"}
	f.owner.post(acme+"/roles/grant", append(grant, "team:admin")...).expectHas(422, "not a permission in this scope")
	f.owner.submitForm(acme+"/roles/grant", append(grant, "run:apply")...).expectHas(200, "run:apply</small>")
	f.owner.get(acme+"/audit.csv").expectHas(200, "the reader role with +run:apply in stack network")

	token := []string{"description", "deploy", "days", "1", "permissions", "run:plan", "owner"}
	f.owner.post(acme+"/tokens", append(token, f.owner.who.ID)...).expectHas(422, "an organisation token")
	f.owner.post(acme+"/tokens", append(token, f.org.ID+":reader")...).expectHas(200)
	f.owner.get(acme + "/tokens").findSubmatch(`reader role \S+(run:plan)`)
}
