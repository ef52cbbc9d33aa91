//go:build integration

package pullrequest_test

import (
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

const annsRule = "approval_rules: [{id: inputs, authors: ann, stack: {key: [dns, net]}, auto_apply: true, allow: [{type: terraform_data, path: input}]}]\n"

func (w *world) hasReadPushes() bool {
	return slices.ContainsFunc(w.gh.Traffic(), func(e githubtest.Exchange) bool { return strings.HasSuffix(e.Route, "/activity") })
}

func TestRuleAppliesAfterAPause(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  auto_merge: squash\n" + annsRule})
	w.openPull("reader", setNet("traced")).awaitComment("The rule `inputs` does not approve this", "not one of the", "need 1 approval")

	w.CommitAs("bob", "shared", setDNS("traced1"))
	w.openPull("shared", setDNS("traced2")).awaitComment("bob", "has pushed to the branch", "need 1 approval")

	pause := mustCall[v1.Pause](w, v1.CreatePause{LaunchControls: v1.LaunchControls{PauseApplies: true}})
	p := w.openPull("bump", setDNS("traced"))
	p.awaitComment("**Approved** by the rule `inputs`", "Waiting for the server's operator")
	w.expectApplied()

	w.must(w.sendRequest(v1.EndPause{Pause: pause.ID}))
	p.awaitMerge()
	p.awaitNotification("Apply succeeded", "Started by the rule `inputs`")
	w.expectApplied("dns=traced")
}

func TestPersonStopsAWaitingRule(t *testing.T) {
	const base = oneApproval + "  auto_merge: squash\n"
	for name, stop := range map[string]func(*pull){
		"the rule is removed": func(p *pull) {
			p.Commit("main", files{"assize.yaml": base})
			p.awaitComment("need 1 approval")
		},
		"the bot pushes after a cancel": func(p *pull) {
			p.postComment("ann", "assize cancel", "Cancelled")
			p.pushChanges(setDNS("traced2"))
			p.awaitComment("**Approved** by the rule `inputs`", "assize apply")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, files{"assize.yaml": base + annsRule})
			pause := mustCall[v1.Pause](w, v1.CreatePause{LaunchControls: v1.LaunchControls{PauseApplies: true}})
			p := w.openPull("bump", setDNS("traced"))
			p.awaitComment("**Approved** by the rule `inputs`", "Waiting for the server's operator")

			stop(p)
			w.must(w.sendRequest(v1.EndPause{Pause: pause.ID}))
			p.postComment("ann", "assize help", "assize plan") // a pass has now seen the end of the pause
			if r := p.latestRollout(); r.Status != v1.RolloutPlanned {
				t.Errorf("the rollout is %s", r.Status)
			}
			w.expectApplied()
		})
	}
}

func TestNewRuleNeedsAReviewAndCanBeReplayed(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "{}\n", "dns/.assize.yaml": "apply: {require_approvals: 1}\n"})
	p := w.openPull("bump", setDNS("d2"))
	if text := p.awaitComment("need 1 approval"); strings.Contains(text, "rule") || w.hasReadPushes() {
		t.Errorf("a repository without rules reads the pushes, or gets the comment:\n%s", text)
	}

	for settings, want := range map[string]string{
		annsRule: v1.RuleApproved,
		strings.Repeat("# remark\n", 1000) + annsRule:              v1.RuleApproved,
		strings.Replace(annsRule, "path: input", "path: other", 1): v1.RuleNeedsReview,
		strings.Replace(annsRule, "ann", "bob", 1):                 v1.RuleNotCovered,
	} {
		if d := mustCall[v1.RuleDecision](w, v1.ReplayApprovalRules{Rollout: p.latestRollout().ID, Settings: settings}); d.Outcome != want {
			t.Errorf("got %+v, want %s", d, want)
		}
	}

	adding := w.openPull("rule", files{"assize.yaml": annsRule})
	adding.awaitComment("lowers the requirements of", "dns")
	adding.awaitChecks(forge.Success, forge.Pending)
}
