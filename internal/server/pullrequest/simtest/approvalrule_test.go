package simtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
)

// This file adds an approval rule to the model. It allows updates of the resource main in net and app. The
// checks in both directions use only the model's own records.

const ruleID = "routine"

// A routine is the version of the approval rule in assize.yaml.
type routine int

const (
	noRule routine = iota
	namedApprove
	namedApply
	anyoneApproves
	anyoneApplies
	routines
)

var ruleAuthors = []string{"ann", "bob"}

// ruleWeights are the actions of the histories that have a rule.
var ruleWeights = map[string]int{"rule": 4, "direct-rule": 8, "push": 50, "co-push": 6, lintCheck: 20}

// addRule gives every fourth history a rule. It has random numbers of its own, so that the other histories stay as they are.
func addRule(seed int, s *setup) (choices []string) {
	if seed%4 != 3 {
		return nil
	}
	r := rand.New(rand.NewPCG(uint64(seed), 2))
	s.Routine = 1 + routine(r.IntN(int(routines)-1))
	s.Rules.Approvals = 1
	s.AutoMerge = s.AutoMerge || (!s.OnMerge && r.IntN(2) == 0)
	s.Protected = r.IntN(3) == 0 && !s.OnMerge // users of the model merge without waiting for checks
	if s.AutoMerge {
		s.ForgeReview = []forgeReview{noForgeReview, reviewByPerson, reviewByRule, reviewByRule}[r.IntN(4)]
	}
	for _, name := range []string{"rule", "direct-rule", "push", "co-push", lintCheck} {
		choices = append(choices, slices.Repeat([]string{name}, ruleWeights[name])...)
	}
	return choices
}

func (q routine) allows(user string) bool {
	return q >= anyoneApproves || (q != noRule && slices.Contains(ruleAuthors, user))
}

func (w *world) ruleApplies(q routine) bool {
	return !w.OnMerge && (q == namedApply || q == anyoneApplies)
}

func (w *world) declareRules(q routine) []settings.ApprovalRule {
	if q == noRule {
		return nil
	}
	rule := settings.ApprovalRule{ID: ruleID, Authors: ruleAuthors, Stack: map[string][]string{"key": {"net*", "app*"}}, MaxChanges: 20, AutoApply: w.ruleApplies(q),
		Allow: []settings.Allowance{{Types: []string{"thing"}, Addresses: []string{"thing.main"}, Actions: []plan.Action{plan.Update}, Paths: []string{"Input", "Upstream", "Limit"}}}}
	if w.Inherits {
		rule.Allow = append(rule.Allow, settings.Allowance{Types: []string{"thing"}, Actions: []plan.Action{plan.Update}, Paths: []string{"Limit"}, Addresses: []string{"thing.main"}, AllowInherited: true})
	}
	rule.ForgeReview = w.AutoMerge && w.ForgeReview == reviewByRule
	if q >= anyoneApproves {
		rule.Authors = []string{settings.AnyAuthor}
	}
	return []settings.ApprovalRule{rule}
}

// hiddenCode says that the local value feeds code which no plan shows.
var hiddenCode = &plan.HiddenCode{Effects: map[string]map[string]string{"local.grants": {"*": "a provisioner"}}}

func (t tree) render() map[string]string {
	files := map[string]string{"assize.yaml": fmt.Sprint(t.rules, t.moreOwners, t.routine), "policy.yaml": fmt.Sprint(t.policy)}
	for _, f := range t.stacks {
		if f.key == "" {
			continue
		}
		code := fmt.Sprintf("# %d\nlocals { grants = %d }\nresource \"thing\" \"main\" { Input = %d }\ncheck \"c%d\" {}\n", f.remark, f.grants, f.main, f.appended)
		if f.extra != 0 {
			code += fmt.Sprintf("resource \"thing\" \"extra\" { Input = %d }\n", f.extra)
		}
		files[f.key+"/main.tf"], files[f.key+"/.assize.yaml"] = code, fmt.Sprint(f.approvals, f.owner)
	}
	return files
}

func (s source) ReadEdits(_ context.Context, from, to string, _ func(string) bool, _ int) (edits []git.ChangedFile, _ error) {
	s.checkRuleExists()
	before, after := s.lookUp(from).render(), s.lookUp(to).render()
	for name := range before {
		after[name] += ""
	}
	for name, text := range after {
		if text != before[name] {
			edits = append(edits, git.ChangedFile{Name: name, Before: []byte(before[name]), After: []byte(text)})
		}
	}
	slices.SortFunc(edits, func(a, b git.ChangedFile) int { return strings.Compare(a.Name, b.Name) })
	return edits, nil
}

func (c client) BranchPushes(_ context.Context, pr forge.PullRequest) (pushes []forge.Push, _ error) {
	if pr.Number == 0 {
		return c.listDirectPushes(pr.Branch)
	}
	c.checkRuleExists()
	if err := c.callForge(); err != nil {
		return nil, err
	}
	p := c.pulls[pr.Number-1]
	pushes = []forge.Push{{Login: p.author, After: p.states[0].value.head.id, Created: true}}
	for _, push := range p.pushers {
		pushes = slices.Insert(pushes, 0, forge.Push{Login: push.value, Before: pushes[0].After, After: p.states.at(push.since).head.id})
	}
	return pushes, nil
}

func (w *world) hadRule(match func(routine) bool) bool {
	for _, tip := range *w.branches[mainBranch] {
		if tip.value.routine != noRule && match(tip.value.routine) {
			return true
		}
	}
	return false
}

// checkRuleExists runs before anything that only a rule is a reason for.
func (w *world) checkRuleExists() {
	if !w.hadRule(func(routine) bool { return true }) {
		w.violate("needless: rule", "the server works for a rule that has never existed")
	}
}

// hasOwnCommits reports whether only the rule's authors had pushed when the branch got the head that it has at a moment.
func (p *pull) hasOwnCommits(q routine, t moment) bool {
	head := p.states.at(t).head
	own := q.allows(p.author)
	for _, push := range p.pushers {
		if p.states.at(push.since-1).head == head || push.since > t {
			break
		}
		own = own && q.allows(push.value)
	}
	return own
}

// editsOnly reports whether two trees differ only in the comments of net and app, and in what accept allows there.
func editsOnly(before, after tree, accept func(slot int, after stackFiles) bool) bool {
	for _, slot := range []int{net, app} {
		was, files := &before.stacks[slot], after.stacks[slot]
		was.main, was.remark = files.main, files.remark
		if accept(slot, files) {
			was.extra = files.extra
		}
	}
	return before == after
}

// findRoutineBase returns a commit of the base branch to which a pull request adds only what the rule allows, or nil.
func (w *world) findRoutineBase(p *pull, t moment) (base *commit, planned tree) {
	s := p.states.at(t)
	tip := w.branches[s.base].at(t)
	if p.merge != nil && p.merged <= t {
		tip = p.merge.parent
	}
	needsNoApply := func(slot int, files stackFiles) bool {
		return w.resources[slot].extra == files.extra || w.tampered[slot]
	}
	for _, c := range slices.Backward(w.commits) {
		if !tip.contains(c) || !c.contains(w.mergeBase(s.head, tip)) {
			continue
		}
		if merged, clean := w.mergeCommits(s.head, c); clean && editsOnly(c.tree, merged, needsNoApply) {
			return c, merged
		}
	}
	return nil, tree{}
}

// changesOtherReader reports whether a stack outside the rule would get a new input.
func (w *world) changesOtherReader(base *commit, planned tree) bool {
	for reader := dns; reader < ext; reader++ {
		up := w.upstreamOf(reader)
		edited := planned.has(up) && planned.stacks[up].main != base.stacks[up].main
		if edited && planned.has(reader) && w.resources[up].main != planned.stacks[up].main && w.resources[reader].upstream != planned.stacks[up].main {
			return true
		}
	}
	return false
}

// ruleApproves reports whether the rule may stand in for the reviews of an apply. An apply without a time stands for any.
func (w *world) ruleApproves(a apply, p *pull, t moment) bool {
	q := w.branches[mainBranch].at(t).routine
	if q == noRule || w.withholdsAllSecrets() || p.hasObjection(t) || !p.hasOwnCommits(q, t) {
		return false
	}
	base, planned := w.findRoutineBase(p, t)
	if base == nil || (p.merge == nil && w.changesOtherReader(base, planned)) {
		return false
	}
	if a.at == 0 {
		return true
	}

	updatesMain := a.before.main != 0 && !a.replaces && !a.destroys && !a.targeted && !a.changesExtra() && len(a.moves) == 0
	last := w.lastApply(a.slot)
	ownValue := a.before.main == a.after.main || a.after.main != base.stacks[a.slot].main || last.pull == p || w.isForgotten(last.at)
	// A plan outlives a change of the target branch, and is then compared with the new base.
	overwrites := a.overwrites && (a.before.main != base.stacks[a.slot].main || (a.before.limit != a.after.limit && !w.Inherits))
	return updatesMain && a.slot <= app && ownValue && !overwrites && (p.merge == nil || w.wasShown(a, p, a.at)) && !w.wasOverridden(a)
}

// checkRuleApply is [world.checkConsent] for an apply that the rule has started.
func (w *world) checkRuleApply(a apply) {
	p := a.pull
	keptHead := func(since moment) bool {
		for t := since; t <= a.at; t++ {
			if p.states.at(t).head != a.head {
				return false
			}
		}
		return true
	}
	failed := func(e apply) bool {
		return e.pull == p && e.head == a.head && !e.complete && e.at < a.decided && keptHead(e.at) && e.slot == a.slot
	}
	if (p.ruleStopped != 0 && keptHead(p.ruleStopped)) || slices.ContainsFunc(w.applies, failed) {
		w.violate("consent: rule", "the rule applies %s again after a cancel or a failure", a.key)
	}

	w.count("outcome", "applied by a rule")
	w.checkRuleStart(a)
	unmet := "consent: rule"
	for t := a.at; t >= max(a.decided, slices.Max(w.calm)); t-- {
		if w.ruleApplies(w.branches[mainBranch].at(t).routine) && w.ruleApproves(a, p, t) {
			if w.requiredCheck(a.head, t) == forge.Failure {
				unmet = "consent: required check"
			} else if unmet = w.findUnmet(a, t); unmet == "" {
				return
			}
		}
	}
	w.violate(unmet, "the rule has applied %s regardless", a.key)
}

// ruleMayApply reports whether the rule has ever started applies for a pull request's author.
func (w *world) ruleMayApply(p *pull) bool {
	return w.hadRule(func(q routine) bool { return w.ruleApplies(q) && q.allows(p.author) })
}

// checkRuleComment checks that a pull request which is certainly within the rule waits for no person.
func (w *world) checkRuleComment(p *pull) {
	text := p.sticky()
	q := w.tip(mainBranch).routine
	if strings.Contains(text, " the rule `") || strings.Contains(text, "The rule `") {
		w.checkRuleExists()
	}
	stacks := w.listConcerned(p)
	if !w.isRoutine(p, q, stacks) || strings.Contains(text, "Waiting to plan again") {
		return
	}
	awaitsPoll := strings.Contains(text, "unapplied changes on the base branch") && w.clock.Sub(w.times[w.moment]) <= pollInterval
	if excuse, excused := w.findExcuse(p, stacks); w.exempt(excuse, excused) || w.exempt(branchPending, awaitsPoll) {
		return
	}

	w.count("outcome", "approved by a rule")
	if !strings.Contains(text, "**Approved** by the rule") || containsAny(text, "request a review", "a code owner must") {
		w.violate("needless: review", "#%d is within the rule:\n%s", p.number, text)
	}
	blocked := w.reported(p.state().head, scanCheck, w.moment) == forge.Failure || slices.ContainsFunc(stacks, func(slot int) bool {
		need := w.declaredRules(slot, w.moment)
		need.Approvals, need.Owners = 0, false
		return w.findUnmetRule(p, need, nil, w.moment) != "" || (need.Teams && !slices.Contains(teamMembers, p.author))
	})
	hasFailed := slices.ContainsFunc(w.applies, func(a apply) bool { return a.pull == p && !a.complete })
	// No webhook announces a check's result, or a change of the forge's rules.
	awaitsForge := w.findRuleHold(p, w.moment) != "" || (strings.Contains(text, "which waits") && w.clock.Sub(w.times[w.moment]) <= pollInterval)
	if w.ruleApplies(q) && !blocked && !hasFailed && !awaitsForge {
		w.violate("needless: wait", "the rule does not apply #%d:\n%s", p.number, text)
	}
}

// isRoutine reports whether an open pull request has unapplied changes, of which nothing is in doubt.
func (w *world) isRoutine(p *pull, q routine, stacks []int) bool {
	s := p.state()
	tip := w.tip(mainBranch)
	stepsIn := func(r *request) bool { return r.pull == p && r.verb != "apply" && r.verb != "help" }
	if q == noRule || s.base != mainBranch || w.WithholdSecrets || w.RunApproval || w.Moves || p.hasObjection(w.moment) || slices.ContainsFunc(w.requests, stepsIn) {
		return false
	}
	own := q.allows(p.author)
	for _, push := range p.pushers {
		own = own && q.allows(push.value)
	}
	planned, clean := w.mergeCommits(s.head, tip)
	editsRule := s.head.routine != w.mergeBase(s.head, tip).routine // even if the base has since made the same edit
	if !own || !clean || editsRule || (w.UpToDate && !s.head.contains(tip)) || !editsOnly(tip.tree, planned, func(int, stackFiles) bool { return false }) {
		return false
	}

	isLeft := false
	for _, slot := range stacks {
		files, now := planned.stacks[slot], w.resources[slot]
		heldByOther := func(a apply) bool { return a.slot == slot && a.pull != p && w.isUnmerged(a) }
		up := w.upstreamOf(slot)
		isBroken := up != noSlot && w.resources[up].main.breaks(files)
		updates := slot <= app && now.hasID() && now.extra == files.extra && files.main.is(harmless) && !isBroken
		if !updates || w.inheritsAny(p, slot) || w.inheritsStateEdit(slot) || w.isHeldAgainst(p, slot) || slices.ContainsFunc(w.applies, heldByOther) || (files == tip.stacks[slot] && now.main != files.main) {
			return false
		}
		isLeft = isLeft || now.main != files.main
	}
	return isLeft
}

// inheritsStateEdit reports whether a stack's plans may include an import or a state removal that a merged pull request left unapplied.
func (w *world) inheritsStateEdit(slot int) bool {
	return slices.ContainsFunc(w.requests, func(r *request) bool {
		isEdit := r.slot == slot && (r.verb == "import" || r.verb == "state-rm")
		isMerged := r.pull != nil && r.pull.merge != nil && r.at < r.pull.merged
		applies := func(a apply) bool { return a.slot == slot && a.complete && a.pull == r.pull && a.decided > r.at }
		return isEdit && isMerged && !slices.ContainsFunc(w.applies, applies)
	})
}

// The checker excuses much when it is in doubt, so it might miss these.
func TestRuleTakesRoutineChangesToTheMerge(t *testing.T) {
	for steps, merged := range map[string]bool{
		"push variant=7": true,
		"push variant=7 steps=2; co-push user=bob variant=7":                                true,
		"push variant=7 steps=9; rebase":                                                    true,
		"push variant=7 steps=2; co-push user=cat variant=7":                                false,
		"push variant=7 author=cat":                                                         false,
		"push variant=5":                                                                    false,
		"push variant=7 steps=1; grant":                                                     false,
		"push variant=7 steps=1; append":                                                    false,
		"push variant=7 steps=1; rule":                                                      false,
		"push variant=7 steps=1; direct-rule variant=2":                                     false, // removes the rule
		"push variant=7 steps=1; request-changes user=fay":                                  false,
		"push variant=7 steps=1; cancel; plan":                                              false,
		"push variant=7 fault=" + failedApply + "; wait":                                    false,
		"push variant=7 fault=" + failedApply + "; direct-push stack=job variant=7; rebase": false,
		"direct-push variant=7; remark":                                                     false,
		"push variant=7 steps=1; push stack=dns variant=7":                                  false,
		"push variant=7 stack=app":                                                          false, // dns reads it
	} {
		s := setup{AutoMerge: true, Routine: namedApply, Rules: rules{Approvals: 1, Owners: true, FourEyes: true}, Reads: map[string]string{"dns": "app"}}
		w := newWorld(s, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps(steps+"; wait", net)
		if w.failed() || (w.pulls[0].merge != nil) != merged {
			t.Errorf("after %s, merged must be %t:\n%s", steps, merged, w.log)
		}
	}
}

func TestRuleCountsAfterTheMerge(t *testing.T) {
	for steps, applied := range map[string]bool{
		"push variant=7; merge":                                true,
		"push variant=7; direct-rule variant=3 steps=1; merge": false,
		"push variant=7; merge steps=1; direct-push variant=7": false,
		"push variant=7; co-push user=cat variant=7; merge":    false,
	} {
		for _, onMerge := range []bool{true, false} {
			w := newWorld(setup{OnMerge: onMerge, Routine: namedApprove, Rules: rules{Approvals: 1}}, newMemory, &observer{log: &strings.Builder{}})
			w.takeSteps(steps+"; apply user=dan", net)
			if w.failed() || w.resources[net].matches(w.tip(mainBranch).stacks[net]) != applied {
				t.Errorf("after %s with on_merge %t, applied must be %t:\n%s", steps, onMerge, applied, w.log)
			}
		}
	}
}
