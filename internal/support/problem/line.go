package problem

import (
	"errors"
	"strings"
)

// hintSeparator stands between a message and its hint.
const hintSeparator = "; "

// Join returns a message and its hint as one line. Either may be empty. The line is only for people to read; code that needs
// the parts later must keep a [Notice].
func Join(message, hint string) string {
	if message == "" || hint == "" {
		return message + hint
	}
	return message + hintSeparator + hint
}

// SplitAt reverses [Join] for a message of known length in bytes. If no hint follows at that
// position, the whole line is the message.
func SplitAt(line string, messageLength int) Notice {
	if messageLength > 0 && messageLength < len(line) {
		if hint, ok := strings.CutPrefix(line[messageLength:], hintSeparator); ok && hint != "" {
			return Notice{Message: line[:messageLength], Hint: hint}
		}
	}
	return Notice{Message: line}
}

// Line returns the notice's message and hint as one line.
func (n Notice) Line() string { return Join(n.Message, n.Hint) }

// Line returns an error's message and hint as one line.
func Line(err error) string { return Join(err.Error(), Hint(err)) }

// Public returns the message and hint that a server may show to its users. Any error other than an [Error] could quote a
// secret, so its text goes only to the server's log.
func Public(err error) Notice {
	if e, ok := errors.AsType[*Error](err); ok {
		return Notice{Message: e.Message, Hint: e.Hint}
	}
	return Notice{Message: "internal server error; see the server log"}
}
