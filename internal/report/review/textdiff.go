package review

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report/page"
)

// Limits for the diff of a text. contextLines counts lines, and the others count bytes.
const (
	longText     = 160     // a changed value that is longer is shortened to the parts that differ
	contextText  = 40      // unchanged text that is kept on each side of a part that differs
	valueMax     = 4000    // the length at which a value outside a fold is cut
	foldedMax    = 100_000 // the length at which a value inside a fold is cut
	contextLines = 3
)

// The nouns for the line that counts the characters omitted from a long value, as in "12 more characters".
const (
	unchangedText = "unchanged character"
	cutText       = "more character"
)

// textLines writes the diff of two texts line by line, with a few unchanged lines around each change. It masks the lines
// that are in the set secrets.
func (d *differ) textLines(at position, op, prefix string, before, after side, secrets map[string]bool) {
	old, oldEnds := splitLines(before)
	next, nextEnds := splitLines(after)
	var replaced map[string][]string
	if len(secrets) > 0 {
		replaced = d.replacedInLines(old, next)
	}
	if at.decoded {
		secrets = withCredentials(secrets, old, next)
	}
	matches := interleaveMatches(commonSubsequence(old, next), len(old), len(next))
	d.writeBlock(at, op, prefix+"<<EOT", "EOT", func() {
		for start := 0; start < len(matches); {
			var kept, removed, added []string
			end := start
			for ; end < len(matches) && matches[end].old >= 0 && matches[end].next >= 0; end++ {
				kept = append(kept, old[matches[end].old])
			}
			d.unchangedLines(at.nested(), kept, secrets, start == 0, end == len(matches))
			for ; end < len(matches) && matches[end].next < 0; end++ {
				removed = append(removed, old[matches[end].old])
			}
			for ; end < len(matches) && matches[end].old < 0; end++ {
				added = append(added, next[matches[end].next])
			}
			if slices.ContainsFunc(slices.Concat(removed, added), func(line string) bool { return secrets[line] || replaced[line] != nil }) {
				d.secretLines(at.nested(), removed, added, secrets, replaced)
			} else {
				d.changedLines(at.nested(), removed, added)
			}
			start = end
		}
		if len(old) > 0 && len(next) > 0 && oldEnds != nextEnds {
			what := map[bool]string{true: "a final newline is added", false: "the final newline is removed"}[nextEnds]
			d.addLine(at.nested(), Line{Op: OpChange, New: noteValue("(" + what + ")")})
		}
	})
}

func splitLines(s side) (lines []string, finalNewline bool) {
	text, _ := s.value.(string)
	if text == "" {
		return nil, false
	}
	text, finalNewline = strings.CutSuffix(text, "\n")
	return strings.Split(text, "\n"), finalNewline
}

// unchangedLines writes a run of unchanged lines, and folds away the lines that are not near a change.
func (d *differ) unchangedLines(at position, lines []string, secrets map[string]bool, first, last bool) {
	write := func(d *differ, lines []string) {
		for _, line := range lines {
			d.writeLine(at, Line{New: d.lineValue(at, line, secrets[line])})
		}
	}
	head, tail := contextLines, contextLines
	// In text decoded from base64, do not show an unchanged line that may hold a credential. The tool itself never
	// prints decoded base64, and not every password in a script can be recognised and masked.
	withheld := func(line string) bool { return at.decoded && !secrets[line] && mayHoldCredential(line) }
	if first || slices.ContainsFunc(lines[:min(head, len(lines))], withheld) {
		head = 0
	}
	if last || slices.ContainsFunc(lines[max(0, len(lines)-tail):], withheld) {
		tail = 0
	}
	if d.inFold || len(lines) == 0 || (d.inContext || len(lines) <= head+tail+1) && !slices.ContainsFunc(lines, withheld) {
		write(d, lines)
		return
	}
	write(d, lines[:head])
	rest := lines[head : len(lines)-tail]
	d.writeOmitted(at, Line{New: noteValue(page.Plural(len(rest), "unchanged line")), specific: true}, d.State || !at.decoded, func(fold *differ) { write(fold, rest) })
	write(d, lines[len(lines)-tail:])
}

// changedLines writes one hunk of removed and added lines. If their numbers are equal, it marks the words that differ in
// each pair of lines.
func (d *differ) changedLines(at position, removed, added []string) {
	old, next := displayLines(removed, added), displayLines(added, removed)
	var full []Line
	cut := 0
	for i := 0; len(old) == len(next) && i < len(old); i++ {
		oldLine, nextLine := old[i], next[i]
		var n int
		if old[i].New, next[i].New, n = d.diffWords(oldLine.New.Text, nextLine.New.Text); n > 0 {
			oldLine.Op, nextLine.Op = OpRemove, OpAdd
			cut, full = cut+n, append(full, oldLine, nextLine)
		}
	}
	for _, l := range old {
		l.Op = OpRemove
		d.writeLine(at, l)
	}
	for _, l := range next {
		l.Op = OpAdd
		d.writeLine(at, l)
	}
	d.omitText(at, cut, unchangedText, full...)
}

// displayLines converts lines of text to diff lines. It quotes a line that would look the same as a different line in
// others, for example because of trailing spaces.
func displayLines(lines, others []string) (out []Line) {
	look := func(line string) string { return strings.TrimRight(page.Visible(line), " ") }
	alike := map[string]string{}
	for _, line := range others {
		alike[look(line)] = line
	}
	for _, line := range lines {
		if other, ok := alike[look(line)]; ok && other != line {
			out = append(out, Line{New: literalValue(plan.Quote(line)), Note: "quoted to show its white space"})
		} else {
			out = append(out, Line{New: literalValue(line)})
		}
	}
	return out
}

// changedScalar writes an old value and the new value that replaces it as one line, and shortens long values.
func (d *differ) changedScalar(at position, before, after side) {
	l := Line{Op: OpChange, Old: formatInline(before), New: formatInline(after)}
	full := []Line{{Op: OpRemove, New: l.Old}, {Op: OpAdd, New: l.New}}
	cut, noun := 0, unchangedText
	switch {
	case after.unknown == true && !d.inFold:
		// The new value is unknown, so there is nothing to compare the old value with. Shorten the old value, which is often
		// a whole computed block.
		if len(l.Old.Text) > longText+contextText {
			l.Old, cut = clipValue(l.Old, longText)
		}
		full, noun = full[:1], cutText
	case l.Old.Mark == "" && l.New.Mark == "":
		l.Old, l.New, cut = d.diffWords(l.Old.Text, l.New.Text)
	}
	d.writeLine(at, l)
	d.omitText(at.nested(), cut, noun, full...)
}

// writeLine writes a line, and folds the end of a very long value.
func (d *differ) writeLine(at position, l Line) {
	limit := valueMax
	if d.inFold {
		limit = foldedMax
	}
	if d.Unlimited || len(l.Old.Text) <= limit && len(l.New.Text) <= limit {
		d.addLine(at, l)
		return
	}
	full := l
	var oldCut, newCut int
	l.Old, oldCut = clipValue(l.Old, limit)
	l.New, newCut = clipValue(l.New, limit)
	d.addLine(at, l)
	d.omitText(at.nested(), oldCut+newCut, cutText, full)
}

// HasClippedValue reports whether a stored row has the length at which a value is cut.
func HasClippedValue(row string) bool { return len(row) >= valueMax }

// omitText writes a line that counts the n characters which the previous diff lines leave out. The unshortened lines,
// given as full, become that line's collapsed content.
func (d *differ) omitText(at position, n int, noun string, full ...Line) {
	if n == 0 {
		return
	}
	l := Line{New: noteValue(page.Plural(n, noun)), specific: noun == unchangedText, cut: noun == cutText}
	d.writeOmitted(at, l, !d.inFold, func(fold *differ) {
		for _, l := range full {
			fold.writeLine(at, l)
		}
	})
}

// clipValue shortens a value to about limit bytes, and returns the number of characters cut.
func clipValue(v Value, limit int) (Value, int) {
	if len(v.Text) <= limit {
		return v, 0
	}
	limit = runeStart(v.Text, limit)
	out := Value{Text: v.Text[:limit] + "…", Mark: v.Mark}
	for _, r := range v.Changed {
		if r[0] < limit {
			out.Changed = append(out.Changed, [2]int{r[0], min(r[1], limit)})
		}
	}
	return out, utf8.RuneCountInString(v.Text[limit:])
}

// runeStart returns the start of the character at offset i.
func runeStart(text string, i int) int {
	for i > 0 && !utf8.RuneStart(text[i]) {
		i--
	}
	return i
}

// diffWords marks the words in which two texts differ. In long texts it replaces the
// common parts that are far from a difference with "…", and counts their characters.
func (d *differ) diffWords(oldText, newText string) (old, next Value, cut int) {
	parts := diffWords(oldText, newText)
	shorten := !d.inFold && max(len(oldText), len(newText)) > longText
	var oldOut, newOut strings.Builder
	common := 0
	for i, p := range parts {
		text := p.common
		common += len(text)
		head, tail := contextText, contextText
		if i == 0 {
			head = 1 // at the start of the text, keep only the opening quote
		}
		if p.removed == "" && p.added == "" {
			tail = 1
		}
		if shorten && len(text) > head+tail+contextText {
			from, to := runeStart(text, head), runeStart(text, len(text)-tail)
			cut, text = cut+utf8.RuneCountInString(text[from:to]), text[:from]+"…"+text[to:]
		}
		appendPart(&oldOut, &old, text, p.removed)
		appendPart(&newOut, &next, text, p.added)
	}
	old.Text, next.Text = oldOut.String(), newOut.String()
	if common <= 2 || 4*common < min(len(oldText), len(newText)) {
		old.Changed, next.Changed = nil, nil // nearly everything differs, so highlighting would not help
	}
	return old, next, cut
}

func appendPart(text *strings.Builder, v *Value, common, changed string) {
	text.WriteString(common)
	start := text.Len()
	text.WriteString(changed)
	switch last := len(v.Changed) - 1; {
	case changed == "":
	case last >= 0 && start-v.Changed[last][1] <= 1: // join changes that are one byte apart, such as the parts of a version
		v.Changed[last][1] = text.Len()
	default:
		v.Changed = append(v.Changed, [2]int{start, text.Len()})
	}
}

// A textPart is a piece of text that the old and the new string share, and the removed and added text that follows it.
type textPart struct{ common, removed, added string }

func diffWords(oldText, newText string) (parts []textPart) {
	old, next := splitWords(oldText), splitWords(newText)
	var common, removed, added strings.Builder
	flush := func() {
		parts = append(parts, textPart{common.String(), removed.String(), added.String()})
		common, removed, added = strings.Builder{}, strings.Builder{}, strings.Builder{}
	}
	for _, m := range interleaveMatches(commonSubsequence(old, next), len(old), len(next)) {
		switch {
		case m.next < 0:
			removed.WriteString(old[m.old])
		case m.old < 0:
			added.WriteString(next[m.next])
		default:
			if removed.Len()+added.Len() > 0 {
				flush()
			}
			common.WriteString(old[m.old])
		}
	}
	flush()
	return parts
}

// wordMax is the length in bytes at which a long word, such as encoded data, is divided, so that a diff finds the common
// start of two such words.
const wordMax = 32

// splitWords divides a text into words and single other characters.
func splitWords(text string) (words []string) {
	for text != "" {
		_, end := utf8.DecodeRuneInString(text)
		if isWord(text) {
			for end < min(len(text), wordMax) && isWord(text[end:]) {
				_, size := utf8.DecodeRuneInString(text[end:])
				end += size
			}
		}
		words, text = append(words, text[:end]), text[end:]
	}
	return words
}

// isWord reports whether a text starts with a letter or a digit.
func isWord(text string) bool {
	r, _ := utf8.DecodeRuneInString(text)
	return unicode.IsLetter(r) || unicode.IsDigit(r)
}
