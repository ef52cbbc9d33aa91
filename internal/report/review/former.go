package review

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file finds the old values that a plan replaces with secrets. No plan marks such a value as sensitive, but it may be
// the previous version of a rotated secret, which is in use until the apply.

// formerMin is the least length at which an old value that a secret replaces is also masked elsewhere in the plan. Shorter
// values are usually placeholders, and too common to search for.
const formerMin = 8

const formerNote = "a secret may replace it"

// withFormerSecrets returns a builder that also masks every copy of the old values that the plans replace with secrets.
func (b builder) withFormerSecrets() builder {
	var former []string
	replaced := map[string][]string{}
	for _, p := range b.plans {
		for i := range p.Changes {
			if c := &p.Changes[i]; c.Action != plan.NoOp && c.Before != nil && c.After != nil {
				own := b.forChange(c)
				found := own.replacedTexts(side{c.Before, nil, c.BeforeSensitive, true}, side{c.After, c.AfterUnknown, c.AfterSensitive, true})
				found = slices.DeleteFunc(found, func(text string) bool { return len(text) < formerMin || own.holdsSecret(text) })
				former = append(former, found...)
				replaced[c.Address] = append(replaced[c.Address], found...)
			}
		}
	}
	if len(former) > 0 {
		b.plans = append(slices.Clip(b.plans), b.plans[0].WithReplaced(former))
		b.replaced = replaced
	}
	return b
}

// WithFormerSecrets returns a copy of p that masks what a diff of p would: also the old values that it replaces with secrets.
func WithFormerSecrets(p *plan.Plan) *plan.Plan {
	// The search is slow, and a state keeps the marks of all former secrets but those of dependencies.
	if !p.ReadsSecrets() {
		return p
	}
	b := builder{plans: []*plan.Plan{p}, blocks: p.Configuration()}.withFormerSecrets()
	return b.plans[len(b.plans)-1]
}

// replacedTexts returns the strings and keys in the old value that the new value replaces with a secret.
func (b builder) replacedTexts(before, after side) (texts []string) {
	if !before.exists || !after.exists || before.isSensitive() || sameValue(before.value, after.value) {
		return nil
	}
	old, isText := before.value.(string)
	switch {
	case after.isSensitive():
		return markedTexts(before.value, true)
	case bothAbsentOr[map[string]any](before, after):
		texts = b.replacedKeys(before, after)
		for _, name := range fieldNames(before) {
			texts = append(texts, b.replacedTexts(before.fieldSide(name), after.fieldSide(name))...)
		}
	case !b.isSensitive(side{}, after):
	case bothAbsentOr[[]any](before, after):
		old, next := before.elementSides(), after.elementSides()
		matches := b.matchElements(old, next)
		for i, marks := range b.replacedElements(old, next, matches) {
			texts = append(texts, markedTexts(old[i].value, marks)...)
		}
		for _, m := range matches {
			if m.old >= 0 && m.next >= 0 {
				texts = append(texts, b.replacedTexts(old[m.old], next[m.next])...)
			}
		}
	case bothAbsentOr[string](before, after):
		return b.replacedInText(before, after)
	case isText && !isStructured(before):
		return []string{old}
	}
	return texts
}

// markedTexts returns the strings in v that marks calls sensitive. It includes the keys of sensitive objects, except keys
// that are a plain lower-case word.
func markedTexts(v, marks any) (texts []string) {
	if !mark.Any(marks) {
		return nil
	}
	s := side{value: v, sensitive: marks, exists: true}
	if text, ok := v.(string); ok {
		return []string{text}
	}
	for _, name := range fieldNames(s) {
		if s.isSensitive() && !isLowerWord(name) {
			texts = append(texts, name)
		}
		field := s.fieldSide(name)
		texts = append(texts, markedTexts(field.value, field.sensitive)...)
	}
	for _, e := range s.elementSides() {
		texts = append(texts, markedTexts(e.value, e.sensitive)...)
	}
	return texts
}

// replacedInText is [builder.replacedTexts] for an unmarked text that holds a secret.
func (b builder) replacedInText(before, after side) (texts []string) {
	if old, next, ok := decodeBase64Sides(before, after); ok {
		before, after = old, next
	}
	if old, next, ok := decodeBoth(decodeJSON, before, after); ok && old.isCollection() && next.isCollection() {
		return b.replacedTexts(old, next)
	}
	if !isStructured(before) {
		texts = []string{before.value.(string)}
	}
	old, _ := splitLines(before)
	next, _ := splitLines(after)
	for _, found := range b.replacedInLines(old, next) {
		texts = append(texts, found...)
	}
	return texts
}

var (
	maskedPart = lazy.Regexp(`\(sensitive\)|\*\*\*`)
	// lastLabel matches the end of a text that introduces a value, such as `password: "`.
	lastLabel = lazy.Regexp(`[\w.-]+\W+$`)
)

// replacedInLines finds the old values that secrets replace in a text of several lines. If an added line has a secret after
// a label such as `password: `, the result has the text after that label in each removed line, keyed by that line.
func (b builder) replacedInLines(old, next []string) map[string][]string {
	ends := map[string]string{} // for each label, the character that follows its secret, if any
	for _, line := range withoutAny(next, old) {
		parts := maskedPart().Split(b.redactEncoded(b.redactText(line)), -1)
		for i := 1; i < len(parts) && parts[0] != line && b.holdsSecret(line) && len(ends) < candidatesMax; i++ {
			if label := strings.TrimRight(lastLabel().FindString(parts[i-1]), `"'`); label != "" {
				rest := strings.TrimLeft(parts[i], `"'`)
				ends[label] = rest[:min(1, len(rest))]
			}
		}
	}
	found := map[string][]string{}
	for _, line := range withoutAny(old, next) {
		for label, end := range ends {
			start, text, ok := strings.Cut(line, label)
			if end != "" {
				text, _, _ = strings.Cut(text, end)
			}
			if text = strings.Trim(text, "\"' \r"); ok && text != "" && !(start != "" && isWord(start[len(start)-1:])) && !b.holdsSecret(text) {
				found[line] = append(found[line], text)
			}
		}
	}
	return found
}

// withoutAny returns the strings in list that are not in other.
func withoutAny(list, other []string) []string {
	has := make(map[string]bool, len(other))
	for _, text := range other {
		has[text] = true
	}
	return slices.DeleteFunc(slices.Clone(list), func(text string) bool { return has[text] })
}

// replacedKeys returns the keys that an object loses while it gains a key that holds a secret. Any of them could be the
// previous version of that secret.
func (b builder) replacedKeys(before, after side) []string {
	old, _ := before.value.(map[string]any)
	next, _ := after.value.(map[string]any)
	var removed []string
	for name := range old {
		if _, kept := next[name]; !kept && !after.fieldSide(name).exists {
			removed = append(removed, name)
		}
	}
	if len(removed) == 0 || next == nil {
		return nil
	}
	plain := slices.DeleteFunc(slices.Clone(removed), b.isSecretKey)
	// Gained counts the added secret keys, less one for each removed key that is already known to be a secret.
	gained := len(plain) - len(removed)
	for _, name := range fieldNames(after) {
		if _, kept := old[name]; !kept && b.isSecretKey(name) {
			gained++
		}
	}
	if gained <= 0 {
		return nil
	}
	slices.Sort(plain)
	return plain
}

func (b builder) isSecretKey(name string) bool { return !b.isOrdinaryName(name) && b.holdsSecret(name) }

// replacedElements returns sensitive marks, by old index, for the parts of removed list elements that an added secret may
// replace. The secret may be in the same run of changed elements or at the same index, or, as in a set, anywhere.
func (b builder) replacedElements(old, next []side, matches []match) map[int]any {
	isRemoved, isAdded := func(m match) bool { return m.next < 0 }, func(m match) bool { return m.old < 0 }
	if !slices.ContainsFunc(matches, isRemoved) {
		return nil
	}
	secrets, gained := map[int]bool{}, 0
	var scalars []side
	for _, m := range matches {
		if isAdded(m) && b.isSensitive(side{}, next[m.next]) {
			secrets[m.next], gained = true, gained+1
			if !next[m.next].isCollection() && len(scalars) < candidatesMax {
				scalars = append(scalars, next[m.next])
			}
		}
	}
	for _, m := range matches {
		if gained > 0 && isRemoved(m) && !old[m.old].isCollection() && b.isSensitive(old[m.old], side{}) {
			// A removed list element that is a known secret accounts for one added secret, so one fewer added secret
			// can have replaced an unmarked value.
			gained--
		}
	}
	replaced := map[int]any{}
	for start, end := 0, 0; gained > 0 && start < len(matches); start = end + 1 {
		var successors []side
		for end = start; end < len(matches) && (isRemoved(matches[end]) || isAdded(matches[end])); end++ {
			if j := matches[end].next; secrets[j] && len(successors) < candidatesMax {
				successors = append(successors, next[j])
			}
		}
		gap := matches[start:end]
		onlyRemoves := !slices.ContainsFunc(gap, isAdded)
		for _, m := range gap {
			if !isRemoved(m) {
				continue
			}
			candidates := slices.Clone(successors)
			if secrets[m.old] {
				candidates = append(candidates, next[m.old])
			}
			for _, s := range scalars {
				if onlyRemoves || b.sharesLabel(old[m.old], s) {
					candidates = append(candidates, s)
				}
			}
			for _, s := range candidates {
				if marks := b.replacedMarks(old[m.old], s); mark.Any(marks) {
					replaced[m.old] = unionMarks(replaced[m.old], marks)
				}
			}
		}
	}
	return replaced
}

// sharesLabel reports whether the old and the new text both assign to the same name, and the new text assigns a secret.
func (b builder) sharesLabel(before, after side) bool {
	old, _ := splitLines(before)
	next, _ := splitLines(after)
	return len(b.replacedInLines(old, next)) > 0
}

// replacedMarks returns sensitive marks for the parts of the old value at which the new value has a secret.
func (b builder) replacedMarks(before, after side) any {
	switch {
	case !before.exists || !after.exists || before.value == nil:
		return false
	case after.isSensitive():
		return true
	case bothAbsentOr[map[string]any](before, after):
		if len(b.replacedKeys(before, after)) > 0 {
			return true
		}
		marks := map[string]any{}
		for _, name := range fieldNames(before) {
			marks[name] = b.replacedMarks(before.fieldSide(name), after.fieldSide(name))
		}
		return marks
	case bothAbsentOr[[]any](before, after):
		old, next := before.elementSides(), after.elementSides()
		matches, marks := b.matchElements(old, next), make([]any, len(old))
		for i, found := range b.replacedElements(old, next, matches) {
			marks[i] = found
		}
		for _, m := range matches {
			if m.old >= 0 && m.next >= 0 {
				marks[m.old] = b.replacedMarks(old[m.old], next[m.next])
			}
		}
		return marks
	}
	return !before.isCollection() && !after.isCollection() && b.holdsSecret(after.value)
}
