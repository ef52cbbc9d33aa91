package review

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// keyLine matches the body of a PEM block. A script may name the header without holding a key.
var keyLine = lazy.Regexp(`[A-Za-z0-9+/]{40,}|^\W*[A-Za-z0-9+/]{16,}=*(\\n)?\W*$`)

// openFlag matches a line that ends before the value of a flag such as --token.
var openFlag = lazy.Regexp(`--[\w-]*(token|secret|password|key) +\\\s*$`)

// mayHoldCredential reports whether a line is too suspect to be shown as mere context.
func mayHoldCredential(line string) bool {
	return secret.LooksRandom(line) || redact.Line.IsSecret(line)
}

// withCredentials adds the lines of a decoded text that hold a password or a private key. If the
// new text has a secret, it also adds the removed lines that could hold an earlier version.
func withCredentials(secrets map[string]bool, old, next []string) map[string]bool {
	all, hasSecret := map[string]bool{}, false
	for _, line := range next {
		all[line] = secrets[line]
		hasSecret = hasSecret || secrets[line]
	}
	for _, line := range old {
		if _, kept := all[line]; !kept {
			all[line] = secrets[line] || hasSecret && secret.LooksRandom(line)
		}
	}
	for _, lines := range [][]string{old, next} {
		inKey := false
		for i, line := range lines {
			inKey = inKey && !strings.Contains(line, "-----END")
			isLast := i+1 < len(lines) && strings.Contains(lines[i+1], "-----END")
			isValue := i > 0 && openFlag().MatchString(lines[i-1]) && secret.LooksRandom(line)
			all[line] = all[line] || isValue || inKey && (isLast || keyLine().MatchString(line)) || secret.AssignsCredential(line)
			inKey = inKey || strings.Contains(line, "-----BEGIN") && strings.Contains(line, "PRIVATE KEY") && !strings.Contains(line, "-----END")
		}
	}
	return all
}

// textWithCredential writes a one-line text of a decoded document with its passwords masked in
// place, and reports whether it had any.
func (d *differ) textWithCredential(at position, op string, before, after side) bool {
	sides, found := [2]side{before, after}, false
	for i, s := range sides {
		if text, ok := s.value.(string); ok && !isStructured(s) && secret.AssignsCredential(text) {
			sides[i].value, found = secret.MaskCredentials(text, mask), true
		}
	}
	switch {
	case !found:
	case op == OpChange:
		at.note = joinNotes(at.note, maskedChangeNote(sides[0].value == sides[1].value))
		d.changedScalar(at, sides[0], sides[1])
	case op == OpRemove:
		d.writeLine(at, Line{Op: op, New: formatInline(sides[0])})
	default:
		d.writeLine(at, Line{Op: op, New: formatInline(sides[1])})
	}
	return found
}

// maskedChangeNote explains a changed line with masked parts. alike says that both sides print the same.
func maskedChangeNote(alike bool) string {
	if alike {
		return "the sensitive part changes"
	}
	return "the sensitive part may change too"
}

// maskLine returns a line with its secrets masked in place, or "" if it is not known where they are.
func (d *differ) maskLine(at position, line string) string {
	masked := d.redactEncoded(d.redactText(line))
	if at.decoded {
		masked = secret.MaskCredentials(masked, mask)
	}
	if masked == line || strings.Contains(line, mask) || strings.TrimSpace(masked) == mask || d.holdsSecret(strings.ReplaceAll(masked, mask, "\x00")) {
		return ""
	}
	return masked
}

func (d *differ) lineValue(at position, line string, hasSecret bool) Value {
	if !hasSecret {
		return literalValue(line)
	}
	if masked := d.maskLine(at, line); masked != "" {
		return literalValue(masked)
	}
	return sensitiveValue
}

// plainCommand matches a line of several lower-case words, such as "ufw enable".
var plainCommand = lazy.Regexp(`^\s*[a-z][a-z-]*( +[a-z-]+)+\s*$`)

// isUnrelated reports whether a removed line is a plain command that no added secret can
// replace: each secret line has a visible part, and that has none of the command's words.
func (d *differ) isUnrelated(at position, line string, added []string, secrets map[string]bool) bool {
	if !plainCommand().MatchString(line) || mayHoldCredential(line) || len(added) > candidatesMax {
		return false
	}
	return !slices.ContainsFunc(added, func(next string) bool {
		if !secrets[next] {
			return false
		}
		visible := strings.ReplaceAll(d.maskLine(at, next), mask, "")
		return visible == "" || slices.ContainsFunc(strings.Fields(line), func(word string) bool { return strings.Contains(visible, word) })
	})
}

// secretLines writes a hunk that has a secret. The old line that a secret line replaces could
// hold an earlier version, and so could any if the numbers of lines differ, or any in replaced.
func (d *differ) secretLines(at position, removed, added []string, secrets map[string]bool, replaced map[string][]string) {
	masks := func(line string) int {
		if !secrets[line] {
			return 0
		}
		return max(1, strings.Count(d.maskLine(at, line), mask))
	}
	most := 0
	for _, line := range added {
		most = max(most, masks(line))
	}
	for i, line := range removed {
		if len(removed) == len(added) {
			most = masks(added[i])
		}
		l := Line{Op: OpRemove, New: sensitiveValue}
		if replaced[line] == nil && (masks(line) >= most || !secrets[line] && d.isUnrelated(at, line, added, secrets)) {
			l.New = d.lineValue(at, line, secrets[line])
		} else if !secrets[line] {
			l.Note = formerNote
		}
		d.writeLine(at, l)
	}
	for _, line := range added {
		l := Line{Op: OpAdd, New: d.lineValue(at, line, secrets[line])}
		if secrets[line] && l.New.Mark == sensitiveValue.Mark {
			l.Note = "this line holds a secret"
		} else if secrets[line] && len(removed) > 0 {
			l.Note = maskedChangeNote(slices.ContainsFunc(removed, func(old string) bool { return d.lineValue(at, old, secrets[old]).Text == l.New.Text }))
		}
		d.writeLine(at, l)
	}
}
