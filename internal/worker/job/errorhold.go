package job

import (
	"bytes"
	"io"
	"strings"

	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

const errorPrefix = "Error: "

// An errorHold keeps the errors of an apply out of the log until the new state is known. An error can quote
// a secret that the apply has only just created, as a failed provisioner does with its command. The tools print errors last.
type errorHold struct {
	to      io.Writer
	head    []byte // the start of the current line
	holding bool
	held    bytes.Buffer
}

// Write passes on the text up to the first line that begins with "Error: ", and holds what follows those words.
func (h *errorHold) Write(p []byte) (int, error) {
	passed := 0
	for ; passed < len(p) && !h.holding; passed++ {
		if p[passed] == '\n' {
			h.head = h.head[:0]
		} else if len(h.head) < headMax {
			h.head = append(h.head, p[passed])
			h.holding = bytes.HasSuffix(h.head, []byte(errorPrefix)) && diagnostic.StartsError(string(h.head))
		}
	}
	if h.held.Len() < attempt.LogMax { // hold no more than the log can take
		h.held.Write(p[passed:])
	}
	_, err := h.to.Write(p[:passed])
	return len(p), err
}

// release writes the held text after applying mask to it. The mask also sees the words that began the hold, so that it can recognise the first error.
func (h *errorHold) release(mask func(string) string) {
	if h.held.Len() > 0 {
		masked := mask(errorPrefix + h.held.String())
		_, _ = io.WriteString(h.to, strings.TrimPrefix(masked, errorPrefix)) // the spool never fails
	}
}
