package review

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file handles secrets that the plan does not mark, because they are copies.

// mask is the replacement for a redacted secret.
const mask = "(sensitive)"

// switchLine matches a setting that holds no secret, even if a sensitive file has the same line.
var switchLine = lazy.Regexp(`^\s*"?(?:[A-Za-z_]{1,40}"?\s*[:=]\s*(?:true|false|null),?|apiVersion: [a-z0-9./]+)$`)

// forChange does not mask the texts in c that equal a secret by coincidence.
func (b builder) forChange(c *plan.Change) builder {
	shown := *c
	shown.Before, _ = decodeAllBase64(c.Before)
	shown.After, _ = decodeAllBase64(c.After)
	b.plans = slices.Clone(b.plans)
	for i, p := range b.plans {
		b.plans[i] = p.ExceptWritten(b.blocks, &shown, b.replaced[c.Address]...)
	}
	return b
}

// textWithCopy writes an unmarked text that holds a secret, with only the affected lines or
// leaves masked, and reports whether it did. Otherwise one copy would hide a whole script.
func (d *differ) textWithCopy(at position, op string, before, after side) bool {
	if at.depth >= depthMax || mark.Any(before.sensitive) || mark.Any(after.sensitive) || !bothAbsentOr[string](before, after) {
		return false
	}
	prefix := ""
	if old, next, ok := decodeBase64Sides(before, after); ok {
		if d.plainSecret(before.value) || d.plainSecret(after.value) {
			return false // the secret is the encoded text, so nothing in the decoded one would be recognised
		}
		at.note, at.decoded = joinNotes(at.note, compressionChange(before, after)), true
		prefix, before, after = "base64 ", old, next
	} else if isBase64(before) || isBase64(after) {
		return false
	}
	if old, next, ok := decodeBoth(d.decodeSeparableJSON, before, after); ok && (op != OpChange || compareSides(old, next, true) != equal) {
		at.inDocument = true
		return d.writeCollection(at, op, prefix+"JSON ", old, next)
	}
	secrets, public := map[string]bool{}, false
	for _, s := range []side{before, after} {
		text, _ := s.value.(string)
		lines, _ := splitLines(s)
		kept := map[string]bool{}
		for line := range strings.SplitSeq(d.redactText(text), "\n") {
			kept[line] = true
		}
		for _, line := range lines {
			secrets[line] = secrets[line] || !kept[line] || d.holdsSecret(line)
		}
		if d.holdsSecret(text) && !slices.ContainsFunc(lines, func(line string) bool { return secrets[line] }) {
			return false // it is not known where the secret is
		}
		public = public || len(lines) > 1 && slices.ContainsFunc(lines, func(line string) bool { return !secrets[line] })
	}
	maps.DeleteFunc(secrets, func(line string, _ bool) bool { return switchLine().MatchString(line) })
	if public {
		d.textLines(at, op, prefix, before, after, secrets)
		return true
	}
	return op == OpChange && prefix == "" && d.lineWithCopy(at, before, after)
}

// decodeSeparableJSON decodes JSON unless a secret spans several of its leaves.
func (b builder) decodeSeparableJSON(text string) (any, bool) {
	v, ok := decodeJSON(text)
	redacted, stillJSON := decodeJSON(b.redactText(text))
	return v, ok && stillJSON && countNodes(v) == countNodes(redacted)
}

func countNodes(v any) (n int) {
	object, _ := v.(map[string]any)
	list, _ := v.([]any)
	for _, e := range object {
		n += countNodes(e)
	}
	for _, e := range list {
		n += countNodes(e)
	}
	return n + 1
}

// lineWithCopy writes the change of a line around its secrets, and reports whether it did.
// Each side must have as many, or one could show another version of a secret.
func (d *differ) lineWithCopy(at position, before, after side) bool {
	oldText, newText := before.value.(string), after.value.(string)
	old, next := d.redactText(oldText), d.redactText(newText)
	masks := strings.Count(old, mask)
	if old == next || masks == 0 || masks != strings.Count(next, mask) || strings.Contains(oldText+newText, mask) ||
		d.holdsSecret(strings.ReplaceAll(old+next, mask, "\x00")) || d.sharesLabel(before, after) {
		return false
	}
	at.note = joinNotes(at.note, "the sensitive part may change too")
	d.changedScalar(at, side{value: old, exists: true}, side{value: next, exists: true})
	return true
}

// isOrdinaryName reports whether a name is a lower-case word of which at most a short part
// is a secret. Masking "prod" in "product" would give that secret away.
func (b builder) isOrdinaryName(name string) bool {
	if !isLowerWord(name) {
		return false
	}
	masked := b.redactText(name)
	rest := strings.ReplaceAll(masked, mask, "")
	return masked == name || rest != masked && rest != "" && len(name)-len(rest) < formerMin
}

func isLowerWord(text string) bool {
	return text != "" && strings.Trim(text, "abcdefghijklmnopqrstuvwxyz_") == ""
}
