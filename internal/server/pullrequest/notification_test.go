//go:build integration

package pullrequest_test

import (
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

func (p *pull) expectCommentCount(want int) {
	p.t.Helper()
	var own []string
	for _, c := range p.Comments(p.number) {
		if c.Author == githubtest.Bot {
			own = append(own, c.Body)
		}
	}
	if len(own) != want {
		p.t.Errorf("got %d comments, want %d: %q", len(own), want, own)
	}
}

func TestOrdinaryPullRequestGetsTwoComments(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	planning := w.pauseAt("plan dns")
	p := w.openPull("change", setDNS("d2"))
	planning()
	p.expectCommentCount(0)
	planning()
	p.awaitComment("ready for review")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready to apply")
	p.postComment("ann", "assize apply")
	p.awaitNotification("Apply succeeded")
	w.must(w.Merge(p.number, "ann"))
	w.awaitIdle()
	p.expectCommentCount(2)
}

func TestApplyInAFreezeIsAnswered(t *testing.T) {
	w := newWorld(t, nil)
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("Ready to apply")
	pause := mustCall[v1.Pause](w, v1.CreatePause{LaunchControls: v1.LaunchControls{PauseApplies: true, Reason: "stocktaking"}})
	p.awaitComment("applies are paused", "stocktaking")
	p.expectCommentCount(1)

	p.postComment("ann", "assize apply")
	p.awaitNotification("the apply is paused", "stocktaking", "To withdraw it, comment `assize cancel`")
	p.postComment("ann", "assize cancel", "The waiting apply of `dns` is withdrawn", "To go on, comment `assize apply`")
	p.awaitComment("applies are paused")
	w.must(w.sendRequest(v1.EndPause{Pause: pause.ID}))
	p.awaitComment("Ready to apply")
	w.expectApplied()
}
