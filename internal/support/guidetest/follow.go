package guidetest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// A Reader takes the steps of pages.
type Reader struct {
	// Dir is the absolute working directory. It follows a page's cd commands.
	Dir string
	// Bash runs bash with the arguments in the test's environment, and returns its output.
	Bash func(args ...string) string

	// lastRun is the run ID that was printed last. It replaces the page's own in commands.
	lastRun string
}

// Follow takes every step of a page, and returns an error for each that does not go as shown.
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

// script runs the command $2 in the directory $1. The final directory follows a NUL byte.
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

// applyDiff applies one hunk without a header. Its former lines must occur exactly once.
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
	text = "\n" + text // so that the first line starts like any other
	if n := strings.Count(text, before); n != 1 {
		return "", fmt.Errorf("the diff fits in %d places, want 1:%s", n, text)
	}
	return strings.Replace(text, before, after, 1)[1:], nil
}
