// Package strict parses JSON and YAML rule, exception and settings files into nodes
// with positions. It rejects ambiguous values, and helps loaders report all
// unknown, duplicate and invalid fields at once.
package strict

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/agnivade/levenshtein"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/textfile"
)

// fileMax bounds one file, in bytes.
const fileMax = 4 << 20

// Diagnostics collects diagnostics for files. The zero value is empty.
type Diagnostics struct{ all Faults }

// A Fault is an error at a position in a file.
type Fault struct {
	File         string
	Line, Column int
	Text         string
}

// Faults lists errors in files. It is the cause of the error that [Diagnostics.Err] returns.
type Faults []Fault

// Error returns a line for each fault.
func (faults Faults) Error() string {
	lines := make([]string, len(faults))
	for i, f := range faults {
		lines[i] = fmt.Sprintf("%s:%d:%d: %s", f.File, f.Line, f.Column, f.Text)
	}
	return strings.Join(lines, "\n")
}

// Add records an error at a position in a file. Lines and columns start at 1.
func (c *Diagnostics) Add(file string, line, column int, format string, args ...any) {
	c.all = append(c.all, Fault{file, line, column, fmt.Sprintf(format, args...)})
}

// Len returns the number of diagnostics so far.
func (c *Diagnostics) Len() int { return len(c.all) }

// Sort sorts by position the diagnostics whose index is from or higher. They must all concern one file.
func (c *Diagnostics) Sort(from int) {
	slices.SortStableFunc(c.all[from:], func(a, b Fault) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
}

// Err returns one error with a line per diagnostic, or nil if there are none.
func (c *Diagnostics) Err(hint string) error {
	if len(c.all) == 0 {
		return nil
	}
	return problem.New(api.Invalid, "%w", slices.Clone(c.all)).WithHint("%s", hint)
}

// Read parses a file as JSON or YAML, according to its name. On failure it records an error and ok
// is false.
func (c *Diagnostics) Read(name string, src []byte) (root Node, ok bool) {
	root, err := readNode(name, src)
	return root, c.checkReadable(name, err)
}

// checkReadable records the error from [readNode], if any.
func (c *Diagnostics) checkReadable(name string, err error) bool {
	if e, bad := err.(*parseError); bad {
		c.Add(name, e.line, e.column, "%s", e.message)
	}
	return err == nil
}

// ReadSparse is like Read, but treats an empty or comment-only file as an empty object.
func (c *Diagnostics) ReadSparse(name string, src []byte) (root Node, ok bool) {
	root, err := readNode(name, src)
	if e, bad := err.(*parseError); bad && e.empty || err == nil && root.Kind == Null {
		return Node{Kind: Object, Line: 1, Column: 1}, true
	}
	return root, c.checkReadable(name, err)
}

// readNode returns a node, or a *parseError.
func readNode(name string, src []byte) (Node, error) {
	reader := readYAML
	switch strings.ToLower(path.Ext(name)) {
	case ".json":
		reader = readJSON
	case ".yaml", ".yml":
	default:
		return Node{}, &parseError{line: 1, column: 1, message: "unsupported file extension: must be .json, .yaml or .yml"}
	}
	if len(src) > fileMax {
		return Node{}, &parseError{line: 1, column: 1, message: fmt.Sprintf("the file has %d bytes, over the limit of %d; split it into several", len(src), fileMax)}
	}
	src, err := textfile.ToUTF8(src)
	if err != nil {
		return Node{}, &parseError{line: 1, column: 1, message: err.Error() + "; save the file as UTF-8"}
	}
	if err := checkEncoding(src); err != nil {
		return Node{}, err
	}
	return reader(src)
}

// Items returns the list that a file holds. The list is either the root itself, or the member of the root object with
// the given name. That object may also have the fields in beside, which are ignored. If there is no list, Items
// records an error and ok is false.
func (c *Diagnostics) Items(file string, root Node, name string, beside ...string) (n Node, ok bool) {
	form := fmt.Sprintf("a file of %[1]s is a list of %[1]s, or an object with %[1]q", name)
	if root.Kind == Object {
		found, allowed := false, append(beside, name)
		for _, m := range root.Members {
			switch key := m.Key; {
			case slices.Contains(beside, key.Text):
			case key.Text != name:
				c.Add(file, key.Line, key.Column, "unknown field %q; allowed: %s%s", Cut(key.Text), strings.Join(allowed, ", "), Near(key.Text, []string{name}))
			case found:
				c.Add(file, key.Line, key.Column, "duplicate field %q", name)
			default:
				found, root = true, m.Value
			}
		}
		if !found {
			c.Add(file, root.Line, root.Column, "%q is missing; %s", name, form)
			return Node{}, false
		}
	}
	if root.Kind != List {
		c.Add(file, root.Line, root.Column, "%s where the list of %s should be; %s", root.Kind, name, form)
		return Node{}, false
	}
	return root, true
}

// Near returns a suffix for an error message, such as ` (did you mean "x"?)`, with the [Nearest] word. It
// returns "" if no word is close.
func Near(word string, words []string) string {
	if meant := Nearest(word, words); meant != "" {
		return fmt.Sprintf(" (did you mean %q?)", meant)
	}
	return ""
}

// Nearest returns the element of words that a misspelt word probably means, or "". It allows two wrong letters,
// and fewer in a short word.
func Nearest(word string, words []string) string {
	best, distance := "", 3
	for _, w := range words {
		d := levenshtein.ComputeDistance(strings.ToLower(word), strings.ToLower(w))
		// On a tie, prefer the word from which letters were only omitted: "le" means "lte", not "ne".
		omitted := best != "" && d == distance && d == len(w)-len(word) && len(w) > len(best)
		if (d < distance || omitted) && d < len(w) {
			best, distance = w, d
		}
	}
	return best
}

// shownMax limits the text that a message quotes, since a value may hold a whole file.
const shownMax = 500

// Cut shortens text for a message. The text must contain no secret, because a secret that is cut in two
// could no longer be redacted.
func Cut(s string) string {
	if len(s) <= shownMax {
		return s
	}
	end := shownMax
	for end > 0 && !utf8.RuneStart(s[end]) { // s may be invalid UTF-8
		end--
	}
	return fmt.Sprintf("%s… (%d bytes)", s[:end], len(s))
}
