package simtest

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// With Moves, one object goes back and forth between net and app. Each commit declares it in one of them, with an
// entry that takes it from the other. This file plays the runner's part of that, and checks the server's.

func partnerOf(slot int) int { return net + app - slot }

// suitsMoves leaves out the actions whose plans a runner refuses during a move.
func (w *world) suitsMoves(a action) bool {
	if a.Do == "move" {
		return w.Moves && a.Stack <= app
	}
	return !w.Moves || a.Stack > app || !slices.Contains([]string{"delete", "rename", "destroy", "target"}, a.Do)
}

func (w *world) planMoves(p *savedPlan) []api.StateMove {
	owner := p.commit.stacks[p.slot].owner
	if !w.Moves || p.slot > app || !w.holds[partnerOf(owner)] {
		return nil
	}
	return []api.StateMove{{Source: slotNames[partnerOf(owner)], Destination: slotNames[owner], Objects: 1, Copied: w.holds[owner]}}
}

// mayMove is false if the other state no longer has the object that the plan copies or drops.
func (w *world) mayMove(p *savedPlan) bool {
	return len(p.moves) == 0 || (p.moves[0].Source == p.key) != p.moves[0].Copied || w.holds[partnerOf(p.slot)]
}

// applyMoves reports whether the apply does nothing but finish what the stack's last one was asked for.
func (w *world) applyMoves(a apply) (onlyReleases bool) {
	if len(a.moves) == 0 {
		return false
	}
	switch m := a.moves[0]; {
	case m.Destination == a.key && !m.Copied:
		w.count("outcome", "object copied")
		w.holds[a.slot] = true
		planned := slices.ContainsFunc(w.plans, func(p *savedPlan) bool { return p.key == m.Source && p.pull == a.pull && len(p.moves) > 0 })
		requested := slices.ContainsFunc(w.requests, func(r *request) bool { return r.verb == "apply" && r.slot != a.slot })
		if !planned || !requested {
			w.violate("consent: move", "%s takes an object without a plan and a request for %s", a.key, m.Source)
		}
	case m.Source == a.key && m.Copied:
		w.count("outcome", "object released")
		w.holds[a.slot] = false
		last := w.lastApply(a.slot)
		changesNothing := a.before == a.after && !a.replaces
		followsMove := last.commit == a.commit && len(last.moves) > 0
		onlyReleases = changesNothing && followsMove
		if onlyReleases {
			w.serials[a.slot]++
		}
	}
	return onlyReleases
}

// checkMoved checks a pull request that passes.
func (w *world) checkMoved(p *pull) {
	s := p.state()
	planned, _ := w.describeChange(p)
	owner := planned.stacks[net].owner
	last := w.lastApply(owner)
	appliedHead := last.pull == p && last.head == s.head
	applied := !w.OnMerge && s.base == mainBranch && appliedHead
	skipped := w.maySkip(p, net) || w.maySkip(p, app)
	if !applied || !w.holds[partnerOf(owner)] || skipped {
		return
	}
	ofBranch := owner == w.tip(mainBranch).stacks[net].owner && w.isPending(mainBranch)
	if !w.exempt(moveOfBranch, ofBranch) && !w.exempt(lostInRestore, len(w.restores) > 0) {
		w.violate("truth: move", "#%d passes, but %s still has the object", p.number, slotNames[partnerOf(owner)])
	}
}

// startRun asks for a plan of the default branch, as a stack's page does.
func (w *world) startRun(key string) {
	w.logf("a run of %s is started", key)
	c := hosted.Command{Verb: "plan", Stacks: []string{key}, Push: &hosted.PushRequest{Operation: &api.Operation{}, User: v1.Approver{ID: "ann", Name: "ann"}}}
	must(w.db.QueueSubject(context.Background(), w.db.repositoryID(), subjectOf(mainBranch), c))
}
