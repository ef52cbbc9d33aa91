package job

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/redact"
)

// An advisedError is an error whose text ends with advice. The server quotes the tool's first
// error before that advice, as it does before a hint.
type advisedError struct {
	cause  error
	advice string
}

func (e *advisedError) Error() string { return problem.Join(e.cause.Error(), e.advice) }

func (e *advisedError) Unwrap() error { return e.cause }

// withAdvice returns err with formatted advice at the end of its text.
func withAdvice(err error, format string, args ...any) error {
	return &advisedError{cause: err, advice: fmt.Sprintf(format, args...)}
}

// withoutAdvice returns the text of err without the advice that [withAdvice] has appended to it.
func withoutAdvice(err error) string {
	text := err.Error()
	for {
		advised, ok := errors.AsType[*advisedError](err)
		if !ok {
			return text
		}
		if before, last := strings.CutSuffix(text, advised.Error()); last {
			text = before + advised.cause.Error()
		}
		err = advised.cause
	}
}

// describeError returns an error and its hint as one redacted line, and the number of the line's
// bytes that precede the advice and the hint.
func describeError(err error, secrets *redact.Set) (line string, messageLength int) {
	if err == nil {
		return "", 0
	}
	hint := problem.Hint(err)
	if errors.As(err, new(*run.RefusedError)) {
		// Replace the error's own hint, which names commands for a local checkout and does not help in a remote run.
		hint = "start a new run"
	}
	line = redactLine(problem.Join(err.Error(), hint), secrets)
	message := redactLine(withoutAdvice(err), secrets)
	// A redacted secret spans the end of the error's message and the start of its hint, so the whole line counts as the
	// message.
	if !strings.HasPrefix(line, message) {
		return line, len(line)
	}
	return line, len(message)
}

// redactLine returns text as one line of limited length, without secrets.
func redactLine(text string, secrets *redact.Set) string {
	words := strings.FieldsFunc(strings.ToValidUTF8(secrets.Text(text), "?"), func(r rune) bool { return r == ' ' || unicode.IsControl(r) })
	return fmt.Sprintf("%.1000s", strings.Join(words, " "))
}
