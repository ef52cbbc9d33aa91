//go:build integration && unix

package modeltest

import "math/rand/v2"

// A pairUser takes a pair's random steps. A history moves either an object or a state.
type pairUser struct {
	user
	pair        *pair
	readdresses bool
}

func playPair(w *world, random *rand.Rand) {
	u := pairUser{user: user{random: random}, pair: newPair(w)}
	u.readdresses = u.chance(25)
	u.startMove()
	u.finishChange()
	for range 2 {
		u.startChange()
		u.finishChange()
	}
	u.pair.step("settle")
}

func replayPair(history []string) *world {
	return inNewWorld(func(w *world) {
		t := newPair(w)
		for _, line := range history {
			t.step(line)
		}
	})
}

func (u *pairUser) maybe(percent int, lines ...string) {
	if u.chance(percent) {
		for _, line := range lines {
			u.pair.step(line)
		}
	}
}

func (u *pairUser) pickStack() string {
	if u.readdresses {
		return pairStacks[0]
	}
	return u.pick(pairStacks...)
}

func (u *pairUser) startMove() {
	if u.readdresses {
		u.pair.step("readdress " + u.pickStack())
	} else {
		declarer := u.pair.here.tree.findDeclarer(moving)
		u.pair.step("move " + u.pick(u.pair.stacksWhere(func(key string) bool { return key != declarer })...))
	}

	mistake := "declare " + u.pick("misspelt", "wrong-stack", "unreadable")
	switch u.pick("late", "wrong", "right", "right", "right") {
	case "late":
		u.pair.step("plan --base=main")
		u.pair.step(u.pick("follow", "follow", mistake))
		u.pair.step("apply " + u.pick("--all", u.pickStack()))
	case "wrong":
		u.pair.step(mistake)
		u.planAndApply()
	}
	u.pair.step("declare")
}

func (u *pairUser) startChange() {
	u.maybe(45, "switch", u.pick("fetch", "fetch", "pull"))
	switch edit := u.pick("move", "revert", "drop-entries", "delete", "hotfix", "fetch"); edit {
	case "move":
		u.startMove()
	case "delete", "hotfix":
		if !u.readdresses { // a state moves whole
			u.pair.step(edit + " " + u.pickStack())
		}
	default:
		u.pair.step(edit)
	}
}

func (u *pairUser) finishChange() {
	if u.chance(70) {
		u.planAndApply()
		u.maybe(30, "follow")
	}
	u.maybe(80, "merge")
}

func (u *pairUser) planAndApply() {
	selection := u.pick("--all", "--base=main", u.pickStack())
	u.pair.step("plan " + selection)
	if selection == "--base=main" {
		selection = "--all"
	}
	u.pair.step("apply " + selection)
}
