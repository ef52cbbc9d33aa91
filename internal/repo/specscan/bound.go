package specscan

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"cuelang.org/go/cue/errors"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// nestingMax limits the nesting of brackets. rowMax limits the consecutive operators and colons in one declaration, each of
// which nests the rest. CUE's parser recurses for every level, and a Go program cannot recover from a stack overflow.
const (
	nestingMax = 1000
	rowMax     = 10_000
)

// tooDeep detects nesting that would exhaust the parser's stack. It scans raw bytes, including
// string literals, which never nest that deeply in practice.
func tooDeep(data []byte) bool {
	depth, row, last := 0, 0, byte(0)
	for _, c := range data {
		switch c {
		case '[', '(', '{':
			depth, row = depth+1, 0
		case ']', ')', '}':
			depth, row = max(depth-1, 0), 0
		case ',':
			row = 0
		case '!', '-', '+', '*', '<', '>', '~', '=', ':':
			row++
		case '\n':
			if bytes.IndexByte([]byte("!-+*<>~=:&|"), last) < 0 {
				row = 0
			}
			continue
		case ' ', '\t', '\r':
			continue
		}
		last = c
		if depth > nestingMax || row > rowMax {
			return true
		}
	}
	return false
}

// displayPath formats a path for a message, quoting it if it has unusual characters.
func displayPath(name string) string {
	if q := strconv.Quote(name); q != `"`+name+`"` {
		return q
	}
	return name
}

// cueError converts the first CUE error to a problem with its position.
func cueError(name string, err error) error {
	first, at := errors.Errors(err)[0], displayPath(name)
	if p := first.Position(); p.IsValid() {
		at = formatPosition(p)
	}
	format, args := first.Msg()
	return problem.New(api.Invalid, "%s: %s", at, strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " "))
}
