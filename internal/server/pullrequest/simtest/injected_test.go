package simtest

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var inject = flag.Bool("inject", false, "build the simulation with known faults, and require it to find each")

// injectedFaults are edits to files, relative to package rollout. FAULT is true while the fault is on.
var injectedFaults = []struct{ name, file, old, new string }{
	{
		name: "one pull request passes another's check",
		file: "hosted/shared.go",
		old:  "c.State != forge.Success {",
		new:  "FAULT || c.State != forge.Success {",
	},
	{
		name: "no review at the merge",
		file: "hosted/review.go",
		old:  "unmet := shortfalls{}",
		new:  "if FAULT && r.isMerged() { return nil }; unmet := shortfalls{}",
	},
	{name: "a restore repeats applies", file: "flow/recovery.go", old: "resumed == nil ||", new: "FAULT || resumed == nil ||"},
	{
		name: "a restore repeats a linked stack's apply",
		file: "../server/linkfollow/follow.go",
		old:  "AfterRestore: next.Restored",
		new:  "AfterRestore: next.Restored && !FAULT",
	},
	{
		name: "an approval outlives a push",
		file: "approval/cover.go",
		old:  `slices.Contains(p.Heads, e.Head)`,
		new:  `(FAULT || slices.Contains(p.Heads, e.Head))`,
	},
	{
		name: "an approval on GitLab outlives a push",
		file: "../forge/standing.go",
		old:  "v.Created.Before(given)",
		new:  "(FAULT || v.Created.Before(given))",
	},
	{
		name: "a revoked approval on GitLab counts",
		file: "../forge/standing.go",
		old:  "!slices.ContainsFunc(listed, r.isSame)",
		new:  "!FAULT && !slices.ContainsFunc(listed, r.isSame)",
	},
	{
		name: "an early approval covers any stack",
		file: "approval/early.go",
		old:  "for _, key := range e.Announced.Stacks {",
		new:  "for _, key := range map[bool][]string{false: e.Announced.Stacks, true: slices.Collect(maps.Keys(v.Runs))}[FAULT] {",
	},
	{name: "an early approval covers other inputs", file: "approval/early.go", old: "return !isSame(key)", new: "return !FAULT && !isSame(key)"},
	{
		name: "a commit that comes back has first plans again",
		file: "approval/view.go",
		old:  "return l.viewBeforeAnnouncement(head, v)",
		new:  "if FAULT { return View{Head: head, Operations: v.Operations, Unfinished: true} }; return l.viewBeforeAnnouncement(head, v)",
	},
	{name: "a dismissed review counts", file: "approval/ledger.go", old: `r.State == forge.Approved`, new: `(FAULT || r.State == forge.Approved)`},
	{name: "a stranger's review counts", file: "flow/coverage.go", old: `!users.CanPush(e.Reviewer)`, new: `!FAULT && !users.CanPush(e.Reviewer)`},
	{name: "a stack's own number of approvals is ignored", file: "hosted/review.go", old: "len(byMissing) == 0", new: "FAULT || len(byMissing) == 0"},
	{
		name: "anyone counts as a code owner",
		file: "require/unmet.go",
		old:  "strings.EqualFold(owner, login)",
		new:  "FAULT || strings.EqualFold(owner, login)",
	},
	{name: "teams are ignored", file: "require/unmet.go", old: "len(s.Teams) > 0", new: "len(s.Teams) > 0 && !FAULT"},
	{
		name: "the author passes four eyes",
		file: "hosted/review.go",
		old:  "strings.EqualFold(login, r.PullRequest.Author)",
		new:  "strings.EqualFold(login, r.PullRequest.Author) && !FAULT",
	},
	{
		name: "an unfinished check passes",
		file: "require/unmet.go",
		old:  "if e.Status == nil {",
		new:  "if e.Status == nil || FAULT && len(e.Status.Checks) == 0 {",
	},
	{name: "the base branch is ignored", file: "hosted/review.go", old: "pr.Base != base", new: "pr.Base != base && !FAULT"},
	{name: "a branch that is behind is applied", file: "hosted/gate.go", old: "return m.Behind", new: "return m.Behind && !FAULT"},
	{
		name: "a comment applies before the merge",
		file: "flow/gate.go",
		old:  "r.Rules.OnMerge && !pr.Merged",
		new:  "r.Rules.OnMerge && !pr.Merged && !FAULT",
	},
	{name: "a trial takes every command", file: "flow/trial.go", old: "if !st.Repository.PlanOnly ||", new: "if FAULT || !st.Repository.PlanOnly ||"},
	{
		name: "secrets are not withheld",
		file: "flow/secrets.go",
		old:  "return st.Repository.WithholdsSecrets",
		new:  "return !FAULT && st.Repository.WithholdsSecrets",
	},
	{name: "a secret needs no choice", file: "flow/secrets.go", old: "return !st.Repository.SharesSecrets", new: "return !FAULT && !st.Repository.SharesSecrets"},
	{
		name: "a plan beyond its preview is applied",
		file: "flow/comparison.go",
		old:  `if reason != "" {`,
		new:  `if reason != "" && !FAULT {`,
	},
	{name: "approvals survive a different plan", file: "approval/cover.go", old: `e.Shows(p)`, new: `(FAULT || e.Shows(p))`},
	{name: "an unknown value covers other code", file: "../plan/compare/code.go", old: "if !c.hasSameCode(now, name) {", new: "if !FAULT && !c.hasSameCode(now, name) {"},
	{name: "a comment applies later plans", file: "flow/comment.go", old: "keys := st.plannedAfter(written)", new: "if FAULT { return nil }; keys := st.plannedAfter(written)"},
	{
		name: "a comment applies plans that are not shown yet",
		file: "flow/comment.go",
		old:  "if m.HasPlan() && needsCover(m) && !isCovered {",
		new:  "if !FAULT && m.HasPlan() && needsCover(m) && !isCovered {",
	},
	{name: "a destroy may be shown just after the comment", file: "flow/comment.go", old: "grace = 0", new: "if !FAULT { grace = 0 }"},
	{name: "a merged pull request applies a destroy that is not shown yet", file: "flow/pushgate.go", old: "if s.predatesDestroys(", new: "if !FAULT && s.predatesDestroys("},
	{name: "an issue applies plans that are not shown yet", file: "flow/issuecommand.go", old: "case !st.showsPlans(x, c.seen):", new: "case !FAULT && !st.showsPlans(x, c.seen):"},
	{name: "a wait for a pause is not named", file: "hosted/wait.go", old: "notice.Code = RunsPaused", new: "if FAULT { return }; notice.Code = RunsPaused"},
	{name: "a branch's wait is not told", file: "flow/notification.go", old: "st.notifyOfBranchWait(g)", new: "if !FAULT { st.notifyOfBranchWait(g) }"},
	{name: "plans survive another holder", file: "flow/staleness.go", old: "case wasHeld &&", new: "case !FAULT && wasHeld &&"},
	{
		name: "a push releases the locks of applied stacks",
		file: "flow/lock.go",
		old:  "return st.Stacks[key].Applied",
		new:  "return st.Stacks[key].Applied && !FAULT",
	},
	{
		name: "closing keeps the locks",
		file: "flow/pullrequest.go",
		old:  "return st.HeldStacks()",
		new:  "if FAULT { return nil }; return st.HeldStacks()",
	},
	{
		name: "a reverted apply is not planned",
		file: "flow/applied.go",
		old:  "keys := st.appliedStacks()",
		new:  "if FAULT { return nil }; keys := st.appliedStacks()",
	},
	{name: "an undone apply is not named", file: "flow/runs.go", old: "st.noteUndoneApplies()", new: "if !FAULT { st.noteUndoneApplies() }"},
	{
		name: "after gives no order",
		file: "hosted/member.go",
		old:  "return append(slices.Clip(m.After)",
		new:  "if FAULT { return m.After }; return append(slices.Clip(m.After)",
	},
	{name: "a push forgets a skip", file: "flow/lifecycle.go", old: "r.Members.SetSkips(st.Skips)", new: "if !FAULT { r.Members.SetSkips(st.Skips) }"},
	{
		name: "a skipped stack counts as applied",
		file: "hosted/push.go",
		old:  "finished[m.Key] = m.Is(",
		new:  "finished[m.Key] = FAULT && m.IsSkipped() || m.Is(",
	},
	{name: "a bare apply ships a hold", file: "flow/promotion.go", old: "(holds), isForRelease(releases...))", new: "(holds), func(h hold) bool { return FAULT || isForRelease(releases...)(h) })"},
	{name: "a pull request ships a hold", file: "hosted/hold.go", old: "return len(m.Holds) > 0 &&", new: "return !FAULT && len(m.Holds) > 0 &&"},
	{name: "environments give no order", file: "hosted/environments.go", old: "if !m.Promoted {\n\t\treturn keys", new: "if FAULT || !m.Promoted {\n\t\treturn keys"},
	{name: "a dependent does not wait", file: "queue.go", old: "ok && q.entries[j].wave", new: "ok && !FAULT && q.entries[j].wave"},
	{name: "a destroy ignores its dependents", file: "hosted/check.go", old: "if !m.DestroysAll() {", new: "if FAULT || !m.DestroysAll() {"},
	{name: "a merge breaks a skipped reader", file: "hosted/check.go", old: "if blamesUpstream ||", new: "if blamesUpstream && !(FAULT && r.isMerged()) ||"},
	{name: "the check passes before the apply", file: "hosted/verdict.go", old: "&& !mergeApplies", new: "&& !mergeApplies && !FAULT"},
	{name: "any merge counts as applied", file: "flow/pushmerge.go", old: "lastHolder && slices", new: "FAULT || lastHolder && slices"},
	{name: "a branch needs no approvals", file: "hosted/pushgate.go", old: "len(onForge) == 0 ||", new: "FAULT || len(onForge) == 0 ||"},
	{
		name: "a push keeps the plan of a stack that it changes",
		file: "hosted/keep.go",
		old:  "affected.Find(m.Key) != nil",
		new:  "affected.Find(m.Key) != nil && !FAULT",
	},
	{name: "one stack of a move is applied alone", file: "moves.go", old: "case !s.Applies ||", new: "case FAULT || !s.Applies ||"},
	{name: "a source keeps what has moved", file: "hosted/next.go", old: "case m.awaitsRelease():", new: "case m.awaitsRelease() && !FAULT:"},
	{
		name: "one approval too many is demanded",
		file: "require/unmet.go",
		old:  "if s.CodeOwner {",
		new:  "if FAULT && s.Approvals == 1 && len(e.Approvers) == 1 { unmet.Approvals = 1 }; if s.CodeOwner {",
	},
	{
		name: "every change of the base is planned again",
		file: "hosted/basis.go",
		old:  "if r.hasOtherTarget(next)",
		new:  "if FAULT && r.Tip != next.Tip || r.hasOtherTarget(next)",
	},
	{
		name: "a change supplies its own requirements",
		file: "require/choose.go",
		old:  "var c Choice",
		new:  "var c Choice; if FAULT { from = from.afterMerge() }",
	},
	{name: "a deleted stack gets the root's requirements", file: "require/choose.go", old: "declared = last", new: "if !FAULT { declared = last }"},
	{
		name: "an environment branch adds no requirement",
		file: "require/choose.go",
		old:  "from.Environment != nil",
		new:  "from.Environment != nil && !FAULT",
	},
	{
		name: "requirements are lowered unreviewed",
		file: "hosted/next.go",
		old:  "&& !r.isMerged() && len(",
		new:  "&& !(FAULT && len(r.Lowered) > 0) && !r.isMerged() && len(",
	},
	{name: "locks go by key", file: "hosted/identity.go", old: `s.Type == "local"`, new: "FAULT"},
	{
		name: "an approval follows a rebase",
		file: "approval/ledger.go",
		old:  `case known >= 0:`,
		new:  `case known >= 0 && FAULT: l.Entries[known].Commit, l.Entries[known].Head = r.Commit, r.Commit; case known >= 0:`,
	},
	{name: "an applied change is not spent", file: "approval/cover.go", old: `if p.Run == "" {`, new: `if FAULT || p.Run == "" {`},
	{name: "every new plan needs a new approval", file: "approval/cover.go", old: "p.Within[shown]", new: "p.Within[shown] && !FAULT"},
	{name: "a push wakes no pull request", file: "flow/poll.go", old: "!unaffected[pr.Number]", new: "!unaffected[pr.Number] && !FAULT"},
	{name: "an apply does not wait for a replan", file: "flow/waitingapply.go", old: "!r.Automatic", new: "FAULT || !r.Automatic"},
	{name: "a draft is applied", file: "hosted/review.go", old: "case pr.Draft:", new: "case pr.Draft && !FAULT:"},
	{
		name: "a request for changes blocks nothing",
		file: "hosted/review.go",
		old:  "case len(r.ChangesRequestedBy) == 0,",
		new:  "case FAULT, len(r.ChangesRequestedBy) == 0,",
	},
	{name: "a branch applies an objected merge", file: "hosted/pushgate.go", old: "len(objectors) > 0", new: "len(objectors) > 0 && !FAULT"},
	{name: "a deleted stack holds no merge", file: "hosted/removed.go", old: "|| r.isMerged() {", new: "|| FAULT || r.isMerged() {"},
	{name: "an early approval covers a destroy", file: "flow/earlyapproval.go", old: "m.PlansDestroy()", new: "m.PlansDestroy() && !FAULT"},
	{name: "the forge's approval covers an unseen destroy", file: "flow/review.go", old: "status.MayNeedApprovals", new: "status.MayNeedApprovals && !FAULT"},
	{name: "a named stack's readers are ignored", file: "hosted/check.go", old: "!isOnlyNamed ||", new: "FAULT || !isOnlyNamed ||"},
	{name: "branch protection is off by default", file: "../settings/requirements.go", old: "|| q.Mergeable.At == Position{}", new: "|| !FAULT && q.Mergeable.At == Position{}"},
	{name: "a failure stops every stack", file: "hosted/failure.go", old: "if len(failed) == 0 ||", new: "if FAULT || len(failed) == 0 ||"},
	{name: "a closing comment is repeated", file: "flow/notification.go", old: "return c.Own && findEvent", new: "return !FAULT && c.Own && findEvent"},
	{name: "a push drops a closing comment", file: "flow/lifecycle.go", old: "st.closeApply()", new: "if !FAULT { st.closeApply() }"},
	{name: "a wait for a lock is not named", file: "hosted/wait.go", old: "m.Wait = notice", new: "if !FAULT { m.Wait = notice }"},
	{name: "a rule ignores who has pushed", file: "approvalrule/decide.go", old: "stranger >= 0:", new: "stranger >= 0 && !FAULT:"},
	{name: "a rule ignores hidden code", file: "approvalrule/decide.go", old: `s.Outline.HiddenEdit != ""`, new: `s.Outline.HiddenEdit != "" && !FAULT`},
	{name: "a rule starts no apply", file: "flow/ruleapply.go", old: "if len(refusals) > 0 ||", new: "if FAULT || len(refusals) > 0 ||"},
	{name: "a rule ignores the forge", file: "flow/ruleapply.go", old: `r.ApprovalRule.Hold != ""`, new: `r.ApprovalRule.Hold != "" && !FAULT`},
}

// writeOverlay returns the file for go test -overlay. One build has all faults, and a variable selects one.
func writeOverlay(t *testing.T) string {
	sources := map[string]string{}
	for _, f := range injectedFaults {
		name, err := filepath.Abs("../../../rollout/" + f.file)
		must(err)
		text, err := os.ReadFile(name)
		must(err)
		if n := strings.Count(string(text), f.old); n != 1 {
			t.Errorf("%s: %s has %q %d times, want once", f.name, f.file, f.old, n)
		}

		sources[name] = strings.Replace(cmp.Or(sources[name], string(text)), f.old, strings.ReplaceAll(f.new, "FAULT", fmt.Sprintf("(injected == %q)", f.name)), 1)
		dir := filepath.Dir(name)
		sources[filepath.Join(dir, "injected.go")] = "package " + filepath.Base(dir) + `; import "os"; var injected = os.Getenv("INJECTED")`
	}

	dir, replace := t.TempDir(), map[string]string{}
	for name, text := range sources {
		replace[name] = filepath.Join(dir, strconv.Itoa(len(replace)))
		must(os.WriteFile(replace[name], []byte(text), 0o600))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	must(err)
	must(os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600))
	return filepath.Join(dir, "overlay.json")
}

// TestInjectedFaults checks that the edits still fit the code and, with -inject, that random histories find them.
func TestInjectedFaults(t *testing.T) {
	overlay, binary := writeOverlay(t), filepath.Join(t.TempDir(), "simtest")
	if !*inject || t.Failed() {
		return
	}
	if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", binary).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	finding := regexp.MustCompile(`seed (\d+) violates "[^"]+"`)
	for _, f := range injectedFaults {
		t.Run(f.name, func(t *testing.T) {
			simulation := exec.CommandContext(t.Context(), binary, "-test.run=TestSimulation", "-shrink=false", "-histories", strconv.Itoa(*histories))
			simulation.Env = append(os.Environ(), "INJECTED="+f.name)
			out, _ := simulation.Output() // a finding fails that run
			found := finding.FindStringSubmatch(string(out))
			if found == nil {
				t.Errorf("%s: not found in %d histories", f.name, *histories)
				return
			}

			t.Logf("%s: %s", f.name, found[0])
			if seed, _ := strconv.Atoi(found[1]); runSeed(seed, newMemory, &observer{}).failed() {
				t.Errorf("%s: seed %d fails without the fault too", f.name, seed)
			}
		})
	}
}
