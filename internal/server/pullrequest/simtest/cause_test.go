package simtest

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file adds outside changes and leftovers to the model, which knows the true cause of each change. The code never
// sets the Limit of main, so an operator's edit of it is undone by the next apply.

// causeWeights are the actions of the histories that have outside changes and leftovers.
var causeWeights = map[string]int{"hand-edit": 8, "abandon": 8, "direct-push": 4}

// addCauses extends half of the histories that have a rule, and a sixth of the others. It has random numbers of its own.
func addCauses(seed int, s *setup) (choices []string) {
	if seed%8 != 5 && seed%8 != 7 {
		return nil
	}
	s.Inherits = s.Routine != noRule && rand.New(rand.NewPCG(uint64(seed), 3)).IntN(3) == 0
	for _, name := range []string{"hand-edit", "abandon", "direct-push"} {
		choices = append(choices, slices.Repeat([]string{name}, causeWeights[name])...)
	}
	return choices
}

// editByHand changes an attribute outside the code. After a refresh has stored the value, no plan shows it as drift.
func (w *world) editByHand(slot int, refreshed bool) bool {
	if w.resources[slot].main == 0 || slot == ext {
		return false
	}
	w.logf("the limit of %s is changed by hand; refreshed: %t", slotNames[slot], refreshed)
	w.resources[slot].limit = w.newValue(slot, harmless)
	w.tampered[slot] = true
	if refreshed {
		w.storedLimits[slot] = w.resources[slot].limit
	}
	return true
}

// abandon closes a pull request that has applied something, which it leaves behind.
func (w *world) abandon(p *pull) bool {
	if !slices.ContainsFunc(w.applies, func(a apply) bool { return a.pull == p }) {
		return false
	}
	w.logf("#%d is closed after its apply", p.number)
	w.changePull(p, func(s *pullState) { s.open = false })
	return true
}

func renderStack(f stackFiles) []byte {
	if f.key == "" {
		return nil
	}
	code := fmt.Appendf(nil, "resource \"thing\" \"main\" {\n Input = %d\n Limit = 0\n Upstream = data.terraform_remote_state.up.outputs.value\n}\n", f.main)
	if f.extra != 0 {
		code = fmt.Appendf(code, "resource \"thing\" \"extra\" { Input = %d }\n", f.extra)
	}
	return code
}

// findBase returns the commit that an unmerged pull request's plan is compared with, or nil.
func (w *world) findBase(x *postgres.Run, p *savedPlan) *commit {
	if p.pull == nil || p.pull.merge != nil || p.destroys || p.slot == ext {
		return nil
	}
	if x.Rollout.MergedWith != "" {
		return w.lookUp(x.Rollout.MergedWith)
	}
	// The branch may have moved on since the rollout was made.
	r, err := w.db.StoredRollout(context.Background(), x.Rollout.ID)
	must(err)
	return w.mergeBase(p.commit, w.lookUp(cmp.Or(r.EnvBranch.Base, r.BaseCommit)))
}

var reaches sync.Map // by the two versions of the code, because parsing them takes long

// traceEdits plays the runner's part in finding causes.
func traceEdits(base, planned stackFiles) *cause.Reach {
	before, after := renderStack(base), renderStack(planned)
	key := [2]string{string(before), string(after)}
	if known, ok := reaches.Load(key); ok {
		return known.(*cause.Reach)
	}
	s := codeedit.Stack{Sources: tfconfig.Sources{"": {"main.tf": after}}, Dirs: map[string]string{"": "."}}
	reach := cause.Trace(cause.Edits{Versions: codeedit.Compare(s, codeedit.Former{"main.tf": before})})
	reaches.Store(key, reach)
	return reach
}

// hasApplied reports whether a pull request has applied a stack, or may believe so because an apply was granted.
func (w *world) hasApplied(p *pull, slot int) bool {
	return slices.ContainsFunc(w.plans, func(other *savedPlan) bool {
		_, granted := w.running[other.runID]
		return other.pull == p && other.slot == slot && granted
	}) || slices.ContainsFunc(w.applies, func(a apply) bool { return a.pull == p && a.slot == slot })
}

// A truth says what a pull request has to do with the change of one resource.
type truth struct{ causes, inherits, inDoubt bool }

func (w *world) findTruths(p *savedPlan, base *commit) (main, extra truth) {
	was, files := base.stacks[p.slot], p.commit.stacks[p.slot]
	note := func(t *truth, changes, edited bool) {
		t.causes = t.causes || changes && edited
		t.inherits = t.inherits || changes && !edited
	}
	note(&main, p.before.main != p.after.main, was.main != files.main)
	restores := !base.has(p.slot) // it brings back a deleted stack, and so the code of every attribute
	note(&main, p.before.limit != p.after.limit, restores && p.storedLimit != p.after.limit)
	note(&extra, p.changesExtra(), was.extra != files.extra)

	up := w.upstreamOf(p.slot)
	if p.before.main != 0 && p.before.upstream != p.after.upstream && up != noSlot {
		editsOutput := base.stacks[up].main != p.commit.stacks[up].main
		note(&main, true, restores || (editsOutput && p.after.upstream == p.commit.stacks[up].main))
		// The upstream's plan may mix causes, and the server does not follow single outputs.
		main.inDoubt = w.hasApplied(p.pull, up) || base.stacks[up] != p.commit.stacks[up] || w.upstreamOf(up) != noSlot
	}
	// Taking back its own apply is the pull request's doing, although the base would do the same.
	revises := w.hasApplied(p.pull, p.slot)
	main.inDoubt = main.inDoubt || revises || p.replaces
	extra.inDoubt = revises
	return main, extra
}

// traceCauses gives a new plan its evidence, and checks the causes that follow from it against the truth.
func (w *world) traceCauses(x *postgres.Run, p *savedPlan) {
	p.overwrites = p.before.limit != p.after.limit && !w.Inherits
	base := w.findBase(x, p)
	if base == nil {
		return
	}
	was := base.stacks[p.slot]
	p.reach = traceEdits(was, p.commit.stacks[p.slot])
	if p.before.main != p.after.main && p.before.main != was.main && !w.hasApplied(p.pull, p.slot) {
		p.overwrites = true
	}

	document := p.document()
	document = document.WithCauses(cause.Find(document, cause.Evidence{Reach: p.reach, History: x.Rollout.History}))
	main, extra := w.findTruths(p, base)
	for i, c := range document.Changes {
		found := document.CauseOf(&document.Changes[i])
		t := map[string]truth{"main": main, "extra": extra}[c.Name]
		if found == nil || t.inDoubt || found.Kind == api.CauseUnknown && w.mayNotKnowCause(p, c.Name) {
			continue
		}
		if found.Kind == api.CauseUnknown || (found.Kind == api.CauseOwn) != t.causes {
			w.violate("truth: cause", "the change of %s in %s is called %s, but it is %+v", c.Address, p.key, found.Kind, t)
		}
		if c.Name == "main" && base.has(p.slot) && p.before.limit != p.after.limit && len(found.Edits) == 0 {
			w.violate("truth: cause", "the limit of %s passes for an edit of #%d", p.key, p.pull.number)
		}
		for _, e := range found.Edits {
			w.checkOrigin(p, e)
		}
	}
}

// mayNotKnowCause reports whether the server lacks the evidence for the cause of a resource's change.
func (w *world) mayNotKnowCause(p *savedPlan, resource string) bool {
	base := w.branches[w.branchOf(p.slot)]
	if w.exempt(baseJustChanged, base.at(w.calmBefore(w.runsCreated[p.runID])) != base.now()) {
		return true
	}
	readsChange := resource == "main" && p.before.upstream != p.after.upstream
	upstream := w.listPlans(p.pull, w.upstreamOf(p.slot))
	return w.exempt(upstreamMoves, readsChange && len(upstream) > 0 && len(upstream[len(upstream)-1].moves) > 0)
}

// checkOrigin checks that the source of an inherited edit is not invented, and that drift is named.
func (w *world) checkOrigin(p *savedPlan, e api.InheritedEdit) {
	isDrift := e.Path == "Limit" && p.storedLimit != p.before.limit
	isWrong := isDrift != (e.Source == api.SourceOutside)
	if e.Source == api.SourcePullRequest {
		other := w.pulls[e.PullRequest-1]
		isWrong = isWrong || other == p.pull || !w.hasApplied(other, p.slot) && len(w.restores) == 0
	}
	if isWrong {
		w.violate("truth: source", "%s of %s is said to come from %+v", e.Path, p.key, e.Origin)
	}
	w.count("outcome", "inherited from "+cmp.Or(string(e.Source), "an unknown source"))
}

// inheritsAny reports whether the next plan of a pull request has an edit that the base's plan has too.
func (w *world) inheritsAny(p *pull, slot int) bool {
	now, files := w.resources[slot], w.tip(mainBranch).stacks[slot]
	up := w.upstreamOf(slot)
	isStale := up != noSlot && now.upstream != w.resources[up].main && w.lastApply(up).pull != p
	return now.limit != 0 || isStale || now.main != files.main && w.lastApply(slot).pull != p
}

func TestRuleLeavesInheritedChangesToAPerson(t *testing.T) {
	tests := []struct {
		steps    string
		inherits bool
		merged   bool
		comment  string
	}{
		{steps: "push variant=7", merged: true},
		{steps: "hand-edit; push variant=7", comment: "Limit of thing.main is inherited: undoes a change made outside"},
		{steps: "hand-edit variant=1; push variant=7", comment: "Limit of thing.main is inherited"},
		{steps: "hand-edit stack=dns; push variant=7", merged: true},
		{steps: "hand-edit; push variant=7", inherits: true, merged: true},
		{steps: "hand-edit variant=1; push variant=7", inherits: true, merged: true},
		{steps: "direct-push variant=7; push variant=7", inherits: true, comment: "Input of thing.main is inherited: from unapplied commits of the base branch"},
		{steps: "direct-push variant=5; push variant=7", comment: "(1 own, 1 inherited)"},
		{steps: "push variant=5 author=cat; review author=cat; apply author=cat user=dan; abandon author=cat; push variant=7", comment: "inherited: left by #1"},
	}
	for _, tc := range tests {
		s := setup{AutoMerge: !strings.Contains(tc.steps, "abandon"), Routine: namedApply, Inherits: tc.inherits, Rules: rules{Approvals: 1}}
		w := newWorld(s, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps(tc.steps+"; wait", net)
		p := w.pulls[len(w.pulls)-1]
		if w.failed() || (p.merge != nil) != tc.merged || !strings.Contains(strings.ReplaceAll(p.sticky(), "`", ""), tc.comment) {
			t.Errorf("after %s, merged must be %t and the comment must say %q:\n%s\n%s", tc.steps, tc.merged, tc.comment, p.sticky(), w.log)
		}
	}
}

func TestOnlyARuleNeedsThePlanOfTheBase(t *testing.T) {
	for steps, want := range map[string]int{
		"push variant=7":            1,
		"push variant=7 author=cat": 0, // no rule concerns it
		"push variant=5":            0, // the rule refuses it anyway
		"hand-edit; push variant=7": 0,
	} {
		w := newWorld(setup{Routine: namedApprove, Rules: rules{Approvals: 1}}, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps(steps+"; wait", net)
		if got := len(slices.DeleteFunc(w.plans, func(p *savedPlan) bool { return !p.ofBase })); w.failed() || got != want {
			t.Errorf("after %s, the base was planned %d times, want %d:\n%s", steps, got, want, w.log)
		}
	}
}
