package simtest

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/rollout/flow"
)

// Random actions rarely reach an apply that lacks just one condition. Half the histories therefore
// begin with a pull request that is ready, break one condition, and ask for the apply.

// A condition is one of the gate's, with a way to break it.
type condition struct {
	name      string
	refusal   string // part of the reply; "" if the steps are harmless
	setup     string // replaces parts of the random setup
	requester string // by default one who may apply
	steps     string // actions, or review for the checks and approvals that the head needs
}

const (
	beforeMerge    = `{"OnMerge":false}`
	onlyApprovals  = `{"Rules":{"Approvals":1,"Owners":false}}`
	earlyApprovals = `{"UpToDate":false,"AutoMerge":false,"KeepApprovals":false,"EnvBranch":false,"Reads":null,"Rules":{"Approvals":1,"Owners":false}}`
	heldPlans      = `{"WithholdSecrets":true,"UpToDate":false,"AutoMerge":false,"KeepApprovals":false,"EnvBranch":false,"Reads":{"job":"net"},"Rules":{"Approvals":1,"Owners":false}}`
	deletion       = `{"WithholdSecrets":false,"Moves":false,"Reads":null,"DNSApprovals":0,"Rules":{"Approvals":1,"Owners":false}}`
	noRules        = `{"OnMerge":false,"AutoMerge":false,"DNSApprovals":0,"WithholdSecrets":false,"RunApproval":false,"Reads":null,"Moves":false,` +
		`"Rules":{"Approvals":0,"Owners":false,"FourEyes":false,"Checks":false,"Teams":false,"Mergeable":false,"AllChecks":false}}`
	oneReader    = `{"EnvBranch":false,"After":null,"Reads":{"app":"net"}}`
	ownApprovals = `{"DNSApprovals":1,"EnvBranch":true,"EnvOnly":true,"Rules":{"Owners":false}}`
)

var conditions = []condition{
	{name: "none"},
	{name: "none after an unrelated merge", setup: `{"Reads":null,"EnvBranch":false}`,
		steps: "push author=cat stack=job; merge author=cat user=dan"},
	{name: "none after a colleague's change", setup: `{"UpToDate":false,"AutoMerge":false}`,
		steps: "push author=cat variant=5; review author=cat; apply author=cat user=dan; merge author=cat user=dan"},
	{name: "none after quick merges", setup: `{"OnMerge":true,"AutoMerge":false,"UpToDate":false}`,
		steps: "push author=cat variant=5; review author=cat; merge author=cat user=dan steps=1"},
	{name: "none behind an older pull request", setup: `{"OnMerge":false,"UpToDate":false,"AutoMerge":false,"Rules":{"Approvals":1}}`,
		steps: "push author=bob; review author=bob; push author=cat variant=5; review author=cat; apply author=cat user=dan; merge author=cat user=dan; apply user=dan author=bob"},
	{name: "none with a held reader", setup: `{"OnMerge":false,"AutoMerge":false,"EnvBranch":false,"After":null,"Reads":{"app":"net"}}`,
		steps: "close; push author=cat stack=app; review author=cat; apply author=cat user=dan; push stack=net variant=5; review"},
	{name: "none after a rebase", setup: `{"KeepApprovals":true}`, steps: "rebase; ci; wait"},
	{name: "none after a comment in the code", setup: `{"KeepApprovals":true}`, steps: "remark; ci; wait"},
	{name: "none after keeping both sides", setup: `{"KeepApprovals":true,"AutoMerge":false}`,
		steps: "append; review; append author=cat; merge author=cat user=dan; keep-both; ci; wait"},
	{name: "none with an early approval", setup: onlyApprovals, steps: "push steps=1; approve user=fay steps=1; ci; wait"},
	{name: "approval: kept over one side of a conflict", refusal: "these plans need", setup: `{"KeepApprovals":true,"AutoMerge":false,"Rules":{"Approvals":1,"Owners":false}}`,
		steps: "append; review; append author=cat; merge author=cat user=dan; update; ci"},
	{name: "approval: early, of a stack that is named later", refusal: "have changed since the approval", setup: earlyApprovals,
		steps: "close; push stack=net; tamper stack=app; push stack=net steps=1; approve user=fay steps=1; plan stack=app variant=1; ci"},
	{name: "approval: early, of a stack that the base adds", refusal: "have changed since the approval", setup: heldPlans,
		steps: "close; push stack=net; approve user=fay steps=1; direct-push stack=job steps=1; plan; ci"},
	{name: "approval: early, of other inputs", refusal: "have changed since the approval", setup: heldPlans,
		steps: "push; approve user=fay steps=1; direct-push variant=5; ci"},
	{name: "approval: early, of a commit that has had plans", refusal: "have changed since the approval", setup: earlyApprovals,
		steps: "push; tamper; force-push variant=1 steps=1; approve user=fay steps=1; ci"},
	{name: "approval: early, of a destroy", refusal: "these plans need", setup: earlyApprovals, steps: "tamper; push steps=1; approve user=fay steps=1; ci"},
	{name: "approval: spent", refusal: "have changed since the approval", setup: `{"OnMerge":false,"AutoMerge":false,"Rules":{"Approvals":1,"Owners":false}}`,
		steps: "replace; review; apply user=dan; replace"},
	{name: "write access", refusal: "has no write access", setup: beforeMerge, requester: "eve"},
	{name: "team", refusal: "apply.allowed_teams", setup: `{"Rules":{"Teams":true}}`, requester: "cat"},
	{name: "four eyes: author", refusal: "applying your own pull request", setup: `{"Rules":{"FourEyes":true,"Teams":false}}`, requester: "ann"},
	{name: "four eyes: pusher", refusal: "that you have pushed to", setup: `{"Rules":{"FourEyes":true}}`, requester: "bob",
		steps: "co-push user=bob; review"},
	{name: "four eyes: requester of an operation", refusal: "applying your own operation", setup: `{"Rules":{"FourEyes":true}}`,
		steps: "replace user=dan; review"},
	{name: "approval: a pusher's", refusal: "these plans need", setup: `{"Rules":{"Approvals":1,"Owners":false,"FourEyes":true}}`,
		steps: "co-push user=bob; review; dismiss; approve user=bob"},
	{name: "approval: a requester's", refusal: "these plans need", setup: onlyApprovals,
		steps: "replace user=bob; review; dismiss; approve user=bob"},
	{name: "approval: a stranger's", refusal: "these plans need", setup: onlyApprovals, steps: "dismiss; approve user=eve"},
	{name: "approval: dismissed", refusal: "these plans need", setup: onlyApprovals, steps: "dismiss"},
	{name: "approval: withdrawn", refusal: "these plans need", setup: onlyApprovals, steps: "request-changes user=fay; dismiss"},
	{name: "request for changes", refusal: "changes are requested by", steps: "request-changes user=bob"},
	{name: "none after a dismissed request for changes", steps: "request-changes user=bob; dismiss"},
	{name: "approval: of an earlier commit", refusal: "these plans need", setup: onlyApprovals, steps: "push; ci"},
	{name: "approval: before a rebase", refusal: "these plans need", setup: `{"KeepApprovals":false,"Rules":{"Approvals":1,"Owners":false}}`, steps: "rebase; ci"},
	{name: "approval: of other plans", refusal: "have changed since the approval", setup: onlyApprovals, steps: "tamper; plan"},
	{name: "approval: of other code behind an unknown value", refusal: "have changed since the approval", setup: `{"UpToDate":false,"AutoMerge":false,"Rules":{"Approvals":1,"Owners":false}}`,
		steps: "push variant=5; review; grant author=cat; review author=cat; merge author=cat user=dan"},
	{name: "approval: lowered by the change", refusal: "these plans need", setup: onlyApprovals, steps: "settings; review; dismiss"},
	{name: "approval: of a renamed stack", refusal: "these plans need", setup: `{"DNSApprovals":1,"EnvBranch":false,"Rules":{"Owners":false}}`,
		steps: "rename stack=dns; stack-settings stack=dns; review; dismiss"},
	{name: "approval: of another destroy than the preview's", refusal: "have changed since the approval", setup: deletion,
		steps: "close; delete; review; tamper; destroy"},
	{name: "none after the preview of a destroy", setup: deletion, steps: "close; delete; review; destroy"},
	{name: "none after the skip of a deleted stack", setup: deletion, steps: "close; delete; review; skip user=dan"},
	{name: "approval: of a retired stack", refusal: "these plans need", setup: ownApprovals,
		steps: "close; delete stack=dns variant=12; merge; promote; destroy stack=dns; review; dismiss"},
	{name: "approval: of a stack that only its branch has", refusal: "these plans need", setup: ownApprovals,
		steps: "close; direct-push stack=job variant=9; push stack=job; review; dismiss"},
	{name: "code owner", refusal: "a code owner must approve", setup: `{"Rules":{"Owners":true}}`, steps: "dismiss; approve user=bob"},
	{name: "secrets", refusal: "withholds secrets", setup: `{"WithholdSecrets":true,"PerSecret":false,"DNSApprovals":0,"Rules":{"Approvals":0,"Owners":false}}`,
		steps: "dismiss"},
	{name: "required check: failed", refusal: "required checks failed", setup: `{"Rules":{"Checks":true}}`, steps: "ci variant=2"},
	{name: "required check: unreported", refusal: "required checks have not finished", setup: `{"WaitForChecks":false,"Rules":{"Checks":true}}`,
		steps: "push; approve user=gus; approve user=fay"},
	{name: "all checks", refusal: "required checks failed", setup: `{"Rules":{"AllChecks":true,"Mergeable":false}}`, steps: "lint variant=2"},
	{name: "branch protection: rule", refusal: "branch protection requires", setup: `{"Rules":{"Mergeable":true}}`, steps: "block"},
	{name: "none with branch protection turned off", setup: `{"Rules":{"Mergeable":false}}`, steps: "block"},
	{name: "branch protection: check", refusal: "lint", setup: `{"GitLab":true,"Rules":{"Mergeable":true,"AllChecks":false}}`,
		steps: "lint variant=2"},
	{name: "draft", refusal: "is a draft", setup: beforeMerge, steps: "draft"},
	{name: "open", refusal: "pull request is closed", setup: beforeMerge, steps: "close"},
	{name: "base branch", refusal: "does not target", setup: `{"OnMerge":false,"EnvBranch":false}`, steps: "retarget"},
	{name: "conflicts", refusal: "has conflicts", setup: `{"OnMerge":false,"Linked":true,"EnvBranch":false,"UpToDate":true}`,
		steps: "push stack=ext; direct-push stack=ext; review"},
	{name: "apply mode", refusal: "applies on merge", setup: `{"OnMerge":true,"AutoMerge":false}`, steps: "apply user=dan"},
	{name: "behind", refusal: "behind its base", setup: `{"OnMerge":false,"UpToDate":true}`, steps: "direct-push variant=5"},
	{name: "plan: failed", refusal: "the last run failed", setup: `{"Reads":null}`, steps: "push variant=2; review"},
	{name: "plan: not ready", refusal: "has no plan yet", setup: beforeMerge, steps: "plan steps=1; apply user=dan"},
	{name: "plan: newer than the comment", refusal: "before the plans were ready", setup: beforeMerge, steps: "plan steps=3; apply user=dan"},
	{name: "none after a request before the comment", setup: `{"AutoMerge":false,"DNSApprovals":0,"WithholdSecrets":false,"Rules":{"Approvals":0,"Owners":false}}`,
		steps: "tamper; early user=dan; plan"},
	{name: "none after a request before the comment on a merge", setup: noRules, steps: "merge; tamper; early user=dan; direct-push variant=9"},
	{name: "none after a request before the comment on an issue", setup: noRules, steps: "close; direct-push variant=9; tamper; early user=dan; direct-push variant=9"},
	{name: "none after a pause of a branch's apply", setup: noRules, steps: "merge; pause; apply user=dan; resume"},
	{name: "none after a pause", steps: "pause; apply user=dan; merge user=dan; resume; apply user=dan"},
	{name: "plan: within its preview", refusal: "exceeds its preview", setup: `{"Replan":true}`, steps: "tamper"},
	{name: "plan: shown before the merge", refusal: "differ from those before the merge", setup: `{"OnMerge":true,"AutoMerge":false,"UpToDate":true,"DNSApprovals":0,"Rules":{"Approvals":0,"Owners":false}}`,
		steps: "direct-push variant=5; tamper"},
	{name: "dependencies", refusal: "dependencies must be applied first", setup: `{"OnMerge":false,"EnvBranch":false,"After":null,"Reads":{"app":"net"}}`,
		steps: "push stack=net; review; apply user=dan stack=app variant=1"},
	{name: "reader: broken and skipped", refusal: "changes its outputs", setup: oneReader, steps: "drop-output stack=net; skip stack=app; review"},
	{name: "none with a corrected reader", setup: oneReader, steps: "drop-output stack=net; adapt stack=app; review"},
	{name: "hard policy", refusal: "policy denies", setup: `{"Policy":2,"Reads":null}`, steps: "push variant=1; review"},
	{name: "soft policy", refusal: "needs an override", setup: `{"Policy":1}`, steps: "push variant=1; review"},
	{name: "soft policy: expired override", refusal: "needs an override", setup: `{"Policy":1}`,
		steps: "push variant=1; review; override user=bob; wait; wait"},
	{name: "soft policy: an owner that the change adds", refusal: "needs an override", setup: `{"Policy":1,"NoSignIn":true}`,
		steps: "push variant=1; owners; review; override"},
	{name: "none with an override", setup: `{"Policy":1}`, steps: "push variant=1; review; override user=bob"},
	{name: "named check", refusal: "check scan failed", setup: `{"Reads":null}`, steps: "scan variant=2"},
	{name: "approval rule", refusal: "the run needs 1 approval", setup: `{"RunApproval":true,"EnvBranch":false}`,
		steps: "push stack=net; review"},
	{name: "lock", refusal: "locked by #", setup: `{"OnMerge":false,"AutoMerge":false}`,
		steps: "push author=cat; review author=cat; apply author=cat user=dan"},
	{name: "lock: under a former key", refusal: "locked by #", setup: `{"OnMerge":false,"AutoMerge":false}`,
		steps: "push author=cat; review author=cat; apply author=cat user=dan; rename author=bob steps=1; merge author=bob; update; review"},
	{name: "none beside a failure", setup: `{"OnMerge":false,"EnvBranch":false,"Moves":false}`,
		steps: "push stack=net; push stack=app; push stack=dns; review; apply user=dan fault=failed-apply"},
	{name: "none after a cancelled wait", steps: "lock; apply user=dan; merge user=dan; cancel user=dan; release; apply user=dan"},
	{name: "none after a cancelled apply", setup: beforeMerge, steps: "apply user=dan steps=4; cancel user=dan; follow; review"},
	{name: "plan: cancelled", refusal: "the last run was cancelled", setup: `{"OnMerge":false,"UpToDate":false,"Reads":null}`,
		steps: "plan steps=1; cancel; direct-push variant=5; review"},
	{name: "no apply in progress", refusal: "is in progress", setup: beforeMerge, steps: "lock; apply user=dan; apply user=dan"},
}

// adjust returns a setup in which the condition can be broken alone.
func (c condition) adjust(s setup) setup {
	s.Trial = 0
	must(json.Unmarshal([]byte(cmp.Or(c.setup, "{}")), &s))
	return s
}

// breakCondition begins a history. With fromBranch, the pull request is merged before its apply.
func (w *world) breakCondition(c condition, slot int, fromBranch bool) {
	w.takeSteps("push; review; "+c.steps, slot)
	if steps := strings.Split(c.steps, "; "); !strings.HasPrefix(steps[len(steps)-1], "apply user") {
		user := " user=" + cmp.Or(c.requester, "dan")
		if w.OnMerge || fromBranch {
			w.takeSteps("merge"+user, slot)
		}
		if !w.OnMerge {
			w.takeSteps("apply"+user, slot)
		}
	}
	if w.failed() || c.refusal == "" {
		return
	}

	for _, reply := range slices.Backward(w.seats[0].comments) {
		if reply.Own && !strings.Contains(reply.Body, "###") && !reportsState(reply) {
			if hasOnlyReason(reply.Body, c.refusal) {
				w.count(onlyReason, c.name)
			}
			return
		}
	}
}

// hasOnlyReason reports whether a reply gives one reason for a refusal, and that reason contains text. In a
// closing comment, the reason that stopped the apply comes first, and the blockers of the next step follow it.
func hasOnlyReason(reply, text string) bool {
	parts := strings.Split(strings.ReplaceAll(reply, "`", ""), "\n- **")
	if flow.IsNotification(reply) && len(parts) > 2 {
		parts = parts[:2]
	}
	return len(parts) <= 2 && strings.Contains(strings.Join(parts, ""), text)
}

// takeSteps takes actions on a stack, unless they name another.
func (w *world) takeSteps(steps string, slot int) {
	for step := range strings.SplitSeq(steps, "; ") {
		if step == "" || w.failed() {
			return
		}
		a, valid := parseAction(slices.Insert(strings.Fields(step), 1, "stack="+slotNames[slot]))
		switch {
		case a.Do == "review":
			w.takeSteps(w.planReview(w.seats[a.Seat]), slot)
		case valid:
			w.script = scriptOf(a)
			w.takeAction()
		default:
			panic("invalid step " + step)
		}
	}
}

// planReview returns the steps that give a pull request no more than it needs. A code owner approves last.
func (w *world) planReview(p *pull) (steps string) {
	var need rules
	for _, slot := range w.listConcerned(p) {
		if w.branchOf(slot) == p.state().base {
			need = strictest(need, w.declaredRules(slot, w.moment))
		}
	}

	end := " author=" + p.author + "; "
	if need.Checks {
		steps += "ci" + end + "wait; "
	}
	if need.Approvals > 1 {
		steps += "approve user=gus" + end
	}
	if need.Approvals > 0 || need.Owners || w.WithholdSecrets {
		steps += "approve user=fay" + end
	}
	return steps
}
