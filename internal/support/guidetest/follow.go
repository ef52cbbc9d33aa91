package guidetest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// A Reader follows pages of the manual as a user would: it writes their files and runs their commands.
type Reader struct {
	// Dir is the absolute working directory. A page's cd commands change it.
	Dir string
	// Bash runs bash with the arguments in the test's environment, and returns its output.
	Bash func(args ...string) string

	// lastRun is the run ID that a command printed last. It replaces the example run IDs in the page's later commands.
	lastRun string
}

// Follow performs every step of a page, and returns an error for each step whose result differs from the page.
func (r *Reader) Follow(page string) error {
	steps := parseSteps(page)
	if len(steps) == 0 {
		return errors.New("the page has no steps")
	}
	var failures []error
	for _, s := range steps {
		if s.file != "" {
			failures = append(failures, r.writeFile(s))
		} else {
			failures = append(failures, r.runCommand(s))
		}
	}
	return errors.Join(failures...)
}

// script runs the command $2 in the directory $1. It then prints a NUL byte and the final working directory.
const script = `exec 2>&1
cd "$1" && eval "$2" || printf '\n(exit code %d)\n' $?
printf '\0%s' "$PWD"`

var runID = regexp.MustCompile(`\brun_[0-9a-f]{12,}\b`)

func (r *Reader) runCommand(s step) error {
	command := runID.ReplaceAllLiteralString(s.command, r.lastRun)
	output, dir, _ := strings.Cut(r.Bash("-c", script, "bash", r.Dir, command), "\x00")
	r.Dir = dir
	if id := runID.FindString(output); id != "" {
		r.lastRun = id
	}
	if !Matches(s.lines, strings.Split(output, "\n")) {
		return fmt.Errorf("$ %s\nprints\n%s\nbut the page shows\n%s", command, output, strings.Join(s.lines, "\n"))
	}
	return nil
}

func (r *Reader) writeFile(s step) error {
	path := filepath.Join(r.Dir, s.file)
	content := strings.Join(s.lines, "\n") + "\n"
	if s.isDiff {
		former, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		content, err = applyDiff(string(former), s.lines)
		if err != nil {
			return fmt.Errorf("editing %s: %w", s.file, err)
		}
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(content), 0o644)
}

// applyDiff applies one diff hunk without a header to text. The hunk's context and removed lines must occur exactly once.
func applyDiff(text string, hunk []string) (string, error) {
	before, after := "\n", "\n"
	for _, line := range hunk {
		switch {
		case strings.HasPrefix(line, "-"):
			before += line[1:] + "\n"
		case strings.HasPrefix(line, "+"):
			after += line[1:] + "\n"
		default:
			unchanged := strings.TrimPrefix(line, " ") + "\n"
			before += unchanged
			after += unchanged
		}
	}
	text = "\n" + text // give the first line a preceding line break, like every other line
	if n := strings.Count(text, before); n != 1 {
		return "", fmt.Errorf("the diff fits in %d places, want 1:%s", n, text)
	}
	return strings.Replace(text, before, after, 1)[1:], nil
}
