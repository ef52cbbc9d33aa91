//go:build integration && unix

package modeltest

import (
	"path"
	"slices"
	"strings"
)

// This file has the rules of a checkout whose assize.yaml lists its environments.

const (
	environmentSettings = "environments: [{name: dev, stacks: [dev]}, {name: prod, stacks: [prod]}]\n"
	environmentFlag     = "--environment="
)

// selectEnvironment narrows a command that has no stack arguments to the stacks of --environment.
func (w *world) selectEnvironment(c *command) {
	candidates := w.order
	if w.stacks[w.dir] != nil && !c.all {
		candidates = []string{w.dir}
	}
	c.named = c.verb == "discard"
	c.selected = w.stacksWhere(func(key string) bool {
		isPlanned := c.verb != "apply" || w.inRollout(key) || w.shown[key] != nil
		return w.listsEnvironments && path.Dir(key) == c.environment && slices.Contains(candidates, key) && isPlanned
	})
}

// counterpartOf returns the stack from which changes are promoted to key, or "".
func (w *world) counterpartOf(key string) string {
	name, inProduction := strings.CutPrefix(key, "prod/")
	earlier := w.stacks["dev/"+name]
	if !w.listsEnvironments || !inProduction || earlier == nil || slices.Contains(earlier.reads(), key) {
		return ""
	}
	return "dev/" + name
}

// hasPlainOrder reports whether only reads and environments order the stacks. Shared states and moves can reverse that order.
func (w *world) hasPlainOrder() bool {
	return !w.hasMoves() && !slices.ContainsFunc(w.order, func(key string) bool { return w.stacks[key].state != key })
}

// checkPromotion runs before the apply of a stack that the command does not name.
func (w *world) checkPromotion(p *plan) {
	c := w.running
	earlier := w.counterpartOf(p.stack)
	isHotfix := p.madeBy.alone && c.alone // the plan command has named the stack
	if earlier == "" || isHotfix || !w.hasPlainOrder() || !w.inRollout(earlier) || !w.inRollout(p.stack) {
		return
	}
	done := c.hasApplied(earlier) || c.plans[earlier] != nil && !c.plans[earlier].hasChanges()
	toBeDestroyed := w.shown[earlier] != nil && w.shown[earlier].destroy
	if w.left[earlier] && !w.separate[earlier] && !done && !toBeDestroyed {
		w.violate("order: production first", "%s was applied before %s", p.stack, earlier)
	}
}

// skipsUnfinishedCounterpart reports whether --environment leaves out a counterpart that may have failed in the last rollout.
func (w *world) skipsUnfinishedCounterpart(c *command) bool {
	return c.environment != "" && slices.ContainsFunc(c.selected, func(key string) bool {
		earlier := w.counterpartOf(key)
		return w.inRollout(earlier) && w.left[earlier]
	})
}

// checkFailureHolds checks that a failed apply has held only the stacks that come after the failed ones.
func (w *world) checkFailureHolds(c *command) {
	if !w.listsEnvironments || c.verb != "apply" || !c.sensible || !c.toolFailed || w.newest.destroy || !w.hasPlainOrder() {
		return
	}
	for _, p := range c.plans {
		if w.denies(p) {
			return
		}
	}

	var isHeld func(key string) bool
	isHeld = func(key string) bool {
		earlier := w.counterpartOf(key)
		return w.faults[key] != "" || slices.ContainsFunc(w.stacks[key].reads(), isHeld) || earlier != "" && isHeld(earlier)
	}
	for _, key := range c.selected {
		if w.left[key] && !isHeld(key) {
			w.violate("progress: needless hold", "%s was not applied, although it comes after no failed stack", key)
		}
	}
}

// promote edits a stack in both environments, and applies that to one of them after the other, or to all at once.
func (u *user) promote() {
	name := u.pick("net", "app")
	value := u.pick("blue", "green", "red")
	for _, environment := range environments {
		u.do("set", environment+"/"+name, "db", value)
	}
	u.do("set", u.pick(u.order...), "cache", value)
	u.focus = "dev/" + name
	u.do("assize plan --all")
	if u.chance(40) {
		u.do("fail", u.focus, u.pick("apply", "halfway", "lock"))
	}
	for percent := 100; u.chance(percent); percent = 60 {
		u.run("apply", u.pick("--all", "--all", environmentFlag+"dev", environmentFlag+"prod", "prod/*"))
	}
}
