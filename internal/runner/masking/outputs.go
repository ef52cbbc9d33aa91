package masking

import (
	"bytes"
	"io"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// MaskAppliedOutputs returns a session that edits the list of outputs at the end of an
// apply. It hides the outputs that derive from a Terragrunt dependency's secret. They are
// hidden by name, because a value that was unknown in the plan cannot be searched for.
func (s *Secrets) MaskAppliedOutputs(session tofu.Session) (_ tofu.Session, flush func()) {
	if len(s.secretOutputs) == 0 {
		return session, func() {}
	}
	w := &outputListWriter{to: session.Out(), hidden: s.secretOutputs}
	if tofu.SameStream(session.Out(), session.Err()) { // separate writers would reorder the lines of a shared stream
		session = session.WithErr(w)
	}
	return session.WithOut(w), func() { _ = w.writeLine(w.partial) }
}

// An outputListWriter passes on the tool's text, and prints "(sensitive)" for the values of
// the hidden outputs in the final list of outputs.
type outputListWriter struct {
	to     io.Writer
	hidden []string

	partial                 []byte
	inList, inText, inValue bool // inText is within a heredoc, and inValue within a hidden output
}

var listedOutput = lazy.Regexp(`^([\pL\d_-]+) = `)

func (w *outputListWriter) Write(p []byte) (int, error) {
	w.partial = append(w.partial, p...)
	for end := bytes.IndexByte(w.partial, '\n'); end >= 0; end = bytes.IndexByte(w.partial, '\n') {
		line := w.partial[:end+1]
		w.partial = w.partial[end+1:]
		if err := w.writeLine(line); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func (w *outputListWriter) writeLine(line []byte) (err error) {
	text := strings.TrimRight(ansi.Strip(string(line)), "\r\n")
	switch name := listedOutput().FindStringSubmatch(text); {
	case !w.inList:
		w.inList = text == "Outputs:"
	case w.inText:
		w.inText = text != "EOT"
	case name != nil:
		w.inText = strings.HasSuffix(text, "= <<EOT")
		w.inValue = slices.Contains(w.hidden, name[1])
		if w.inValue {
			_, err = io.WriteString(w.to, name[0]+"(sensitive)\n")
		}
	case strings.HasPrefix(text, "╷"), strings.HasPrefix(text, "Error: "):
		w.inValue = false
	}
	if !w.inValue {
		_, err = w.to.Write(line)
	}
	return err
}
