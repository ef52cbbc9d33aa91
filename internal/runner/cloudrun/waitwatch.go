package cloudrun

import (
	"bytes"
	"io"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A Wait is the reason why a remote run does not go on. The zero value says that the run has gone on.
type Wait struct {
	ForApproval bool
	Reason      string // the server's words, such as "Waiting for approval"
	URL         string // the run's URL; may be empty
}

// waitLine matches the line that Assize's server puts before the log of a waiting run. The tools report a wait only in
// their output. The line affects only what a rollout displays.
var waitLine = lazy.Regexp(`^(?:(Waiting for approval)\.|Waiting(?: for an agent)?: )`)

// watchedLineMax is more than the length of any line about a wait, in bytes.
const watchedLineMax = 4 << 10

// WatchWaits returns a session that calls report when its output says that the remote run waits, and again when
// the run goes on. A rollout needs that, because it shows a stack's output only at the end.
func WatchWaits(session tofu.Session, report func(Wait)) tofu.Session {
	out := session.Out()
	if report == nil || out == nil {
		return session
	}
	watched := io.MultiWriter(out, &waitWatcher{report: report})
	if tofu.SameStream(out, session.Err()) { // separate writers would reorder the lines of a shared stream
		session = session.WithErr(watched)
	}
	return session.WithOut(watched)
}

type waitWatcher struct {
	report  func(Wait)
	line    []byte // the start of the line that has not ended yet
	url     string
	isShown bool // a wait has been reported
	isOver  bool // isOver says that the remote run has stopped waiting, so further output comes from the stack's own code.
}

func (w *waitWatcher) Write(data []byte) (int, error) {
	for part := range bytes.Lines(data) {
		if w.isOver {
			break
		}
		w.line = append(w.line, part[:min(len(part), watchedLineMax-len(w.line))]...)
		if bytes.HasSuffix(part, []byte("\n")) {
			w.readLine(strings.TrimSpace(ansi.Strip(string(w.line))))
			w.line = w.line[:0]
		}
	}
	return len(data), nil
}

func (w *waitWatcher) readLine(line string) {
	if w.url == "" {
		w.url = cloudRunLink().FindString(line)
	}
	switch match := waitLine().FindStringSubmatch(line); {
	case line == "":
	case w.isShown:
		w.isOver = true
		w.report(Wait{})
	case match == nil:
		w.isOver = strings.HasPrefix(line, "OpenTofu v") || strings.HasPrefix(line, "Terraform v")
	case match[1] != "":
		w.isShown = true
		w.report(Wait{ForApproval: true, Reason: match[1], URL: w.url})
	default:
		w.isShown = true
		w.report(Wait{Reason: line, URL: w.url})
	}
}
