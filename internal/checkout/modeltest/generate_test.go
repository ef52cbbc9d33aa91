//go:build integration && unix

package modeltest

import (
	"math/rand/v2"
	"path"
	"slices"
	"strings"
)

// roundsPerHistory is the number of times that a user edits, plans and perhaps applies.
const roundsPerHistory = 6

// A user takes random steps. Most plans concern the last edit and most applies the last plan,
// because unrelated commands would nearly all be refused.
type user struct {
	*world
	random *rand.Rand
	focus  string   // the stack being worked on
	edits  []string // the kinds that this history uses; with few, they interact more often
}

func (u *user) work() {
	for range 4 {
		u.edits = append(u.edits, u.pick("set", "read", "replace", "remove", "move", "output", "output-id", "remove-output", "copy", "policy"))
	}

	if u.chance(20) {
		u.edits = []string{"set", "read", "output", "policy", "declare-move", "declare-move"}
	}
	for _, key := range u.order {
		if u.chance(35) {
			u.do("inputs", key)
		}
	}
	if u.chance(50) {
		u.do("list-environments")
	}
	for range roundsPerHistory {
		u.playRound()
	}
	u.do("settle")
}

func (u *user) playRound() {
	u.focus = u.pick(u.order...)
	if correction := u.nextCorrection(); correction != nil && u.chance(40) {
		u.do(correction...)
	}
	for range u.random.IntN(3) {
		u.editStack()
	}
	if u.chance(40) {
		u.do("cd", u.pick(".", "dev", "prod", path.Dir(u.focus), u.focus))
	}

	if u.chance(25) {
		u.look()
	}
	if u.listsEnvironments && u.chance(25) {
		u.promote()
		return
	}
	selection := u.pickSelection()
	if u.chance(10) {
		u.run("destroy --yes", selection)
		return
	}
	u.run(u.pick("plan", "plan", "plan", "plan --destroy"), selection)

	if u.chance(25) {
		u.askAssistant()
	}
	for u.chance(45) {
		u.digress()
	}
	for percent := 85; u.chance(percent); percent = 25 {
		u.run("apply", u.pick("", "", "", "--all", selection, selection, u.pickSelection()))
	}
}

// look plans several stacks after an edit of any of them, without the intent to apply.
func (u *user) look() {
	focus := u.focus
	u.focus = u.pick(u.order...)
	if u.chance(50) && !slices.Contains(u.edits, "declare-move") { // Assize refuses to replace an object while it moves
		u.do("replace", u.focus, u.pickName(sortedKeys(u.stacks[u.focus].resources), "db"))
	} else {
		u.editStack()
	}
	u.do(u.pick("assize", "assize", "assistant"), "plan --all")
	u.focus = focus
}

// askAssistant lets the second user plan, and now and then apply.
func (u *user) askAssistant() {
	selection := u.pick("--all", u.pickSelection())
	u.do("assistant", u.pick("plan", "plan", "plan", "plan --destroy"), selection)
	if u.chance(25) {
		u.do("assistant", u.pick("apply", "apply", "apply", "discard"), u.pick("", selection))
	}
}

// digress does something else between a plan and its apply.
func (u *user) digress() {
	u.focus = u.pick(u.order...)
	switch n := u.random.IntN(100); {
	case n < 25:
		u.editStack()
	case n < 45:
		u.editStack()
		u.run("plan", u.focus)
	case n < 75:
		u.run("plan", u.focus)
	case n < 82:
		u.run("plan --destroy", u.focus)
	case n < 92:
		u.run("apply", u.focus)
	default:
		u.do("assize discard", u.pick("", "", "--all", u.focus))
	}
}

func (u *user) pickSelection() string {
	if u.stacks[u.dir] != nil && u.chance(25) {
		return ""
	}
	folder := path.Dir(u.focus)
	if u.listsEnvironments && u.chance(30) {
		return u.pick("", "--all ") + environmentFlag + folder
	}
	return u.pick("--all", "**", "**", folder+"/*", folder+"/*", folder+"/**", "*/"+path.Base(u.focus), u.focus, u.focus, u.focus+" "+u.pick(u.order...))
}

func (u *user) editStack() {
	verb := u.pick(u.edits...)
	if reads := u.stacks[u.focus].reads(); strings.Contains(verb, "output") && len(reads) > 0 && u.chance(75) {
		u.focus = u.pick(reads...)
	}
	name := u.pickName(sortedKeys(u.stacks[u.focus].resources), "db")
	output := u.pickName(sortedKeys(u.stacks[u.focus].outputs), "zone")
	value := u.pick("blue", "green", forbidden)

	switch verb {
	case "set":
		u.do(verb, u.focus, name, value)
	case "read":
		upstream := u.pick(u.order[:max(1, slices.Index(u.order, u.focus))]...)
		u.do(verb, u.focus, name, upstream, u.pickName(sortedKeys(u.stacks[upstream].outputs), "zone"))
	case "replace", "remove":
		u.do(verb, u.focus, name)
	case "move":
		u.do(verb, u.focus, name, u.pick(u.order...))
		if u.chance(40) {
			u.do("forget", u.focus, name)
		}
	case "declare-move":
		u.do(verb, u.focus, name, u.pick(u.order...))
	case "output":
		u.do(verb, u.focus, output, value)
	case "output-id":
		u.do(verb, u.focus, output, name)
	case "remove-output":
		u.do(verb, u.focus, output)
	case "copy":
		u.copyStack()
	case "policy":
		u.do(verb, u.pick("none", "no-delete", "no-public", "no-public"))
	}
}

func (u *user) copyStack() {
	destination := u.pick("dev", "prod") + "/copy"
	u.do("copy", u.focus, destination)
	if u.stacks[destination] == nil { // the history has ended
		return
	}

	u.focus = destination
	if u.chance(35) {
		u.do("own-state", destination)
	}
	if u.chance(50) {
		u.editStack()
	}
}

// run runs a command, now and then with a failure of the tool.
func (u *user) run(verb, selection string) {
	if u.chance(15) {
		fault := u.pick("init", "state", "plan", "plan", "show")
		if !strings.HasPrefix(verb, "plan") {
			fault = u.pick(fault, "apply", "halfway", "lock")
		}
		u.do("fail", u.pick(u.focus, u.pick(u.order...)), fault)
	}
	u.do("assize", verb, selection)
}

func (u *user) do(words ...string) { u.step(strings.TrimSpace(strings.Join(words, " "))) }

func (u *user) chance(percent int) bool { return u.random.IntN(100) < percent }

func (u *user) pick(choices ...string) string { return choices[u.random.IntN(len(choices))] }

// pickName prefers an existing name.
func (u *user) pickName(existing []string, other string) string {
	if len(existing) == 0 || u.chance(20) {
		return other
	}
	return u.pick(existing...)
}
