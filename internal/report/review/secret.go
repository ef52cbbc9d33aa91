package review

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/redact"
)

// safeText masks the secrets in a text from the plan, and escapes its invisible characters. Masking comes first, because an
// escaped secret would no longer be found.
func (b builder) safeText(s string) string { return page.Visible(b.redactText(s)) }

func (b builder) redactText(s string) string {
	for _, p := range b.plans {
		s = p.Redact(s)
	}
	return b.scrubText(s)
}

func (b builder) safeAddress(s string) string {
	for _, p := range b.plans {
		s = p.ReviewAddress(s)
	}
	return page.Visible(b.scrubText(s))
}

func (b builder) masksAddress(c *plan.Change) bool {
	return b.safeAddress(c.Address) != page.Visible(c.Address)
}

// maskedLossNotes tell the reader of a destroy or a replacement that its address is masked, and how to see it.
func (b builder) maskedLossNotes(c *plan.Change) []string {
	if !c.Has("delete") || !b.masksAddress(c) {
		return nil
	}
	return []string{
		"its address is masked, so this review does not show which object is destroyed",
		"if the key holds no secret, declare its variable with sensitive = false; on a server, delete the variable and set it again without --sensitive",
	}
}

func (o Options) scrubText(s string) string {
	if o.Scrub == nil {
		return s
	}
	return o.Scrub(s)
}

// holdsSecret reports whether v holds a copy of a secret, encoded or not.
func (b builder) holdsSecret(v any) bool { return b.plainSecret(v) || b.encodedSecret(v) }

// encodedMax is the greatest length, in bytes, of a text that is searched for encoded copies of secrets.
const encodedMax = 4096

func (b builder) encodedSecret(v any) bool {
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, b.encodedSecret)
	case string:
		if decoded, ok := decodeBase64(v); ok {
			return b.plainSecret(decoded)
		}
		return len(v) <= encodedMax && b.redactEncoded(v) != v
	}
	return false
}

func (b builder) redactEncoded(text string) string {
	return redact.Encoded(text, mask, func(decoded string) bool { return b.plainSecret(decoded) })
}

func (b builder) plainSecret(v any) bool {
	return slices.ContainsFunc(b.plans, func(p *plan.Plan) bool { return p.HasSecret(v) }) || b.Scrub != nil && b.scrubsValue(v)
}

func (o Options) scrubsValue(v any) bool {
	return planjson.AnyText(v, func(text string) bool { return o.Scrub(text) != text })
}

// isSensitive reports whether any part of the old or the new value is sensitive. Both values are then masked, because the
// unmarked value is probably an earlier or later version of the secret.
func (b builder) isSensitive(before, after side) bool {
	return mark.Any(before.sensitive) || mark.Any(after.sensitive) || b.holdsSecret(before.value) || b.holdsSecret(after.value)
}

// writeHidden writes a value that is sensitive or holds a secret.
func (d *differ) writeHidden(at position, op string, before, after side) {
	d.masksCopy = d.masksCopy || !mark.Any(before.sensitive) && !mark.Any(after.sensitive)
	if !d.textWithCopy(at, op, before, after) {
		d.writeMasked(at, op, before, after)
	}
}

// writeMasked writes a line that hides a value completely, and says only whether the value or its sensitivity changes.
func (d *differ) writeMasked(at position, op string, before, after side) {
	l := Line{Op: op, New: sensitiveValue}
	was, is := mark.Any(before.sensitive), mark.Any(after.sensitive)
	if after.unknown == true {
		l.New = unknownValue
	}
	switch {
	case op != OpChange:
	case before.unknown == true:
		l.Old = unknownValue
	case after.unknown == true:
		l.Old = sensitiveValue
	case compareSides(before.withoutMarks(), after.withoutMarks(), at.inDocument) == equal:
		l.addNote("the value is unchanged")
	case after.value == nil:
		l.Old, l.New = sensitiveValue, formatInline(after)
	case before.value == nil:
		l.Old = formatInline(before)
	default:
		l.addNote("the value changes")
	}
	switch {
	case op != OpChange || after.value == nil && after.unknown != true:
	case at.decoded: // add no note about a change of sensitivity, because marks inside decoded base64 are only guesses
	case after.unknown == true && len(at.path) > 0: // providers mark a computed value as sensitive only once it is known
	case was && !is:
		l.addNote("it is no longer sensitive, so it will be shown in clear")
	case is && !was:
		l.addNote("it becomes sensitive")
	}
	d.addLine(at, l)
}

func (s side) withoutMarks() side {
	s.sensitive = nil
	return s
}

// unionMarks merges two trees of a plan's sensitive marks, so that the result marks everything that a or b marks.
func unionMarks(a, b any) any {
	if !mark.Any(a) {
		return b
	}
	if !mark.Any(b) {
		return a
	}
	first, isObject := a.(map[string]any)
	second, alsoObject := b.(map[string]any)
	if !isObject || !alsoObject {
		return unionListMarks(a, b)
	}
	union := map[string]any{}
	for _, marks := range []map[string]any{first, second} {
		for key := range marks {
			union[key] = unionMarks(first[key], second[key])
		}
	}
	return union
}

func unionListMarks(a, b any) any {
	first, _ := a.([]any)
	second, _ := b.([]any)
	if len(first) == 0 || len(first) != len(second) {
		return true
	}
	union := make([]any, len(first))
	for i := range union {
		union[i] = unionMarks(first[i], second[i])
	}
	return union
}
