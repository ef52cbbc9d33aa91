package cli

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// printedDiffs remembers the resource diffs that a plan of several stacks has printed, to print each once
// (docs/reference/rollouts.md#output). It leaves out only text that it has printed byte for byte, so
// output in an unexpected form loses nothing. Its zero value is empty.
type printedDiffs struct {
	mu    sync.Mutex
	first map[[sha256.Size]byte]string // the stack that showed a diff, by the diff's digest
}

var colorCode = lazy.Regexp(`\x1b\[[0-9;]*m`)

// printOutput prints a stack's output, with a reference in place of each diff that an earlier stack has shown.
func (p *printedDiffs) printOutput(w io.Writer, key string, output []byte) {
	p.mu.Lock() // hold the lock while printing, so that no reference to a diff is printed before the diff
	defer p.mu.Unlock()
	if p.first == nil {
		p.first = map[[sha256.Size]byte]string{}
	}

	// The tools start a resource with comment lines, and end it with a brace at a fixed indentation.
	var out, heading, body []byte
	for line := range bytes.Lines(output) {
		text := bytes.TrimRight(colorCode().ReplaceAll(line, nil), "\r\n")
		switch {
		case bytes.HasPrefix(text, []byte("  # ")):
			if len(body) > 0 { // no multi-line diff followed the previous heading, so print its text unchanged
				out, heading, body = append(append(out, heading...), body...), nil, nil
			}
			heading = append(heading, line...)
		case len(heading) == 0:
			out = append(out, line...)
		case string(text) == "    }":
			out = append(out, p.formatDiff(key, heading, append(body, line...))...)
			heading, body = nil, nil
		default:
			body = append(body, line...)
		}
	}
	printStackOutput(w, key, slices.Concat(out, heading, body))
}

// formatDiff returns the text to print for one resource. The heading, which has the address and the action, always stays.
func (p *printedDiffs) formatDiff(key string, heading, body []byte) []byte {
	diff := slices.Concat(heading, body)
	digest := sha256.Sum256(diff)
	first, printed := p.first[digest]
	if !printed {
		p.first[digest] = key
	}
	if !printed || first == key {
		return diff
	}
	return fmt.Appendf(heading, "  # (the same diff as in %s)\n", page.Visible(first))
}
