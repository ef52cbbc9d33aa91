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

// Write forwards the apply's output up to and including the first "Error: " that begins a line, and buffers all later
// output.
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
	if h.held.Len() < attempt.LogMax { // buffer no more output than the run's log can store
		h.held.Write(p[passed:])
	}
	_, err := h.to.Write(p[:passed])
	return len(p), err
}

// release applies mask to the buffered output and writes the result. The buffer starts just after an "Error: " that was
// already written, so that prefix is put back for mask, which needs it to recognise the first error message, and is
// then removed again.
func (h *errorHold) release(mask func(string) string) {
	if h.held.Len() > 0 {
		masked := mask(errorPrefix + h.held.String())
		// Ignore the error, because the output goes to the run's log, which is buffered on disk and never fails a
		// write.
		_, _ = io.WriteString(h.to, strings.TrimPrefix(masked, errorPrefix))
	}
}
