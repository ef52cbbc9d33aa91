package review

import "strings"

// decodeLegacyRow returns a row that an earlier release has stored without its layout. The wording
// in this file is that of those releases, so it never changes.
func decodeLegacyRow(stored string) Row {
	if len(stored) < 4 || stored[1:4] != "   " {
		return Row{Text: stored}
	}
	r := Row{Op: stored[0], Text: stored[4:]}
	text := strings.TrimLeft(r.Text, " ")
	r.Layout.Indent = len(r.Text) - len(text)
	if r.Op == '#' {
		r.Layout.ValuesHidden = r.Text == "values are not shown (plan_output: summary)"
		return r
	}

	text, r.Layout.Forces = strings.CutSuffix(text, " # forces replacement")
	if key, value, found := cutUnquoted(text, " = "); found {
		r.Layout.Key = len(key)
		text = value
	}
	marks := map[string]string{"(known after apply)": unknownValue.Mark, "(sensitive)": sensitiveValue.Mark}
	if old, next, found := cutUnquoted(text, " → "); found && r.Op == '!' {
		r.Layout.Old = len(old)
		r.Layout.OldMark = marks[old]
		text = next
	}
	r.Layout.NewMark = marks[text]
	return r
}

// cutUnquoted is like strings.Cut, but it ignores a separator inside double quotes or at the very start of the text.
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
