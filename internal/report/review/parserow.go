package review

import "strings"

// ParseRows returns the lines of a diff that a rollout stores as text: each [Row]'s Op, three spaces
// and its Text. It only chooses how the text is marked up, and keeps all of it.
func ParseRows(rows []string) []Line {
	var lines []Line
	for _, row := range rows {
		lines = append(lines, parseRow(row))
	}
	return lines
}

func parseRow(row string) Line {
	if len(row) < 4 || row[1:4] != "   " {
		return Line{New: Value{Text: row}}
	}
	text := strings.TrimLeft(row[4:], " ")
	l := Line{Op: map[byte]string{'+': OpAdd, '-': OpRemove, '!': OpChange}[row[0]], Indent: row[4 : len(row)-len(text)]}
	if row[0] == '#' {
		l.New = noteValue(text)
		return l
	}

	text, l.Forces = strings.CutSuffix(text, " # forces replacement")
	if key, value, found := cutUnquoted(text, " = "); found {
		l.Key, text = key, value
	}
	if old, next, found := cutUnquoted(text, " → "); found && l.Op == OpChange {
		l.Old, text = parseValue(old), next
	}
	l.New = parseValue(text)
	if strings.HasPrefix(l.Old.Text, `"`) && strings.HasPrefix(text, `"`) {
		whole := differ{inFold: true} // shortens nothing
		l.Old, l.New, _ = whole.diffWords(l.Old.Text, text)
	}
	return l
}

func parseValue(text string) Value {
	for _, placeholder := range []Value{unknownValue, sensitiveValue} {
		if text == placeholder.String() {
			return placeholder
		}
	}
	return Value{Text: text}
}

// cutUnquoted is strings.Cut for a separator outside double quotes that follows some text.
func cutUnquoted(text, separator string) (before, after string, found bool) {
	quoted := false
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] == '\\':
			i++
		case text[i] == '"':
			quoted = !quoted
		case i > 0 && !quoted && strings.HasPrefix(text[i:], separator):
			return text[:i], text[i+len(separator):], true
		}
	}
	return text, "", false
}
