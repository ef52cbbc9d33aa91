package mcp

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file validates the assistant's arguments (docs/reference/mcp.md#arguments).

// checkArguments rejects arguments that could be misinterpreted, before any command starts.
func checkArguments(words ...string) error {
	for _, word := range words {
		switch {
		case word == "":
			return problem.New(api.Invalid, "invalid argument: must not be empty").WithHint("give the argument a value, or omit it if it is optional")
		case strings.HasPrefix(word, "-"):
			return problem.New(api.Invalid, "invalid argument %.40q: must not start with -", word).
				WithHint("tool calls cannot pass command-line flags; put ./ before a path that starts with -")
		case strings.ContainsAny(word, "\x00\n\r"):
			return problem.New(api.Invalid, "invalid argument: must not contain line breaks or NUL bytes")
		}
	}
	return nil
}

func (in At) validate() error {
	if in.Stack == "" {
		return nil
	}
	return checkArguments(in.Stack)
}

// appendKey adds the stack to a command's arguments, unless the stack is the server's working directory.
func (in At) appendKey(args []string) []string {
	if in.Stack == "" {
		return args
	}
	return append(args, in.Stack)
}

// planName matches a valid name for a saved plan. Paths are not allowed.
var planName = lazy.Regexp(`^[A-Za-z0-9_][A-Za-z0-9_-]{0,63}$`)

func (in Plan) validate() error {
	if in.Name != "" && !planName().MatchString(in.Name) {
		return problem.New(api.Invalid, "invalid plan name %.80q: must be 1 to 64 letters, digits, - or _, and not start with -", in.Name).
			WithHint("pass a name, not a path")
	}
	return in.At.validate()
}

// describeFailure returns the outcome that a command would have if it failed with err.
func (s *server) describeFailure(err error) Outcome {
	o := Outcome{ExitCode: s.options.ExitCode(err), Messages: "assize: error: " + err.Error() + "\n"}
	if hint := problem.Hint(err); hint != "" {
		o.Messages += "assize: hint: " + hint + "\n"
	}
	return o
}

// checkDir rejects a path that is not a directory, or that leaves the server's working directory by its name or
// through a link.
func (s *server) checkDir(path string) error {
	root, err := os.OpenRoot(s.options.Dir)
	if err != nil {
		return problem.New(api.Unavailable, "cannot read the server's working directory: %w", err)
	}
	defer root.Close()
	info, err := root.Stat(filepath.FromSlash(path))
	if err != nil || !info.IsDir() {
		return problem.New(api.NotFound, "invalid path %.200q: must be a directory inside the repository", path).WithHint("pass a path relative to the server's working directory")
	}
	return nil
}
