package review

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// keyLine matches a line in the body of a PEM block. The header alone is not enough to mask the next lines, because a script
// may name the header without holding a key.
var keyLine = lazy.Regexp(`[A-Za-z0-9+/]{40,}|^\W*[A-Za-z0-9+/]{16,}=*(\\n)?\W*$`)

// openFlag matches a shell line that ends with a flag such as --token and a backslash, so that the flag's value is on the
// next line.
var openFlag = lazy.Regexp(`--[\w-]*(token|secret|password|key) +\\\s*$`)

// mayHoldCredential reports whether a line looks so much like a credential that it must not be shown as unchanged context.
func mayHoldCredential(line string) bool {
	return secret.LooksRandom(line) || redact.Line.IsSecret(line)
}

// withCredentials returns the set of secret lines, extended by the lines of a decoded text that hold a password or a private
// key. If the new text has a secret, the set also gets the removed lines that could hold an earlier version of that secret.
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

// textWithCredential writes a one-line string from a decoded document with its passwords masked in place, and reports
// whether it did. It writes nothing if the string has no password.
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

// maskedChangeNote returns the note for a changed line that has masked parts. alike says that the old and the new line look
// the same after masking.
func maskedChangeNote(alike bool) string {
	if alike {
		return "the sensitive part changes"
	}
	return "the sensitive part may change too"
}

// maskLine returns a line with its secrets masked in place. It returns "" if the secrets cannot be located, so that the
// whole line must be masked.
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

// isUnrelated reports whether a removed line is a plain shell command that cannot be an earlier version of an added secret.
// For that, each added secret line must have an unmasked part, which contains none of the command's words.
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

// secretLines writes a hunk that contains a secret. It masks each removed line that could hold an earlier version of a
// secret: the line that a secret line replaces, any line if the hunk removes and adds different numbers of lines, and any
// line that is a key of replaced.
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
