//go:build integration

package pullrequest_test

import (
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// markRestored makes the database a restored backup. Whatever then happens on the forge is
// what a lost server would have seen.
func (w *world) markRestored() {
	w.waitUntil("no work", func() (any, bool) {
		return nil, w.queryCount(`SELECT count(*) FROM rollout_subjects WHERE lease IS NOT NULL OR due_at <= now()`) == 0
	})
	w.must(postgres.PauseRestored(w.t.Context(), w.server.Database, "snapshot"))
}

func (w *world) resumeRestored() {
	time.Sleep(time.Second) // the forge's times have whole seconds
	w.runCommand("run resume --all", 0, "restored from a backup", "Resumed")
}

func (w *world) awaitApplies(n int) {
	w.t.Helper()
	w.waitUntil("the applies", func() (any, bool) {
		got := w.queryCount(`SELECT count(*) FROM runs WHERE stage = 'applied'`)
		return got, got == n
	})
}

// awaitLatestRun returns the newest run of a stack once it has a status.
func (w *world) awaitLatestRun(stack, status string) (found v1.Run) {
	w.t.Helper()
	w.waitUntil("a run of "+stack+" in "+status, func() (any, bool) {
		for _, found = range mustCall[v1.Page[v1.Run]](w, v1.ListOrganisationRuns{Organisation: "default"}).Items {
			if found.StackName == stack {
				return found, found.Status == status
			}
		}
		return nil, false
	})
	return found
}

func TestRestoreRepeatsNoCommand(t *testing.T) {
	w := newWorld(t, nil)
	commented, applying := w.openPull("commented", setDNS("d2")), w.openPull("applying", setNet("n2"))
	commented.awaitComment("Ready")
	applying.awaitComment("Ready")
	step := w.pauseAt("grant net")
	applying.postComment("ann", "assize apply")
	step()

	w.markRestored()
	step()
	commented.postComment("ann", "assize apply")
	unseen := w.openPull("unseen", files{"new/main.tf": stackFile("x1", "")})
	w.runCommand("run resume --dry-run", 0, "refs/pull/3/head", "apply_queued")
	w.runCommand("rollout rerun acme/infra#1", 3, "restored from a backup", "assize run resume")
	w.runCommand("run pause --new-runs", 0)
	w.runCommand("run resume --dry-run", 0, "are paused")
	if comments := w.Comments(unseen.number); len(comments) > 0 {
		t.Fatalf("the paused server wrote %v", comments)
	}

	w.resumeRestored()
	commented.expectReply("Commands ignored", "restored")
	applying.awaitNotification("Apply stopped", "restored")
	unseen.awaitComment("Ready")
	applying.awaitComment("Ready")
	w.expectApplied()

	w.markRestored() // a replica restarts with the same --restore-id
	applying.postComment("ann", "assize apply")
	applying.awaitChecks(forge.Success, forge.Success)
	w.expectApplied("net=n2", "app=a1n2")
	w.waitUntil("the audit entry", func() (any, bool) {
		return nil, w.queryCount(`SELECT count(*) FROM audit_entries WHERE action = 'site:resume_restored'`) == 1
	})
}

func TestRestoreRepeatsNoAutoApply(t *testing.T) {
	w := newWorld(t, withoutPolicies())
	tip := w.Commit("main", files{"README.md": "hello"})
	tags := `"vcs-repo":{"identifier":"acme/infra","tags-regex":"^v"},"file-triggers-enabled":false`
	for name, source := range map[string]string{"dns": infraRepo, "app": infraRepo, "net": tags} {
		w.createWorkspace(name, `"auto-apply":true,"working-directory":"`+name+`",`+source)
		w.awaitLink(name, tip, "")
	}
	w.runCommand("run pause --applies", 0)
	w.Commit("main", files{"app/main.tf": stackFile("a2", "")})
	w.awaitLatestRun("app", "apply_queued")

	w.markRestored()
	w.Commit("main", setDNS("d2"))
	w.Tag("v1", w.Commit("main", setNet("n2")))
	w.runCommand("run show "+w.awaitLatestRun("app", "apply_queued").ID, 0, "restored from a backup", "assize run resume")
	w.runCommand("run resume --dry-run", 0, "refs/heads/main", "app, dns", "refs/tags/v1", "default/app")

	w.resumeRestored()
	for i, name := range []string{"app", "dns", "net"} {
		x := w.awaitLatestRun(name, "needs_approval")
		if len(x.Blockers) != 1 || !strings.Contains(x.Blockers[0].Message, "restored from a backup") {
			t.Errorf("%s has the blockers %v", name, x.Blockers)
		}
		w.runCommand("run approve "+x.ID, 0)
		w.awaitApplies(i + 1)
	}

	w.Commit("main", setDNS("d3"))
	w.awaitApplies(4)

	// The next backup has a run trigger that has not started yet.
	w.runCommand("stack set dns --auto-apply-triggered", 0)
	w.setCloud("dns", "drifted")
	w.queryCount(`INSERT INTO river_job (kind, args, max_attempts, scheduled_at)
		SELECT 'run_trigger', jsonb_build_object('Stack', id, 'Source', 'run_lost'), 5, now() + '1 hour' FROM stacks WHERE name = 'dns' RETURNING 1`)
	w.must(postgres.PauseRestored(t.Context(), w.server.Database, "next snapshot"))
	w.runCommand("run resume", 0)
	w.queryCount(`UPDATE river_job SET scheduled_at = now() WHERE kind = 'run_trigger' RETURNING 1`)
	if x := w.awaitLatestRun("dns", "needs_approval"); !strings.Contains(x.Blockers[0].Message, "restored from a backup") {
		t.Errorf("the triggered run has the blockers %v", x.Blockers)
	}
}
