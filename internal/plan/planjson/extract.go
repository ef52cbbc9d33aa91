package planjson

import (
	"bytes"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/textfile"
)

// Extract returns the UTF-8 JSON in a plan as a pipeline saved it: it decodes the
// text and drops the lines that the setup-terraform and setup-opentofu wrappers
// print around it. Any other surrounding text stays, and [Read] rejects it.
func Extract(saved []byte) ([]byte, error) {
	text, err := textfile.ToUTF8(saved)
	if err != nil {
		return nil, problem.New(api.Invalid, "the plan cannot be read: %w", err).WithHint(Hint)
	}
	const space = " \t\r\n"
	for {
		rest := bytes.TrimLeft(text, space)
		if !isWrapperLine(rest) {
			break
		}
		_, text, _ = bytes.Cut(rest, []byte("\n"))
	}
	for {
		start := bytes.LastIndexByte(bytes.TrimRight(text, space), '\n') + 1
		if bytes.HasPrefix(text[start:], []byte("::error::")) {
			return nil, problem.New(api.Invalid, "the plan ends with an error from the CI wrapper: the command that wrote it failed").WithHint(Hint)
		}
		if !isWrapperLine(text[start:]) {
			return text, nil
		}
		text = text[:start]
	}
}

// isWrapperLine checks for prefixes that no line of valid JSON can have.
func isWrapperLine(line []byte) bool {
	for _, prefix := range []string{"[command]", "::debug::", "::set-output "} {
		if bytes.HasPrefix(line, []byte(prefix)) {
			return true
		}
	}
	return false
}
