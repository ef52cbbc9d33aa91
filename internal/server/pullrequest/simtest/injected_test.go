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
	{"one pull request passes another's check", "remote/shared.go", "c.State != forge.Success {", "FAULT || c.State != forge.Success {"},
	{"no review at the merge", "remote/review.go", "case pr.Merged && r.Rules.OnMerge:", "case FAULT && pr.Merged: return nil; case pr.Merged && r.Rules.OnMerge:"},
	{"a restore repeats applies", "flow/recovery.go", "resumed == nil ||", "FAULT || resumed == nil ||"},
	{"a restore repeats a linked stack's apply", "../server/linkfollow/follow.go", "AfterRestore: next.Restored", "AfterRestore: next.Restored && !FAULT"},
	{"an approval outlives a push", "approval/cover.go", `slices.Contains(p.Heads, e.Head)`, `(FAULT || slices.Contains(p.Heads, e.Head))`},
	{"an approval on GitLab outlives a push", "../forge/standing.go", "v.Created.Before(given)", "(FAULT || v.Created.Before(given))"},
	{"a revoked approval on GitLab counts", "../forge/standing.go", "!slices.ContainsFunc(listed, r.isSame)", "!FAULT && !slices.ContainsFunc(listed, r.isSame)"},
	{"a dismissed review counts", "approval/ledger.go", `r.State == forge.Approved`, `(FAULT || r.State == forge.Approved)`},
	{"a stranger's review counts", "flow/coverage.go", `!users.CanPush(e.Reviewer)`, `!FAULT && !users.CanPush(e.Reviewer)`},
	{"a stack's own number of approvals is ignored", "remote/review.go", "len(byMissing) == 0", "FAULT || len(byMissing) == 0"},
	{"anyone counts as a code owner", "require/unmet.go", "strings.EqualFold(owner, login)", "FAULT || strings.EqualFold(owner, login)"},
	{"teams are ignored", "require/unmet.go", "len(s.Teams) > 0", "len(s.Teams) > 0 && !FAULT"},
	{"the author passes four eyes", "remote/review.go", "strings.EqualFold(login, r.PullRequest.Author)", "strings.EqualFold(login, r.PullRequest.Author) && !FAULT"},
	{"an unfinished check passes", "require/unmet.go", "if e.Status == nil {", "if e.Status == nil || FAULT && len(e.Status.Checks) == 0 {"},
	{"the base branch is ignored", "remote/review.go", "pr.Base != base", "pr.Base != base && !FAULT"},
	{"a branch that is behind is applied", "remote/gate.go", "return m.Behind", "return m.Behind && !FAULT"},
	{"a comment applies before the merge", "flow/gate.go", "r.Rules.OnMerge && !pr.Merged", "r.Rules.OnMerge && !pr.Merged && !FAULT"},
	{"a trial takes every command", "flow/trial.go", "if !st.Repository.PlanOnly ||", "if FAULT || !st.Repository.PlanOnly ||"},
	{"secrets are not withheld", "flow/secrets.go", "return st.Repository.WithholdsSecrets", "return !FAULT && st.Repository.WithholdsSecrets"},
	{"a plan beyond its preview is applied", "flow/comparison.go", "reason, changes; reason != \"\"", "reason, changes; reason != \"\" && !FAULT"},
	{"approvals survive a different plan", "approval/cover.go", `e.Shows(p)`, `(FAULT || e.Shows(p))`},
	{"a comment applies later plans", "flow/comment.go", "if m.HasPlan() &&", "if !FAULT && m.HasPlan() &&"},
	{"plans survive another holder", "flow/staleness.go", "case wasHeld &&", "case !FAULT && wasHeld &&"},
	{"a push releases the locks of applied stacks", "flow/lock.go", "return st.Stacks[key].Applied", "return st.Stacks[key].Applied && !FAULT"},
	{"closing keeps the locks", "flow/pullrequest.go", "return st.HeldStacks()", "if FAULT { return nil }; return st.HeldStacks()"},
	{"a reverted apply is not planned", "flow/applied.go", "keys := st.appliedStacks()", "if FAULT { return nil }; keys := st.appliedStacks()"},
	{"an undone apply is not named", "flow/runs.go", "st.noteUndoneApplies()", "if !FAULT { st.noteUndoneApplies() }"},
	{"after gives no order", "remote/rollout.go", "return append(slices.Clip(m.After)", "if FAULT { return m.After }; return append(slices.Clip(m.After)"},
	{"a push forgets a skip", "flow/lifecycle.go", "r.SetSkips(st.Skips)", "if !FAULT { r.SetSkips(st.Skips) }"},
	{"a skipped stack counts as applied", "remote/push.go", "finished[m.Key] = m.Is(", "finished[m.Key] = FAULT && m.IsSkipped() || m.Is("},
	{"a dependent does not wait", "queue.go", "ok && q.entries[j].wave", "ok && !FAULT && q.entries[j].wave"},
	{"a destroy ignores its dependents", "remote/check.go", "if !m.DestroysAll() {", "if FAULT || !m.DestroysAll() {"},
	{"the check passes before the apply", "remote/verdict.go", "&& !mergeApplies", "&& !mergeApplies && !FAULT"},
	{"any merge counts as applied", "flow/pushmerge.go", "lastHolder && slices", "FAULT || lastHolder && slices"},
	{"a branch needs no approvals", "remote/pushgate.go", "len(onForge) == 0 ||", "FAULT || len(onForge) == 0 ||"},
	{"a push keeps the plan of a stack that it changes", "flow/keep.go", "push.Member(m.Key) != nil", "push.Member(m.Key) != nil && !FAULT"},
	{"one stack of a move is applied alone", "moves.go", "case !s.Applies ||", "case FAULT || !s.Applies ||"},
	{"a source keeps what has moved", "remote/next.go", "case m.awaitsRelease():", "case m.awaitsRelease() && !FAULT:"},
	{"one approval too many is demanded", "require/unmet.go", "if s.CodeOwner {", "if FAULT && s.Approvals == 1 && len(e.Approvers) == 1 { unmet.Approvals = 1 }; if s.CodeOwner {"},
	{"every change of the base is planned again", "remote/basis.go", "if !reflect.DeepEqual", "if FAULT && r.Tip != next.Tip || !reflect.DeepEqual"},
	{"a change supplies its own requirements", "require/choose.go", "var c Choice", "var c Choice; if FAULT { from = from.afterMerge() }"},
	{"a deleted stack gets the root's requirements", "require/choose.go", "if found {", "if found && !FAULT {"},
	{"an environment branch adds no requirement", "require/choose.go", "from.Environment != nil", "from.Environment != nil && !FAULT"},
	{"requirements are lowered unreviewed", "remote/next.go", "return !r.isMerged() &&", "return !(FAULT && len(r.Lowered) > 0) && !r.isMerged() &&"},
	{"locks go by key", "remote/identity.go", `s.Type == "local"`, "FAULT"},
	{"an approval follows a rebase", "approval/ledger.go", `case known >= 0:`, `case known >= 0 && FAULT: l.Entries[known].Commit, l.Entries[known].Head = r.Commit, r.Commit; case known >= 0:`},
	{"an applied change is not spent", "approval/cover.go", `if p.Run == "" {`, `if FAULT || p.Run == "" {`},
	{"every new plan needs a new approval", "approval/cover.go", "p.Within[shown]", "p.Within[shown] && !FAULT"},
	{"a push wakes no pull request", "flow/poll.go", "!unaffected[pr.Number]", "!unaffected[pr.Number] && !FAULT"},
	{"an apply does not wait for a replan", "flow/waitingapply.go", "!st.Rollout.Automatic", "FAULT || !st.Rollout.Automatic"},
	{"a draft is applied", "remote/review.go", "case pr.Draft:", "case pr.Draft && !FAULT:"},
	{"an objection is merged over", "flow/automerge.go", "len(r.ChangesRequestedBy) > 0", "len(r.ChangesRequestedBy) > 0 && !FAULT"},
	{"an automatic merge abandons a stack", "flow/automerge.go", `s.RenamedTo == ""`, `s.RenamedTo == "" && !FAULT`},
	{"a wait for a lock is not named", "remote/wait.go", "m.Wait = notice", "if !FAULT { m.Wait = notice }"},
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
