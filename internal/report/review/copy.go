package review

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file masks copies of secrets: values that contain a secret although the plan does not mark them as sensitive.

// mask is the replacement for a redacted secret.
const mask = "(sensitive)"

// switchLine matches a line that sets a Boolean, null or an apiVersion. Such a line holds no secret, even if a sensitive
// file has the same line.
var switchLine = lazy.Regexp(`^\s*"?(?:[A-Za-z_]{1,40}"?\s*[:=]\s*(?:true|false|null),?|apiVersion: [a-z0-9./]+)$`)

// forChange returns a builder for one resource change. That builder does not mask the change's texts that equal a secret
// only by coincidence.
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

// textWithCopy writes a string that holds a secret but is not marked sensitive, and reports whether it did. It masks only
// the affected lines or JSON values, so that one secret does not hide a whole script.
func (d *differ) textWithCopy(at position, op string, before, after side) bool {
	if at.depth >= depthMax || mark.Any(before.sensitive) || mark.Any(after.sensitive) || !bothAbsentOr[string](before, after) {
		return false
	}
	prefix := ""
	if old, next, ok := decodeBase64Sides(before, after); ok {
		if d.isSecretEncoding(before.value, old.value) || d.isSecretEncoding(after.value, next.value) {
			return false // the secret is the base64 text itself, so its decoded form would not be masked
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
			return false // no single line holds the secret, so the whole text must be masked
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

// isSecretEncoding reports whether a base64 text is itself a secret. Scrub also masks the encoded form of a secret, which
// says only that the decoded text has a line to mask.
func (b builder) isSecretEncoding(encoded, decoded any) bool {
	if !b.plainSecret(encoded) {
		return false
	}
	isMarked := slices.ContainsFunc(b.plans, func(p *plan.Plan) bool { return p.HasSecret(encoded) })
	text, _ := encoded.(string)
	return isMarked || b.scrubText(text) == mask || !b.scrubsValue(decoded)
}

// decodeSeparableJSON decodes a JSON text, unless a secret spans several of its values and so could not be masked value by
// value.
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

// lineWithCopy writes the change of a one-line string with its secrets masked in place, and reports whether it did. Both
// sides must have the same number of secrets, or one side could show another version of a secret in clear.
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

// isOrdinaryName reports whether a key is a lower-case word of which at most a short part equals a secret. Such a key is not
// masked, because masking "prod" in "product" would give that secret away.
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
