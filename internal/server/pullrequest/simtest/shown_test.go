package simtest

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// This file checks that a command on the forge destroys or replaces only what a comment in the same place had shown
// before it. A plan that has merely ended on the server does not count.

// An earlyUser asks for an apply between the end of a plan and the comment that shows its destroy.
type earlyUser struct {
	name string
	lead time.Duration // before the comment
}

// expectEarlyUser makes a user act just before the next comment that has a new destroy.
func (w *world) expectEarlyUser(a action) bool {
	if w.early.name != "" {
		return false
	}
	w.early = earlyUser{users[a.User], time.Duration(1+a.Variant%6) * time.Second}
	w.logf("%s will not wait for the comment on the next destroy", w.early.name)
	return true
}

// beatComment runs before a body is written to a place that has shown the earlier texts.
func (w *world) beatComment(earlier []string, body string, ask func(user string)) {
	if w.early.name == "" || findMissing(readDestroys(body), readDestroys(earlier...)) == "" {
		return
	}
	user := w.early
	w.early = earlyUser{}
	w.count("outcome", "apply before its comment")
	ask(user.name)
	w.passTime(user.lead)
}

// showOnPull precedes each write of a comment on a pull request.
func (w *world) showOnPull(p *pull, body string) {
	w.beatComment(p.shown, body, func(user string) {
		if w.OnMerge && p.state().open && user != stranger {
			w.mergePull(p, user, false)
		} else {
			w.comment(p, user, "apply", "")
		}
	})
	p.shown = append(p.shown, body)
}

// showOnIssue precedes each write to an existing issue.
func (w *world) showOnIssue(number int, body string) {
	if w.early.name != "" {
		w.beatComment([]string{w.readIssue(number)}, body, func(user string) { w.commentOnIssue(number, user, "apply") })
	}
}

// readDestroys returns the destroys and replacements in the texts, in the form of [savedPlan.listDestroys].
func readDestroys(texts ...string) (destroys []string) {
	for _, text := range texts {
		var seen impression
		plans, preview, _ := strings.Cut(text, "### Preview of")
		seen.readStacks(strings.NewReplacer("[skipped]", "[planned]", "[held]", "[planned]").Replace(plans)) // a skipped stack's plan is shown too
		for _, line := range seen.destroys {
			words := strings.Fields(strings.ReplaceAll(line, ",", " "))
			destroys = append(destroys, describeDestroy(slotOf(words[0]), words[2], words[len(words)-1]))
		}

		// A preview has another layout, and destroys all that its stacks have.
		for slot, key := range slotNames {
			for _, address := range []string{"thing.main", "thing.extra"} {
				if strings.Contains(preview, "`"+key) && strings.Contains(preview, address) {
					destroys = append(destroys, describeDestroy(slot, "destroy", address))
				}
			}
		}
	}
	return destroys
}

func describeDestroy(slot int, verb, address string) string {
	return verb + " " + address + " of " + slotNames[slot]
}

func (p *savedPlan) listDestroys() (destroys []string) {
	if p.replaces {
		destroys = append(destroys, describeDestroy(p.slot, "replace", "thing.main"))
	}
	if p.before.main != 0 && p.after.main == 0 {
		destroys = append(destroys, describeDestroy(p.slot, "destroy", "thing.main"))
	}
	if p.before.extra != 0 && p.after.extra == 0 {
		destroys = append(destroys, describeDestroy(p.slot, "destroy", "thing.extra"))
	}
	return destroys
}

// findUnseenDestroy returns a destroy or replacement that the author of a request could not read of, or "". A user of
// the server reads the rollout itself.
func (r *request) findUnseenDestroy(p *savedPlan) string {
	destroys := p.listDestroys()
	if len(destroys) == 0 || (r.pull == nil && r.issue == 0) {
		return ""
	}
	return findMissing(destroys, readDestroys(r.shown...))
}

// The checker does not insist that an apply after an early command succeeds.
func TestEarlyCommandDestroysNothing(t *testing.T) {
	for _, tt := range []struct {
		name         string
		onMerge      bool
		steps, again string
	}{
		{name: "open pull request", steps: "push variant=9; tamper; EARLY; push variant=9", again: "apply"},
		{name: "replacement", steps: "push variant=9; EARLY; replace", again: "apply"},
		{name: "merge", onMerge: true, steps: "push variant=9; tamper; EARLY; push variant=9", again: "apply"},
		{name: "merged pull request", steps: "push variant=9; merge; tamper; EARLY; direct-push variant=9", again: "apply"},
		{name: "issue", steps: "direct-push variant=9; tamper; EARLY; direct-push variant=9", again: "apply-issue"},
	} {
		for _, early := range []string{"early", "early variant=5"} {
			w := newWorld(setup{OnMerge: tt.onMerge}, newMemory, &observer{log: &strings.Builder{}})
			w.takeSteps(strings.Replace(tt.steps, "EARLY", early, 1), dns)
			if w.failed() || w.early.name != "" || len(w.applies) > 0 {
				t.Errorf("%s: the early request must be made and refused:\n%s", tt.name, w.log)
				continue
			}
			w.takeSteps(tt.again, dns)
			if w.failed() || !slices.ContainsFunc(w.applies, func(a apply) bool { return len(a.listDestroys()) > 0 }) {
				t.Errorf("%s: the second request must be carried out:\n%s", tt.name, w.log)
			}
		}
	}
}
