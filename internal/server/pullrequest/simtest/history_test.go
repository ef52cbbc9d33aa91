package simtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

const historyLength = 30

type history struct {
	setup
	actions []action
}

// weights are the relative frequencies of the actions. Following the suggested step takes a history deep.
var weights = map[string]int{
	"push": 14, "force-push": 4, "update": 12, "delete": 3, "rename": 2, "move": 8, "policy": 2, "owners": 2, "settings": 2, "stack-settings": 3, "grant": 3, "append": 4, "remark": 3, "keep-both": 12, "promote": 6,
	"co-push": 3, "rebase": 4, "draft": 2, "request-changes": 4, "block": 2, "lint": 2, "scan": 1, "revert": 4, "same-commit": 6, "late-push": 4,
	"retarget": 2, "approve": 16, "dismiss": 6, "ci": 3, "merge": 10, "close": 4, "reopen": 25, "direct-push": 3, "follow": 70,
	"plan": 4, "apply": 16, "approve-comment": 3, "unlock": 3, "reset": 2, "help": 1, "cancel": 8, "destroy": 4, "target": 1, "replace": 1,
	"import": 1, "state-rm": 1, "override": 2, "force-unlock": 1, "skip": 6, "apply-except": 3,
	"approve-branch": 4, "apply-branch": 5, "plan-branch": 1, "follow-branch": 8,
	"lock": 1, "release": 10, "drift": 1, "tamper": 2, "wait": 3, "backup": 2, "restore": 6,
}

var actionNames = slices.Sorted(maps.Keys(weights))

func generateSetup(r *rand.Rand) setup {
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	s := setup{Reads: map[string]string{}, After: map[string]string{}, Policy: r.IntN(3), OnMerge: oneIn(2), EnvBranch: oneIn(3), WithholdSecrets: oneIn(6),
		Linked: oneIn(5), Replan: oneIn(8), WaitForChecks: oneIn(2),
		DNSApprovals: r.IntN(2), EnvOnly: oneIn(2),
		Rules: rules{Approvals: r.IntN(2), Owners: oneIn(5), FourEyes: oneIn(4), Checks: oneIn(5), Teams: oneIn(6), Mergeable: !oneIn(3), AllChecks: oneIn(5)}}
	if oneIn(12) {
		s.Trial = 1 + r.IntN(12)
	}
	s.AutoMerge = !s.OnMerge && oneIn(3)
	for slot := app; slot < ext; slot++ {
		if oneIn(2) {
			s.Reads[slotNames[slot]] = slotNames[r.IntN(slot)]
		} else if oneIn(2) {
			s.After[slotNames[slot]] = slotNames[r.IntN(slot)]
		}
	}
	s.GitLab, s.KeepPlans = oneIn(3), oneIn(2)
	s.Moves = oneIn(5)
	s.UpToDate, s.KeepApprovals = oneIn(5), oneIn(2)
	s.MergeWhenReady = s.AutoMerge && oneIn(2)
	s.NoSignIn, s.OmitsDefaults = oneIn(2), oneIn(2)
	return s
}

// runSeed generates a history while it runs it, so that each of its actions is possible. Every
// history leaves out some actions, stacks and faults, which makes combinations of the others more likely.
func runSeed(seed int, open func(setup, time.Time) database, o *observer) *world {
	r := rand.New(rand.NewPCG(uint64(seed), 1))
	var w *world
	s := generateSetup(r)
	s.Environments = seed%3 == 0
	s.PerSecret = seed/7%2 == 0
	ruleChoices := addRule(seed, &s)
	causeChoices := addCauses(seed, &s)
	issueChoices := addIssues(seed, &s)
	outputChoices := addOutputs(seed, &s)
	if seed%2 == 0 {
		c := conditions[seed/2%len(conditions)]
		w = newWorld(c.adjust(s), open, o)
		w.breakCondition(c, r.IntN(job), r.IntN(4) == 0)
	} else {
		w = newWorld(s, open, o)
	}
	releaseChoices, firstSteps := addReleases(seed)
	w.takeSteps(firstSteps, net)
	choices := slices.Concat(ruleChoices, causeChoices, issueChoices, outputChoices, releaseChoices, addTiming(seed))
	for _, name := range actionNames {
		if name == "push" || r.IntN(4) > 0 {
			choices = append(choices, slices.Repeat([]string{name}, weights[name])...)
		}
	}
	seats, faultRate, hasteRate := 1+r.IntN(len(w.seats)), r.IntN(7), r.IntN(8)
	stacks, kinds := r.Perm(slots)[:2+r.IntN(3)], r.Perm(len(faults))[:1+r.IntN(5)]
	if ruleChoices != nil || outputChoices != nil {
		stacks = append(stacks, net, net, app, app)
	}

	w.script = func() (action, bool) {
		a := action{Do: choices[r.IntN(len(choices))], Seat: r.IntN(seats), User: r.IntN(len(users)), Stack: stacks[r.IntN(len(stacks))], Variant: r.IntN(18), Order: r.IntN(100)}
		if comments[a.Do] != "" && (users[a.User] == "fay" || users[a.User] == "gus") { // they stay free to approve
			a.User -= 3
		}
		if r.IntN(10) < faultRate {
			a.Fault, a.At = faults[kinds[r.IntN(len(kinds))]], r.IntN(1+r.IntN(32))
		}
		if r.IntN(10) < hasteRate {
			a.Steps = 1 + r.IntN(1+r.IntN(12))
		}
		return a, len(w.taken) < historyLength
	}
	w.runScript()
	return w
}

func (w *world) runScript() {
	for w.takeAction() {
	}
	w.finish()
}

func scriptOf(left ...action) func() (action, bool) {
	return func() (a action, more bool) {
		if len(left) == 0 {
			return a, false
		}
		a, left = left[0], left[1:]
		return a, true
	}
}

func (h history) replay(open func(setup, time.Time) database, o *observer) *world {
	w := newWorld(h.setup, open, o)
	w.script = scriptOf(h.actions...)
	w.runScript()
	return w
}

// shrink removes actions, faults and settings for as long as the same rule is broken.
func (h history) shrink(rule string) history {
	try := func(change func(*history)) {
		next := history{h.setup, slices.Clone(h.actions)}
		next.Reads = maps.Clone(h.Reads)
		change(&next)
		if !reflect.DeepEqual(next, h) && next.replay(newMemory, &observer{}).violation.rule == rule {
			h = next
		}
	}

	for before := ""; before != h.String(); {
		before = h.String()
		for _, n := range []int{4, 2, 1} {
			for i := len(h.actions) - n; i >= 0; i = min(i-1, len(h.actions)-n) {
				try(func(h *history) { h.actions = slices.Delete(h.actions, i, i+n) })
			}
		}
		for i := range h.actions {
			for field := 1; field < reflect.TypeFor[action]().NumField(); field++ {
				try(func(h *history) { reflect.ValueOf(&h.actions[i]).Elem().Field(field).SetZero() })
			}
		}
		for field := range reflect.TypeFor[setup]().NumField() {
			try(func(h *history) { reflect.ValueOf(&h.setup).Elem().Field(field).SetZero() })
		}
		for field := range reflect.TypeFor[rules]().NumField() {
			try(func(h *history) { reflect.ValueOf(&h.Rules).Elem().Field(field).SetZero() })
		}
		for _, name := range slotNames {
			try(func(h *history) { delete(h.Reads, name) })
		}
	}
	return h
}

// An option is a number in an action. Some are written as names.
type option struct {
	name  string
	value *int
	names []string
}

func (a *action) options() []option {
	return []option{{"author", &a.Seat, users}, {"user", &a.User, users}, {"stack", &a.Stack, slotNames[:]}, {"variant", &a.Variant, nil},
		{"at", &a.At, nil}, {"steps", &a.Steps, nil}, {"order", &a.Order, nil}}
}

// String returns the format of the files in testdata: the setup, then one action on each line.
func (h history) String() string {
	text, err := json.Marshal(h.setup)
	must(err)
	for _, a := range h.actions {
		text = fmt.Appendf(text, "\n%s", a.Do)
		if a.Fault != "" {
			text = fmt.Appendf(text, " fault=%s", a.Fault)
		}
		for _, o := range a.options() {
			if *o.value != 0 && o.names != nil {
				text = fmt.Appendf(text, " %s=%s", o.name, o.names[*o.value])
			} else if *o.value != 0 {
				text = fmt.Appendf(text, " %s=%d", o.name, *o.value)
			}
		}
	}
	return string(text)
}

func parseHistory(text string) (h history, err error) {
	for line := range strings.Lines(text) {
		switch words := strings.Fields(line); {
		case len(words) == 0 || words[0] == "#":
		case line[0] == '{':
			err = errors.Join(err, json.Unmarshal([]byte(line), &h.setup))
		default:
			a, valid := parseAction(words)
			if !valid {
				return h, fmt.Errorf("invalid action %q", line)
			}
			h.actions = append(h.actions, a)
		}
	}
	return h, err
}

func parseAction(words []string) (a action, valid bool) {
	a.Do = words[0]
	options := a.options()
	for _, word := range words[1:] {
		name, text, _ := strings.Cut(word, "=")
		i := slices.IndexFunc(options, func(o option) bool { return o.name == name })
		switch number, err := strconv.Atoi(text); {
		case name == "fault" && slices.Contains(faults, text):
			a.Fault = text
		case i >= 0 && slices.Contains(options[i].names, text):
			*options[i].value = slices.Index(options[i].names, text)
		case i >= 0 && err == nil:
			*options[i].value = number
		default:
			return a, false
		}
	}
	return a, weights[a.Do]+ruleWeights[a.Do]+causeWeights[a.Do]+issueWeights[a.Do]+timingWeights[a.Do]+outputWeights[a.Do]+releaseWeights[a.Do] > 0
}
