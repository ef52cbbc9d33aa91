//go:build integration

package web

import (
	"errors"
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const pausePath = acme + "/stacks/pause/applies"

// editStack changes a stack's name, project or tags.
func (f *fixture) editStack(s postgres.Stack, edit func(*control.StackDetails)) {
	f.t.Helper()
	f.must(f.EditStackDetails(f.t.Context(), f.owner.who, s.ID, edit))
}

func (f *fixture) tagStack(s postgres.Stack, tags ...postgres.Tag) {
	f.t.Helper()
	f.editStack(s, func(d *control.StackDetails) { d.Tags = tags })
}

// addProduction returns the ID of a new project with the tag env=prod.
func (f *fixture) addProduction() (id string) {
	f.update(func(u *postgres.Update) error {
		p, err := u.CreateProject(f.t.Context(), f.owner.who, f.org.ID, "production")
		id = p.ID
		if err != nil {
			return err
		}
		return u.PutTags(f.t.Context(), f.owner.who, id, []postgres.Tag{{Key: "env", Value: "prod"}}, true)
	})
	return id
}

// expectPaused requires the stacks whose applies the scheduler holds back, as names in order.
func (f *fixture) expectPaused(want string) {
	f.t.Helper()
	got := f.queryText(`SELECT coalesce(string_agg(name, ' ' ORDER BY name), '') FROM stacks WHERE launch_blocked(organisation, id, 'apply')`)
	if got != want {
		f.t.Errorf("the paused stacks are %q, want %q", got, want)
	}
}

func (f *fixture) endPause() {
	f.t.Helper()
	f.owner.submitForm(acme+"/resume", "pause", f.owner.get(acme).findSubmatch(`name="pause" value="(\w+)"`))
	f.expectPaused("")
}

func TestSelectionInListsAndSearches(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	production, billing := f.addProduction(), f.addStack("billing")
	f.editStack(billing, func(d *control.StackDetails) {
		d.Project, d.Tags = production, []postgres.Tag{{Key: "team", Value: "pay"}}
	})
	f.storeResources(billing, 1, vpcResource("billed"))
	f.storeResources(f.stack, 1, vpcResource("other"))
	f.drainIndex()

	selections := []string{"project=production", "tag=ENV=prod&tag=team", "pattern=Bill*", "project=production&tag=team=pay&pattern={billing,network}"}
	for _, selection := range selections {
		f.owner.expectExport(acme+"/stacks.csv?"+selection, "name", "billing")
		f.owner.get(explorerPath+"?"+selection).expectHas(200, "aws_vpc.billed").expectAbsent("aws_vpc.other")
		f.owner.get(explorerPath+"/versions/stacks?"+selection).expectHas(200, ">billing<").expectAbsent(">network<")
		f.owner.get(explorerPath+"/duplicates?"+selection).expectHas(200, sharedVPC)
	}
	f.owner.get(explorerPath+"/versions?pattern=Bill*").expectHas(200, "1 stack<", "pattern=Bill%2A")
	f.owner.get(explorerPath + "/duplicates?tag=absent").expectHas(200).expectAbsent(sharedVPC)
	f.owner.get(acme + "/drift?pattern=Bill*").expectHas(200)
	f.owner.get(acme+"/stacks?pattern=[a]").expectHas(422, "a server supports only")

	f.must(f.DeleteStack(t.Context(), f.owner.who, billing.ID, true))
	for _, selection := range selections {
		f.owner.get(explorerPath+"/changes?"+selection).expectHas(200, "aws_vpc.billed").expectAbsent("aws_vpc.other")
	}
}

func TestPauseKeepsItsStacks(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	production := f.addProduction()
	moveTo := func(s postgres.Stack, project string) {
		f.editStack(s, func(d *control.StackDetails) { d.Project = project })
	}
	prod, staging := postgres.Tag{Key: "env", Value: "prod"}, postgres.Tag{Key: "env", Value: "staging"}
	a, b, c := f.addStack("a"), f.addStack("b"), f.addStack("c")
	moveTo(a, production)
	moveTo(c, production)
	f.tagStack(c, staging)

	// Replacing the tags of c uncovers its project's tag for a moment, which must not pause it.
	f.owner.submitForm(pausePath+"?tag=env=prod", "reason", "Freeze").expectHas(200, "paused applies of the stacks with the tag")
	f.tagStack(c, staging, postgres.Tag{Key: "team"})
	f.expectPaused("a")
	f.tagStack(b, prod)
	f.expectPaused("a b")
	f.tagStack(b)
	f.tagStack(a, staging)
	f.expectPaused("a b")
	f.tagStack(f.stack, prod)
	f.execSQL("DELETE FROM tags")
	f.expectPaused("a b network")
	f.endPause()

	f.owner.submitForm(pausePath+"?project=production", "reason", "Freeze")
	moveTo(b, production)
	moveTo(b, f.org.Project)
	f.expectPaused("a b c")
	f.endPause()

	f.owner.submitForm(pausePath+"?pattern=net*", "reason", "Freeze")
	f.editStack(f.stack, func(d *control.StackDetails) { d.Name = "renamed" })
	f.addStack("net2")
	f.expectPaused("net2 renamed")
	f.endPause()
}

func TestPauseFollowsKeysAndStates(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.seedPages()
	old := f.queryText("SELECT name FROM stacks JOIN repository_stacks ON stack = id WHERE key = 'infra/vpc'")
	repository := f.queryText("SELECT repository FROM repository_stacks WHERE key = 'infra/vpc'")
	link := func(name, key, state string) {
		f.execSQL("INSERT INTO repository_stacks (repository, key, stack, state) VALUES ('" + repository + "', '" + key + "', '" + f.addStack(name).ID + "', '{\"ID\": \"" + state + "\"}')")
	}
	f.execSQL(`UPDATE repository_stacks SET state = '{"ID": "bucket/vpc"}' WHERE key = 'infra/vpc'`)
	f.owner.submitForm(pausePath+"?pattern=infra/vpc", "reason", "Freeze")

	link("0-copy", "copy", "bucket/vpc")
	link("1-unrelated", "unrelated", "bucket/unrelated")
	f.execSQL("DELETE FROM repository_stacks WHERE key = 'infra/vpc'")
	f.expectPaused("0-copy " + old)
}

func TestPauseHoldsAppliesAndLocks(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	staging := f.addStack("staging")
	maintainer := f.newMember(f.org, "maintainer", identity.Maintainer)
	maintainer.get(acme + "/stacks?pattern=net*").expectHas(200).expectAbsent("Pause the applies")
	f.owner.get(acme + "/stacks?pattern=net*&q=work").expectHas(200).expectAbsent("Pause the applies")
	f.owner.get(acme+"/stacks?pattern=net*").expectHas(200, "Pause the applies", "/pause/applies?pattern=net")
	f.owner.post(pausePath+"?pattern=nte*", "reason", "Freeze").expectHas(422, "there is no stack")
	f.owner.post(pausePath, "reason", "Freeze").expectHas(422, "no project, tag or pattern")
	f.owner.submitForm(pausePath+"?pattern=net*", "reason", "Freeze")
	maintainer.get(acme).expectHas(200, "Freeze").expectAbsent("End this pause")

	for _, stack := range []postgres.Stack{f.stack, staging} {
		for _, purpose := range []postgres.LockPurpose{postgres.LockToHold, postgres.LockForAnyCommand, postgres.LockToWrite} {
			err := f.Update(t.Context(), func(u *postgres.Update) error {
				if _, err := u.LockStack(t.Context(), maintainer.who, stack.ID, postgres.LockRequest{Purpose: purpose}); err != nil {
					return err
				}
				return u.UnlockStack(t.Context(), maintainer.who, stack.ID, "")
			})
			isRefused := stack.ID == f.stack.ID && purpose != postgres.LockToHold
			if errors.Is(err, postgres.ErrRunsPaused) != isRefused || (err != nil) != isRefused {
				t.Errorf("locking %s for purpose %d: %v", stack.Name, purpose, err)
			}
		}
	}

	held := f.planRun(f.stack, run.Request{AutoApply: new(true)}, replacePlan)
	free := f.planRun(staging, run.Request{AutoApply: new(true)}, replacePlan)
	if held.Wait.Cause != wait.Paused || free.Wait.Cause == wait.Paused {
		t.Errorf("the selected stack waits for %q, and the other for %q", held.Wait, free.Wait)
	}
	f.owner.expectExport(acme+"/runs.csv?pattern=net*", "id", held.ID)
	claimed := []string{f.claimAttempt().Run}
	f.endPause()
	if claimed = append(claimed, f.claimAttempt().Run); !slices.Equal(claimed, []string{free.ID, held.ID}) {
		t.Errorf("the applies started in the order %v, want the paused %s last", claimed, held.ID)
	}
}
