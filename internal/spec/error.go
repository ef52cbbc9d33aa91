package spec

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/errors"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// lineMax limits one message, in bytes, since CUE may quote a provider's whole schema.
const lineMax = 400

// An Error reports that a specification failed to evaluate.
type Error struct {
	problem  *problem.Error
	refusals []refusal // the mistakes that the message lists; nil if the message is about no particular value
}

func (e *Error) Error() string { return e.problem.Error() }

// Unwrap returns the problem, with its code and its hint.
func (e *Error) Unwrap() error { return e.problem }

// convertError converts a CUE error, keeping only positions in the user's files. Positions in generated
// packages point to code that the user cannot change.
func (s *source) convertError(err error) *Error {
	var all []refusal
	for _, e := range dropEchoes(errors.Errors(errors.Sanitize(errors.Promote(err, "")))) {
		message := carried().ReplaceAllString(errors.String(e), "")
		message = addresses().ReplaceAllString(message, "")
		r := refusal{
			path:      carried().ReplaceAllString(strings.Join(e.Path(), "."), ""),
			text:      withPositions(shortenMessage(describeUnknown(message)), s.errorPositions(e)),
			hint:      cmp.Or(s.hintFor(e, message), generalHint(message)),
			isFromCUE: true,
		}
		// CUE has an error for each alternative of a disjunction, and those are one mistake.
		switch i := slices.IndexFunc(all, r.overlaps); {
		case i < 0:
			all = append(all, r)
		case !strings.Contains(all[i].text, r.text):
			all[i].text += "\n" + r.text
			all[i].hint = cmp.Or(s.hintFor(e, message), all[i].hint, r.hint)
		}
	}
	converted := s.formatRefusals(all)
	converted.problem.Cause = err
	return converted
}

// filePosition matches the file and line at the start of a position.
var filePosition = lazy.Regexp(`^[^:\n]+:\d+`)

// dropEchoes removes the failures of interpolations that only repeat another error.
func dropEchoes(all []errors.Error) []errors.Error {
	messages := map[string]bool{}
	for _, e := range all {
		messages[errors.String(e)] = true
	}
	return slices.DeleteFunc(all, func(e errors.Error) bool {
		path, cause, isInterpolation := strings.Cut(errors.String(e), "invalid interpolation: ")
		return isInterpolation && messages[path+cause]
	})
}

// unresolved matches CUE's description of an ambiguous value.
var unresolved = lazy.Regexp(`unresolved disjunction (.*) \(type (.*)\)`)

// unencodable matches the failure of a function such as json.Marshal, in which CUE prints an unknown value with its marks.
var unencodable = lazy.Regexp(`(?s)^(.*?error in call to \S*Marshal\w*: ).*#either`)

// guardedOperand matches the failure of an operand that CUE prints with the compiler's guards.
var guardedOperand = lazy.Regexp(`(?s)^(.*?)invalid operand .*#either`)

// describeUnknown rewords a message about the two copies of an unknown value (schema.Unknown).
func describeUnknown(message string) string {
	if match := unencodable().FindStringSubmatch(message); match != nil {
		return match[1] + "cannot encode a value that is known only after apply"
	}
	if match := guardedOperand().FindStringSubmatch(message); match != nil {
		return match[1] + "cannot compute with a value that is known only after apply"
	}
	match := unresolved().FindStringSubmatch(message)
	if match == nil {
		return message
	}
	alternatives := strings.Split(match[1], " | ")
	hasCopies := len(dropRepeats(alternatives)) < len(alternatives) || strings.Contains(match[1], "#either")
	if !hasCopies {
		return message
	}
	return strings.Replace(message, match[0], "cannot compute with an unknown value of type "+match[2], 1)
}

// withPositions formats a message with positions below it, as CUE does.
func withPositions(message string, positions []string) string {
	if len(positions) == 0 {
		return message
	}
	return message + ":\n    " + strings.Join(positions, "\n    ")
}

// carried matches the generated path step into an interpolated string's parts
// (docs/reference/spec.md#references).
var carried = lazy.Regexp(`\.#(parts|call\.args|loops\."?[^:]*:\d+:\d+"?\.(over|key|value))(\.\d+)*\b`)

// dropRepeats removes duplicates, keeping the first of each.
func dropRepeats(all []string) []string {
	var once []string
	for _, text := range all {
		if !slices.Contains(once, text) {
			once = append(once, text)
		}
	}
	return once
}

// addresses matches the fields that a generated package stores with a value.
var addresses = lazy.Regexp(`#refs:\{[^{}]*\},?`)

func shortenMessage(message string) string {
	message = addresses().ReplaceAllString(message, "")
	if len(message) <= lineMax {
		return message
	}
	return strings.ToValidUTF8(message[:lineMax], "") + "..."
}

// errorPositions returns an error's positions in the user's files, falling back to that of the resource
// or the package's field.
func (s *source) errorPositions(e errors.Error) []string {
	var all []string
	for _, p := range errors.Positions(e) {
		if text := s.formatPosition(p); text != "" && !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	if len(all) == 0 && s.found != nil {
		if at := s.found.enclosingResource(e.Path()).position; at.File != "" {
			all = append(all, fmt.Sprintf("%s:%d", at.File, at.Line))
		}
	}
	if path := e.Path(); len(all) == 0 && len(path) > 0 {
		if at := s.formatPosition(s.tops[path[0]]); at != "" {
			all = append(all, at)
		}
	}
	return all
}

// formatPosition formats a position in a user's file, and returns "" for other files.
func (s *source) formatPosition(p token.Pos) string {
	if !p.IsValid() || s.isGenerated(p.Filename()) {
		return ""
	}
	return s.displayPosition(p)
}

// displayPosition formats a position with the file name that the user knows.
func (s *script) displayPosition(p token.Pos) string {
	return fmt.Sprintf("%s:%d:%d", s.displayPath(s.absolutePath(p.Filename())), p.Line(), p.Column())
}

// absolutePath returns the path of a file that CUE may name from the specification's directory.
func (s *script) absolutePath(name string) string {
	if name = virtualPath(name); path.IsAbs(name) {
		return name
	}
	return path.Join(s.Dir, name)
}

// firstPosition returns a value's first position in a user's file.
func (s *source) firstPosition(v cue.Value) (file string, line int) {
	if file, line = s.userPosition(v.Pos()); file != "" {
		return file, line
	}
	if path := v.Path().Selectors(); len(path) > 0 && choose(v).has("loops") {
		// Use the position of the top-level field, because CUE 0.17 can panic when it evaluates the conjuncts of two
		// translated loops one by one.
		return s.userPosition(s.tops[selectorName(path[0])])
	}
	for _, p := range sourcePositions(v) {
		if file, line = s.userPosition(p); file != "" {
			break
		}
	}
	return file, line
}

// userPosition returns a position's file and line, or "" outside the user's files.
func (s *source) userPosition(p token.Pos) (file string, line int) {
	if !p.IsValid() || s.isGenerated(p.Filename()) {
		return "", 0
	}
	return s.displayPath(s.absolutePath(p.Filename())), p.Line()
}

// sourcePositions returns the positions of a value's conjuncts.
func sourcePositions(v cue.Value) []token.Pos {
	var all []token.Pos
	_, parts := v.Expr()
	for _, part := range parts {
		if n := part.Source(); n != nil {
			all = append(all, n.Pos())
		}
	}
	return all
}

// valueError returns an error for a value, with its path and position.
func (s *source) valueError(v cue.Value, format string, args ...any) *Error {
	message := shortenMessage(valuePath(v) + ": " + fmt.Sprintf(format, args...))
	var positions []string
	if file, line := s.firstPosition(v); file != "" {
		positions = append(positions, fmt.Sprintf("%s:%d", file, line))
	} else if path := v.Path().Selectors(); len(path) > 0 {
		if at := s.formatPosition(s.tops[selectorName(path[0])]); at != "" {
			positions = append(positions, at)
		}
	}
	return s.formatRefusals([]refusal{{path: valuePath(v), text: withPositions(message, positions)}})
}

// computationError returns the error for a value that was computed from an unknown value, at these positions.
func (s *source) computationError(v cue.Value, positions []string) *Error {
	message := valuePath(v) + ": cannot compute with a value that is known only after apply"
	return s.formatRefusals([]refusal{{path: valuePath(v), text: withPositions(message, positions)}}).
		WithHint("use an OpenTofu function, such as lookup, try or contains: import tofu %q and write (tofu.#lookup & {#args: [map, key, fallback]}).result", Functions)
}

// valuePath returns a value's path as the user wrote it.
func valuePath(v cue.Value) string {
	return cmp.Or(carried().ReplaceAllString(entity{path: v.Path().Selectors()}.String(), ""), `""`)
}

// WithHint returns e with a hint.
func (e *Error) WithHint(format string, args ...any) *Error {
	e.problem = e.problem.WithHint(format, args...)
	if len(e.refusals) > 0 {
		e.refusals[len(e.refusals)-1].hint = e.problem.Hint
	}
	return e
}

// invalidError returns a specification error whose message already includes its location.
func invalidError(format string, args ...any) *Error {
	return &Error{problem: problem.New(api.Invalid, format, args...)}
}
