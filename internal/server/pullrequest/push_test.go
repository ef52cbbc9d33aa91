//go:build integration

package pullrequest_test

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

// awaitPushRollout waits for the default branch's status on a commit, and returns the rollout behind it.
func (w *world) awaitPushRollout(commit string, state forge.CheckState, verdict string) v1.Rollout {
	w.t.Helper()
	var r v1.Rollout
	w.waitUntil(fmt.Sprintf("the status %s %q", state, verdict), func() (any, bool) {
		got, all := w.Check(commit, "assize/apply: main"), w.pushRollouts()
		if got.State != string(state) || !strings.Contains(got.Title, verdict) || len(all) == 0 {
			return []any{got, all}, false
		}
		r = mustCall[v1.Rollout](w, v1.ShowRollout{Rollout: all[0].ID})
		return r, strings.Contains(r.Verdict, verdict)
	})
	return r
}

func (w *world) pushRollouts() []v1.Rollout {
	return mustCall[v1.Page[v1.Rollout]](w, v1.ListRollouts{Repository: w.repository, Kind: v1.RolloutPush}).Items
}

// mergeAndGetCommit returns the merge commit.
func (p *pull) mergeAndGetCommit() string {
	p.must(p.Merge(p.number, "ann"))
	return p.Tip()
}

// staysQuiet checks that the default branch's subject handles a commit without a rollout or status.
func (w *world) staysQuiet(commit string) {
	w.t.Helper()
	w.waitUntil("the push to be handled", func() (any, bool) {
		return nil, w.queryCount(`SELECT count(*) FROM rollout_subjects WHERE name = 'push' AND lease IS NULL AND due_at IS NULL
			AND record #>> '{push,tip}' = '`+commit+`' AND record #> '{push,due}' IS NULL`) == 1
	})
	if all, status := w.pushRollouts(), w.Check(commit, "assize/apply: main"); len(all) > 0 || status.State != "" {
		w.t.Fatalf("got the rollouts %+v and the status %+v", all, status)
	}
}

// newUser returns the token of a new user with a role.
func (w *world) newUser(name, role string) string {
	m := mustCall[v1.Member](w, v1.CreateMember{Organisation: w.server.Organisation, Name: name})
	mustCall[v1.Grant](w, v1.GiveGrant{Organisation: w.server.Organisation, Role: role, Holder: m.User})
	return m.Token
}

// rolloutCommand runs assize rollout, and checks its exit code and output.
func (w *world) rolloutCommand(token, args string, code int, want ...string) {
	w.t.Helper()
	cmd := exec.Command(os.Args[0], strings.Fields("rollout "+args)...)
	cmd.Env = []string{"ASSIZE_SERVER_URL=" + w.server.URL, "ASSIZE_API_KEY=" + token, "ASSIZE_CA=" + w.server.CA}
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !containsAll(string(out), want) {
		w.t.Fatalf("%s: exit %d, want %d and %q:\n%s", args, cmd.ProcessState.ExitCode(), code, want, out)
	}
}

func keysOf(r v1.Rollout) (keys []string) {
	for _, s := range r.Stacks {
		keys = append(keys, s.Key)
	}
	slices.Sort(keys)
	return keys
}

func TestDirectPush(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	carl, dora := w.newUser("carl", "applier"), w.newUser("dora", "applier")
	r := w.awaitPushRollout(w.Commit("main", setNet("n2")), forge.Pending, "Unapplied changes in 2 stacks")
	w.rolloutCommand(w.newUser("pia", "planner"), "apply "+r.ID, 3, "permission denied")
	w.rolloutCommand(carl, "apply "+r.ID+" typo", 1, "has no stack")
	w.rolloutCommand(carl, "approve "+r.ID, 0, "1 approval")
	w.rolloutCommand(carl, "apply "+r.ID, 3, "have 0", "assize rollout approve")

	// Only a push to its stacks replaces the plans and their approvals.
	if kept := w.awaitPushRollout(w.Commit("main", files{"README.md": "text"}), forge.Pending, "Unapplied"); kept.ID != r.ID || len(kept.Approvers) != 1 {
		t.Fatalf("got %+v", kept)
	}
	tip := w.Commit("main", setNet("n3"))
	old, r := r, w.awaitPushRollout(tip, forge.Pending, "Unapplied")
	w.rolloutCommand(dora, "apply "+old.ID, 3, "no longer the latest")
	w.rolloutCommand(dora, "apply "+r.ID, 3, "have 0")
	w.rolloutCommand(carl, "approve "+r.ID, 0)
	w.rolloutCommand(dora, "apply "+r.ID+" app", 3, "dependencies must be applied first")
	w.expectApplied()

	p := w.openPull("change", setNet("n4"))
	p.awaitComment("Changes in")
	w.rolloutCommand(dora, "apply "+p.latestRollout().ID, 1, "its kind is pull_request")
	applying := w.pauseAt("apply net")
	w.must(w.sendRequest(v1.ApplyRollout{Rollout: r.ID, Stacks: []string{"net"}}))
	applying()
	p.awaitComment("locked by the default branch")
	applying()
	w.awaitPushRollout(tip, forge.Pending, "Unapplied changes in 1 stack")
	w.rolloutCommand(dora, "apply "+r.ID, 0, "Applied 2 stacks")
	w.awaitPushRollout(tip, forge.Success, "Applied")
	w.expectApplied("net=n3", "app=a1n3")
	w.Close(p.number)
	w.awaitIdle()
	if n := w.queryCount(`SELECT count(*) FROM audit_entries WHERE action = 'rollout:approve' AND outcome = 'done'`); n != 2 {
		t.Errorf("%d approvals are audited, want 2", n)
	}
}

func TestAppliedMergesStayQuiet(t *testing.T) {
	for mode, settings := range map[string]string{"before": policies, "on merge": policies + "apply: {mode: on_merge}\n"} {
		t.Run(mode, func(t *testing.T) {
			w := newWorld(t, files{"assize.yaml": settings})
			w.setCloud("dns", "never applied") // history is not planned
			p := w.openPull("change", setNet("n2"))
			p.awaitComment("Ready")
			if mode == "before" {
				p.postComment("ann", "assize apply")
				p.awaitComment("Applied")
			}
			w.Commit("main", files{"README.md": "text"})
			w.staysQuiet(p.mergeAndGetCommit())
			w.expectApplied("net=n2", "app=a1n2")
			if _, replies := p.readComments(); len(replies) > 0 {
				t.Errorf("got %q", replies)
			}
		})
	}
}

func TestMergeAfterPartialApply(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  four_eyes: true\n"})
	p := w.openPull("change", files{"net/main.tf": stackFile("n2", ""), "dns/main.tf": stackFile("d2", "")})
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	p.postComment("bob", "assize apply dns")
	p.awaitComment("Ready to apply 2 stacks")
	tip := p.mergeAndGetCommit()
	if r := w.awaitPushRollout(tip, forge.Pending, "Unapplied"); !slices.Equal(keysOf(r), []string{"app", "net"}) {
		t.Fatalf("planned %q", keysOf(r))
	}
	p.expectReply("Merged without applying", "`net`, `app`", `"n1" → "n2"`)
	p.postComment("ann", "assize apply", "four_eyes")

	// The approval also covers a later plan with the same edit.
	old := w.pushRollouts()[0].ID
	p.postComment("ann", "assize plan")
	w.waitUntil("new plans", func() (any, bool) { r := w.pushRollouts()[0]; return r, r.ID != old && r.Status == v1.RolloutPlanned })
	p.postComment("bob", "assize apply")
	w.awaitPushRollout(tip, forge.Success, "Applied 2 stacks")
	p.awaitNotification("Apply succeeded", "`net` [applied]", "Nothing is left to do")
	w.expectApplied("dns=d2", "net=n2", "app=a1n2")
	w.awaitIdle()
}

func TestMergeDoesNotApproveLaterPushes(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval, "dns/.assize.yaml": "apply: {allowed_teams: [ops]}\n"})
	w.gh.SetTeam("acme/ops", "bob")
	p := w.openPull("change", setDNS("d2"))
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	r := w.awaitPushRollout(p.mergeAndGetCommit(), forge.Pending, "Unapplied")
	p.expectReply("Merged without applying")
	p.postComment("ann", "assize apply", "not in apply.allowed_teams")
	w.rolloutCommand(w.server.Token, "apply "+r.ID, 3, "apply.allowed_teams")
	w.awaitPushRollout(w.Commit("main", files{"dns/extra.tf": "# a provisioner, which no plan shows\n"}), forge.Pending, "Unapplied")
	p.postComment("bob", "assize apply", "have 0")
	w.expectApplied()

	// Another pull request catches up.
	q := w.openPull("catch-up", files{"README.md": "text"})
	q.awaitChecks(forge.Success, forge.Success)
	q.postComment("ann", "assize plan dns")
	q.awaitComment("Changes in")
	w.Review(q.number, "bob", "APPROVED")
	q.postComment("bob", "assize apply")
	q.awaitComment("Applied")
	w.awaitPushRollout(q.mergeAndGetCommit(), forge.Success, "Nothing to apply")
	w.expectApplied("dns=d2")
}

func TestFaultyPushes(t *testing.T) {
	w := newWorld(t, nil)
	first := w.Tip()
	r := w.awaitPushRollout(w.Commit("main", setDNS("bad")), forge.Failure, "Policy denies")
	w.rolloutCommand(w.server.Token, "apply "+r.ID, 3, "policy denies")
	w.awaitPushRollout(w.Commit("main", files{"assize.yaml": "stacks: [", "dns/main.tf": stackFile("broken", ""), "new/main.tf": stackFile("x", "")}), forge.Failure, "Not planned")
	tip := w.Commit("main", files{"assize.yaml": policies})
	if r = w.awaitPushRollout(tip, forge.Pending, "Unapplied"); !slices.Equal(keysOf(r), []string{"dns", "new"}) {
		t.Fatalf("planned %q", keysOf(r))
	}
	w.rolloutCommand(w.server.Token, "apply "+r.ID+" dns", 1, "1 stack failed")
	w.awaitPushRollout(tip, forge.Failure, "1 stack failed")
	r = w.awaitPushRollout(w.Reset("main", first), forge.Success, "Nothing to apply")
	if len(r.Removed) != 1 || r.Removed[0].Key != "new" {
		t.Errorf("removed: %+v", r.Removed)
	}
	w.expectApplied()
	w.awaitIdle()
}

func TestFailedDriftCheckOpensAnIssue(t *testing.T) {
	const settings = "drift: {open_issue: true}\n"
	w := newWorld(t, files{"assize.yaml": settings})
	expect := func(want ...string) {
		t.Helper()
		w.must(w.sendRequest(v1.StartDrift{Repository: w.repository}))
		w.waitUntil(fmt.Sprint("the issues ", want), func() (any, bool) {
			var open []string
			for _, issue := range w.driftIssues() {
				if !issue.Closed {
					open = append(open, issue.Title)
				}
			}
			return open, slices.Equal(open, want)
		})
	}
	w.Commit("main", files{"dns/main.tf": stackFile("d1", "") + "# needs net=absent\n"})
	expect("Drift check failed for `dns`")
	w.Commit("main", files{"assize.yaml": "drift: ["})
	expect("Drift check failed for `dns`", "Drift check failed")
	w.Commit("main", files{"assize.yaml": settings, "dns/main.tf": stackFile("d1", "")})
	expect()
}
