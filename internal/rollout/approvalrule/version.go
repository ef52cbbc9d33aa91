package approvalrule

import (
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// A Step is the size of a version's change. It is "" if the version is the same, or if the value is no version.
type Step string

// The steps, in ascending order.
const (
	PatchStep Step = settings.PatchStep
	MinorStep Step = settings.MinorStep
	MajorStep Step = "major"
	OtherStep Step = "other" // it goes down, or the two versions cannot be compared
)

func (s Step) rank() int {
	return slices.Index([]Step{"", PatchStep, MinorStep, MajorStep, OtherStep}, s)
}

// findStepExcess completes a sentence about a version whose step exceeds the rule's max_step, or returns "".
func findStepExcess(rule settings.ApprovalRule, s Step) string {
	switch {
	case rule.MaxStep == "" || s.rank() <= Step(rule.MaxStep).rank():
		return ""
	case s == OtherStep:
		return "is not a step up to a comparable version (max_step)"
	}
	return "is a " + string(s) + " step, and max_step is " + rule.MaxStep
}

// versionText splits a version from what surrounds it, as in ~> 5.1, app:v1.2.3-alpine or 1.18.1-eksbuild.3.
var versionText = lazy.Regexp(`^((?:.*?[-:/_=<>^~\s])??v?)(\d{1,18}(?:\.\d{1,18}){0,2})([-+][\w.+-]*)?$`)

var digits = lazy.Regexp(`\d+`)

// A version is a parsed [versionText].
type version struct {
	prefix  string // without spaces
	numbers []int
	suffix  string
}

func parseVersion(text string) (_ version, valid bool) {
	text, _, _ = strings.Cut(strings.TrimSpace(text), "@sha256:")
	parts := versionText().FindStringSubmatch(text)
	if parts == nil {
		return version{}, false
	}
	return version{prefix: strings.Join(strings.Fields(parts[1]), ""), numbers: listNumbers(parts[2]), suffix: parts[3]}, true
}

func listNumbers(text string) (numbers []int) {
	for _, word := range digits().FindAllString(text, -1) {
		n, _ := strconv.Atoi(word) // a number that is too large counts as the largest
		numbers = append(numbers, n)
	}
	return numbers
}

// measureStep returns the step between two versions, or between two lists of constraints.
func measureStep(before, after string) (largest Step) {
	olds, nows := strings.Split(before, ","), strings.Split(after, ",")
	if len(olds) != len(nows) {
		return OtherStep
	}
	for i := range olds {
		if s := measureOneStep(olds[i], nows[i]); s.rank() > largest.rank() {
			largest = s
		}
	}
	return largest
}

func measureOneStep(before, after string) Step {
	if before == after {
		return ""
	}
	old, oldValid := parseVersion(before)
	now, nowValid := parseVersion(after)
	sameSuffix := digits().ReplaceAllString(old.suffix, "0") == digits().ReplaceAllString(now.suffix, "0")
	if !oldValid || !nowValid || old.prefix != now.prefix || len(old.numbers) != len(now.numbers) || !sameSuffix {
		return OtherStep
	}
	if slices.Compare(slices.Concat(old.numbers, listNumbers(old.suffix)), slices.Concat(now.numbers, listNumbers(now.suffix))) > 0 {
		return OtherStep
	}

	place := 0
	for place < len(old.numbers) && old.numbers[place] == now.numbers[place] {
		place++
	}
	if place == len(old.numbers) { // only the suffix or an image's digest differs
		return PatchStep
	}
	// Raising the bound < 6.0 to < 6.1 lets in 6.0, which is a major step.
	for old.prefix == "<" && place > 0 && !slices.ContainsFunc(old.numbers[place:], func(n int) bool { return n > 0 }) {
		place--
	}
	switch {
	case place == 0, place == 1 && old.numbers[0] == 0:
		return MajorStep
	case place == 1:
		return MinorStep
	}
	return PatchStep
}

// measureValueStep returns the step of an attribute whose name or whose old or new value says that it is a version, and
// otherwise "". A bare number does not say so, because it may be a count or a revision.
func measureValueStep(e compare.AttributeEdit) Step {
	looksLikeVersion := func(text string) bool {
		v, valid := parseVersion(text)
		return valid && (len(v.numbers) > 1 || strings.HasSuffix(v.prefix, "v"))
	}
	old, wasText := e.Before.(string)
	now, isText := e.After.(string)
	if !wasText {
		return ""
	}
	isNamed := isText && strings.HasSuffix(strings.ToLower(e.Path[len(e.Path)-1].Key), "version")
	if !isNamed && !looksLikeVersion(old) && !looksLikeVersion(now) {
		return ""
	}
	return measureStep(old, now)
}
