package servercmd

import (
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The errors of this file never quote the input, because any part of it can be a secret.

const variableFileMax = 1 << 20

type assignment struct{ name, value string }

// readAssignments returns at least one variable, from the arguments, a file or standard input.
func (g *globals) readAssignments(args []string, file string) ([]assignment, error) {
	usage := problem.New(api.Invalid, "expected NAME [VALUE], NAME=VALUE pairs, or --file FILE").WithHint("assize variable set network region=eu-west-1")
	switch {
	case (file != "") == (len(args) > 0):
		return nil, usage
	case file != "":
		return g.readVariableFile(file)
	case strings.Contains(args[0], "="):
		var all []assignment
		for _, arg := range args {
			name, value, ok := strings.Cut(arg, "=")
			if !ok || name == "" {
				return nil, usage
			}
			all = append(all, assignment{name, value})
		}
		return all, nil
	case len(args) > 2:
		return nil, usage
	case len(args) == 2:
		return []assignment{{args[0], args[1]}}, nil
	}
	value, err := g.readValue()
	if err == nil && value == "" {
		err = problem.New(api.Invalid, "standard input is empty").WithHint(`pass "" as VALUE to set an empty value`)
	}
	return []assignment{{args[0], value}}, err
}

func (g *globals) readValue() (string, error) {
	if f, ok := g.In.(*os.File); ok && command.IsTerminal(f) {
		fmt.Fprint(g.Err, "Value: ")
		defer fmt.Fprintln(g.Err)
		return command.ReadHidden(f)
	}
	text, err := io.ReadAll(io.LimitReader(g.In, 512<<10)) // the limit is higher than the server's own limit
	if line, rest, _ := strings.Cut(string(text), "\n"); rest == "" {
		return strings.TrimSuffix(line, "\r"), err
	}
	return string(text), err
}

func (g *globals) readVariableFile(name string) ([]assignment, error) {
	in := g.In
	if name == "-" {
		name = "standard input"
	} else {
		f, err := os.Open(name)
		if err != nil {
			return nil, problem.New(api.Invalid, "cannot read --file: %w", err)
		}
		defer f.Close()
		in = f
	}
	text, err := io.ReadAll(io.LimitReader(in, variableFileMax+1))
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read --file: %w", err)
	}
	if len(text) > variableFileMax || !utf8.Valid(text) {
		return nil, problem.New(api.Invalid, "%s must be UTF-8 text of at most 1 MiB", name)
	}
	return parseAssignments(name, string(text))
}

// assignmentLine matches one line of a variable file: a blank line, a comment, or a name with a quoted or bare value. It
// rejects the syntax that shells and dotenv libraries interpret differently: escapes, text after a closing quote, and a
// comment after a bare value.
var assignmentLine = lazy.Regexp(`^[ \t]*(?:#.*|(?:export[ \t]+)?([\pL_][\pL\pN_.-]*)[ \t]*=[ \t]*` +
	`(?:'([^']*)'|"([^"\\]*)"|([^\s'"#]\S*(?:[ \t]+[^\s#]\S*)*))?)?[ \t]*(?:\n|$)`)

// parseAssignments reads NAME=VALUE lines. It expands nothing, so a secret can contain $.
func parseAssignments(source, text string) (all []assignment, _ error) {
	text = strings.ReplaceAll(strings.TrimPrefix(text, "\ufeff"), "\r\n", "\n")
	for line := 1; text != ""; {
		m := assignmentLine().FindStringSubmatch(text)
		if m == nil {
			return nil, problem.New(api.Invalid, "%s, line %d: expected NAME=VALUE", source, line).
				WithHint("put comments on their own lines, and use single quotes around a value with #, a backslash or several lines")
		}
		if m[1] != "" {
			all = append(all, assignment{m[1], m[2] + m[3] + m[4]})
		}
		line += strings.Count(m[0], "\n")
		text = text[len(m[0]):]
	}
	if len(all) == 0 {
		return nil, problem.New(api.Invalid, "%s has no variables", source).WithHint("write one NAME=VALUE on each line")
	}
	return all, nil
}
