package simtest

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
)

// This file adds releases to the model. The checker finds them in the forge's history, and knows from the cloud's record
// which of them each stack has received.

// releaseWeights are the further actions of the histories that begin with a release.
var releaseWeights = map[string]int{"skip": 16, "merge": 12, "push": 14, "promote-issue": 5, "promote-branch": 5, "promote-pull": 4, "apply-issue": 4, "drift": 2}

// addReleases extends a fifth of the histories. It has random numbers of its own. It also returns their first steps.
func addReleases(seed int) (choices []string, steps string) {
	r := rand.New(rand.NewPCG(uint64(seed), 6))
	if r.IntN(5) != 0 {
		return nil, ""
	}
	for _, name := range []string{"skip", "merge", "push", "promote-issue", "promote-branch", "promote-pull", "apply-issue", "drift"} {
		choices = append(choices, slices.Repeat([]string{name}, releaseWeights[name])...)
	}
	stack := slotNames[r.IntN(job)]
	for _, author := range []string{"cat", "bob"}[:1+r.IntN(2)] {
		by := fmt.Sprintf(" author=%s stack=%s", author, stack)
		steps += fmt.Sprintf("push%[1]s variant=%[2]d; review%[1]s; skip%[1]s user=dan; merge%[1]s user=dan; ", by, 5+2*r.IntN(2))
	}
	return choices, steps
}

// A release is a merged change of one resource, which its pull request has skipped.
type release struct {
	pull *pull
	slot int
	read func(objects) value // selects the resource
}

func (f stackFiles) declares() objects { return objects{main: f.main, extra: f.extra} }

// noteReleases runs at the merge of a pull request.
func (w *world) noteReleases(p *pull) {
	for slot, files := range p.merge.stacks[:ext] {
		before := p.merge.parent.stacks[slot]
		if files.key == "" || w.branchOf(slot) != p.state().base || !w.isSkipped(p, files.key) || w.mayBeOvertaken(p, slot) {
			continue
		}
		for _, read := range []func(objects) value{func(o objects) value { return o.main }, func(o objects) value { return o.extra }} {
			if wanted := read(files.declares()); wanted != read(before.declares()) && wanted != read(w.resources[slot]) {
				w.releases = append(w.releases, release{p, slot, read})
			}
		}
	}
}

// mayBeOvertaken reports whether a later environment may get a pull request's change, so that a skipped stack is only behind.
func (w *world) mayBeOvertaken(p *pull, slot int) bool {
	return w.Environments && slices.ContainsFunc(w.listConcerned(p), func(later int) bool { return later > slot })
}

// isOutstanding reports whether a stack has lacked a release, or what was built on it, ever since the merge.
func (w *world) isOutstanding(x release) bool {
	p := x.pull
	now := x.read(w.resources[x.slot])
	for _, entry := range *w.branches[w.branchOf(x.slot)] {
		then := now
		if i := slices.IndexFunc(w.applies, func(a apply) bool { return a.slot == x.slot && a.at > entry.since }); i >= 0 {
			then = x.read(w.applies[i].before)
		}
		files := entry.value.stacks[x.slot]
		if declared := x.read(files.declares()); entry.since >= p.merged && (files.key == "" || declared == now || declared == then) {
			return false
		}
	}
	changes := func(a apply) bool {
		return a.slot == x.slot && a.at > p.merged && x.read(a.before) != x.read(a.after) && x.read(a.after) != x.read(p.merge.parent.stacks[x.slot].declares())
	}
	isWithdrawn := !w.isSkipped(p, p.merge.stacks[x.slot].key)
	return !isWithdrawn && !slices.ContainsFunc(w.applies, changes) && !w.tampered[x.slot]
}

func (r *request) promotes(x release) bool {
	names := r.pull == x.pull || slices.Contains(r.releases, x.pull.number)
	isPlanned := r.asks("plan", x.slot) && slices.Contains(r.releases, x.pull.number)
	return isPlanned || (names && r.asks("apply", x.slot) && r.at > x.pull.merged)
}

// checkReleases checks that an apply ships only the releases that its requester has promoted. After a promotion has
// started, anyone may finish it.
func (w *world) checkReleases(a apply) {
	for _, x := range w.releases {
		if x.slot != a.slot || a.destroys || !a.commit.contains(x.pull.merge) || !w.isOutstanding(x) {
			continue
		}
		if x.read(a.before) == x.read(a.after) {
			w.count("outcome", "release passed")
			continue
		}
		isPromoted := func(r *request) bool {
			hasStarted := func(p *savedPlan) bool { return p.slot == a.slot && p.requester == r.user && p.released >= r.at }
			if r.verb == "plan" {
				return r.promotes(x) && r.pull == a.pull
			}
			return r.promotes(x) && slices.ContainsFunc(w.plans, hasStarted)
		}
		switch {
		case slices.ContainsFunc(w.requests, isPromoted):
			w.count("outcome", "release promoted")
		case w.exempt(newsOnItsWay, a.decided <= x.pull.merged):
		default:
			w.violate("release: promotion", "%s gets #%d, which nobody has promoted", a.key, x.pull.number)
		}
	}
}

// checkReleaseList runs whenever the server has caught up. The branch must list every release that a stack lacks.
func (w *world) checkReleaseList() {
	for _, x := range w.releases {
		r := w.branchRollout(w.branchOf(x.slot))
		isAsked := slices.ContainsFunc(w.requests, func(r *request) bool { return r.promotes(x) })
		if !r.IsLive() || r.Busy() || r.Error != "" || isAsked || !w.isOutstanding(x) || w.waitsForMerge(w.branchOf(x.slot)) {
			continue
		}
		if !slices.ContainsFunc(r.Releases, func(listed v1.Release) bool { return listed.PullRequest.Number == x.pull.number }) {
			w.violate("release: lost", "%s lacks #%d, and the branch does not list it", slotNames[x.slot], x.pull.number)
		}
	}
}

// mayBeHeld reports whether a merged pull request may have skipped a stack.
func (w *world) mayBeHeld(slot int) bool {
	return slices.ContainsFunc(w.pulls, func(p *pull) bool {
		follows := func(r *request) bool { // a destroy reverses the order
			return r.pull == p && r.verb == "destroy" && r.slot != noSlot && w.upstreamOf(r.slot) == slot && w.maySkip(p, r.slot)
		}
		return p.merge != nil && (w.maySkip(p, slot) || slices.ContainsFunc(w.requests, follows))
	})
}

// hasOwnChanges reports whether a stack has the resources in which two versions of its files differ.
func (w *world) hasOwnChanges(slot int, files, before stackFiles) bool {
	now := w.resources[slot]
	return (files.main == before.main || now.main == files.main) && (files.extra == before.extra || now.extra == files.extra)
}

// isPassedByMerges reports whether a pull request has shown an apply's changes and may have skipped them, and only
// merges have changed the stack since.
func (w *world) isPassedByMerges(p *pull, a apply) bool {
	for _, entry := range *w.branches[p.state().base] {
		c := entry.value
		isMerge := slices.ContainsFunc(w.pulls, func(other *pull) bool { return other.merge == c })
		if entry.since > p.merged && !isMerge && a.commit.contains(c) && c.stacks[a.slot] != c.parent.stacks[a.slot] {
			return false
		}
	}
	return w.maySkip(p, a.slot) && w.wasShown(a, p, a.at)
}

// isPromotionInTurn reports whether an apply has the commit of a release that someone has promoted.
func (w *world) isPromotionInTurn(a apply) bool {
	return slices.ContainsFunc(w.requests, func(r *request) bool {
		return slices.ContainsFunc(w.pulls, func(p *pull) bool {
			return a.pull == nil && p.merge == a.commit && w.maySkip(p, a.slot) && r.promotes(release{pull: p, slot: a.slot})
		})
	})
}

var releaseFlag = regexp.MustCompile(`--release (\d+)`)

func formatReleases(numbers []int) (flags string) {
	for _, number := range numbers {
		flags += " --release " + strconv.Itoa(number)
	}
	return flags
}

// readReleases returns the releases that a text offers to promote.
func readReleases(text string) (numbers []int) {
	for _, match := range releaseFlag.FindAllStringSubmatch(text, -1) {
		number, _ := strconv.Atoi(match[1])
		numbers = append(numbers, number)
	}
	return slices.Compact(slices.Sorted(slices.Values(numbers)))
}

// listReleases returns the releases that assize rollout list shows for a branch.
func (w *world) listReleases(branch string) (numbers []int) {
	if r := w.branchRollout(branch); r != nil {
		for _, x := range r.Releases {
			numbers = append(numbers, x.PullRequest.Number)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(numbers)))
}

// promote asks for one of a branch's releases, or for all.
func (w *world) promote(a action) bool {
	branch := w.branchOf(a.Stack)
	numbers := w.listReleases(branch)
	if len(numbers) == 0 {
		return false
	}
	if i := a.Variant % (len(numbers) + 1); i < len(numbers) {
		numbers = numbers[i : i+1]
	}
	if p := w.seats[a.Seat]; a.Do == "promote-pull" {
		if p == nil || !p.state().open || !p.state().head.has(a.Stack) {
			return false
		}
		w.comment(p, users[a.User], "plan", p.state().head.stacks[a.Stack].key, numbers...)
		return true
	}
	if a.Do == "promote-branch" {
		return w.commandBranch(branch, users[a.User], "apply", numbers...)
	}
	issue := w.findOwnIssue(branch)
	if issue != 0 {
		w.commentOnIssue(issue, users[a.User], "apply", numbers...)
	}
	return issue != 0
}

// The checker excuses any refusal while a branch has pending changes, so it would miss these. The release changes extra.
func TestOtherWorkPassesARelease(t *testing.T) {
	const release = "push variant=5; review; skip user=dan; merge user=dan; "
	const hotfix = "push author=bob variant=7; review author=bob; APPLY; "
	const second = "push author=cat variant=7; review author=cat; skip author=cat user=dan; merge author=cat user=dan; "
	for _, tt := range []struct {
		name, steps       string
		hasMain, hasExtra bool // of the branch's tip
	}{
		{name: "held", steps: "wait", hasMain: true},
		{name: "a bare apply on the server", steps: "approve-branch user=fay; apply-branch user=dan", hasMain: true},
		{name: "a bare apply on the issue", steps: "approve-issue user=fay; apply-issue user=dan", hasMain: true},
		{name: "a named stack", steps: "push author=bob stack=net variant=7; plan author=bob variant=1; review author=bob; APPLY", hasMain: true},
		{name: "a drift check", steps: "drift", hasMain: true},
		{name: "a promotion", steps: "apply user=dan", hasMain: true, hasExtra: true},
		{name: "a promotion on the issue", steps: "promote-issue user=dan", hasMain: true, hasExtra: true},
		{name: "a promotion on the server", steps: "promote-branch user=dan", hasMain: true, hasExtra: true},
		{name: "a promotion with another pull request", steps: "push author=bob variant=7; promote-pull author=bob; review author=bob; APPLY", hasMain: true, hasExtra: true},
		{name: "a withdrawn promotion", steps: "push author=bob variant=7; promote-pull author=bob; reset author=bob; review author=bob; APPLY", hasMain: true},
		{name: "a hotfix", steps: hotfix, hasMain: true},
		{name: "a promotion after a hotfix", steps: hotfix + "apply user=dan", hasMain: true, hasExtra: true},
		{name: "a hotfix of the same resource", steps: strings.Replace(hotfix, "variant=7", "variant=5", 1), hasMain: true},
		{name: "a rename", steps: "rename author=bob; review author=bob; merge author=bob user=dan; approve-branch user=fay; apply-branch user=dan", hasMain: true},
		{name: "the later of two releases", steps: second + "apply author=cat user=dan"},
		{name: "both releases", steps: second + "approve-issue user=fay; promote-issue user=dan variant=2", hasMain: true, hasExtra: true},
		{name: "the earlier of two releases", steps: second + "apply user=dan; wait; apply user=dan", hasExtra: true},
	} {
		for apply, onMerge := range map[string]bool{"apply author=bob user=dan; merge author=bob user=dan": false, "merge author=bob user=dan": true} {
			w := newWorld(setup{OnMerge: onMerge, Rules: rules{Approvals: 1}}, newMemory, &observer{log: &strings.Builder{}})
			w.takeSteps(release+strings.ReplaceAll(tt.steps, "APPLY", apply), dns)
			has, tip := w.resources[dns], w.tip(mainBranch).stacks[dns]
			if w.failed() || (has.main == tip.main) != tt.hasMain || (has.extra != 0) != tt.hasExtra {
				t.Errorf("%s, with on_merge %t: the stack has %v:\n%s", tt.name, onMerge, has, w.log)
			} else if w.finish(); w.failed() {
				t.Errorf("%s, with on_merge %t:\n%s", tt.name, onMerge, w.log)
			}
		}
	}
}

// A branch's record from before holds has only the pending stack, and the merged pull request has the skip.
func TestStoredSkipBecomesAHold(t *testing.T) {
	for steps, isPromoted := range map[string]bool{
		"apply-branch user=dan":                        false,
		"apply-issue user=dan":                         false,
		"push author=bob variant=7; apply author=bob":  false,
		"direct-push variant=7; apply-branch user=dan": false,
		"plan-branch; apply user=dan":                  true,
	} {
		w := newWorld(setup{}, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps("push variant=5; skip; merge", dns)
		db := w.db.(*memory)
		branch := &db.queryRecord(db.findSubject(subjectOf(mainBranch))).Push
		branch.KnowsHolds, branch.Pending["dns"].Holds = false, nil
		stored := db.rollouts[db.rolloutOf(subjectOf(mainBranch))]
		stored.Members.SetSkips(nil)
		stored.ObserveReleases(nil)
		releases := w.releases
		w.releases = nil // the branch lists it only after its next pass

		w.takeSteps(steps, dns)
		if w.failed() || len(releases) != 1 || (w.resources[dns].extra != 0) != isPromoted {
			t.Errorf("after %s, promoted must be %t:\n%s", steps, isPromoted, w.log)
		}
	}
}

func TestPromotionFollowsTheEnvironments(t *testing.T) {
	const release = "push stack=app variant=7; push variant=7; skip stack=app; skip; merge; "
	const other = "push author=bob stack=net variant=7; promote-pull author=bob; "
	for steps, want := range map[string]struct {
		applies int
		comment string
	}{
		"apply variant=1": {0, ""},
		"apply stack=app variant=1; apply variant=1": {2, ""},
		"apply":                    {2, ""},
		other + "apply author=bob": {0, "comment `assize plan app dns --release 1`"},
		other + "promote-pull author=bob stack=app; apply author=bob": {3, "the plan of dns promotes #1"},
	} {
		w := newWorld(setup{Environments: true}, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps(release+steps, dns)
		text := w.pulls[len(w.pulls)-1].sticky()
		if w.failed() || len(w.applies) != want.applies || !strings.Contains(text+strings.ReplaceAll(text, "`", ""), want.comment) {
			t.Errorf("after %s, want %+v:\n%s\n%s", steps, want, text, w.log)
		}
	}
}
