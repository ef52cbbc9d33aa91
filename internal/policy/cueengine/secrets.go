package cueengine

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"cuelang.org/go/cue/literal"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// quoted matches a possible CUE string or bytes literal on one line, as the evaluator writes values
// into its errors.
var quoted = lazy.Regexp(`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'`)

// safeMessage makes a message safe to show. It redacts secrets before truncating, because a partial secret
// would not be recognised.
func (d *document) safeMessage(message string) string {
	message = d.redactText(message)
	if len(message) <= maxMessage {
		return message
	}
	cut := maxMessage
	for !utf8.RuneStart(message[cut]) {
		cut--
	}
	return fmt.Sprintf("%s... (%d more bytes)", message[:cut], len(message)-cut)
}

// isSensitive reports whether a path leads to or into a value that is sensitive, or to one that contains
// a sensitive value. A text search cannot find them all: CUE formats numbers its own way, and short
// values cannot be searched for (docs/reference/plans.md#sensitive-values).
func (d *document) isSensitive(path []string) bool {
	for _, f := range d.lookupPath(path) {
		if f.Sensitive {
			return true
		}
	}
	return false
}

func (d *document) lookupPath(path []string) []plan.Found {
	lists := map[string][]plan.Change{"changes": d.plan.Changes, "deferred": d.plan.Deferred}
	if n, ok := listIndex(path); ok && n < len(lists[path[0]]) && len(path) > 2 {
		switch c := &lists[path[0]][n]; path[2] {
		case "after":
			return d.plan.Lookup(c, parseSteps(path[3:]))
		case "before":
			return d.plan.LookupBefore(c, parseSteps(path[3:]))
		}
	}
	if n, ok := listIndex(path); ok && path[0] == "invocations" && n < len(d.plan.Invocations) && len(path) > 2 && path[2] == "config" {
		return d.plan.Lookup(&d.plan.Invocations[n].Change, parseSteps(path[3:]))
	}
	if len(path) < 2 || path[0] != "outputs" {
		return nil
	}
	for _, o := range d.plan.Outputs {
		if o.Name == parseSteps(path[1:2])[0].Key {
			c := plan.Change{After: o.After, AfterUnknown: o.AfterUnknown, AfterSensitive: o.AfterSensitive}
			return d.plan.Lookup(&c, parseSteps(path[2:]))
		}
	}
	return nil
}

// redactText removes the plan's secrets from a message, also from literals that use CUE's escapes. If the quotes do not
// pair up, as can happen in an author's message, escapes can hide a secret from that search. In that case only the path
// at the start of the message is shown.
func (d *document) redactText(message string) string {
	text := quoted().ReplaceAllStringFunc(message, func(lit string) string {
		value, err := literal.Unquote(lit)
		if err != nil {
			return lit
		}
		clean := d.mask(value)
		if clean == value {
			return lit
		}
		return literal.String.Quote(clean)
	})
	text = d.mask(text)
	if plain := unescapeText(text); plain != text && d.mask(plain) != plain {
		path, _, _ := strings.Cut(text, ": ")
		return d.mask(path) + ": (the message holds a sensitive value)"
	}
	return text
}

// unescapeText undoes every escape that CUE knows, in and outside quotes.
func unescapeText(text string) string {
	if !strings.Contains(text, `\`) {
		return text
	}
	var b strings.Builder
	for i := 0; i < len(text); {
		n := escapeLen(text[i:])
		if value, err := literal.Unquote(`"` + text[i:i+n] + `"`); n > 1 && err == nil {
			b.WriteString(value)
		} else {
			b.WriteString(text[i : i+n])
		}
		i += n
	}
	return b.String()
}

// escapeLen returns the length of the escape sequence at the start of text, or 1 if there is none.
func escapeLen(text string) int {
	if len(text) < 2 || text[0] != '\\' {
		return 1
	}
	n := map[byte]int{'u': 6, 'U': 10}[text[1]]
	return min(max(n, 2), len(text))
}
