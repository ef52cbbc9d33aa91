package command

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// CanPrompt reports whether standard input and standard error are terminals.
func (g *Globals) CanPrompt() bool {
	in, ok := g.In.(*os.File)
	return ok && IsTerminal(in) && WritesToTerminal(g.Err)
}

// Confirm asks a question and accepts only "yes". An interrupt declines.
func (g *Globals) Confirm(ctx context.Context, question string) bool {
	fmt.Fprint(g.Err, question+" Enter yes to confirm: ")
	answer, err := g.ReadLine(ctx, false)
	return err == nil && strings.TrimSpace(answer) == "yes"
}

// ReadLine reads one line from the terminal, until ctx ends.
func (g *Globals) ReadLine(ctx context.Context, hidden bool) (string, error) {
	type result struct {
		line []byte
		err  error
	}
	read := func() ([]byte, error) { return readUnbuffered(g.In) }
	if tty, ok := g.In.(*os.File); ok && hidden {
		if state, err := term.GetState(int(tty.Fd())); err == nil {
			defer term.Restore(int(tty.Fd()), state) // an interrupt would leave the echo off
		}
		defer fmt.Fprintln(g.Err)
		read = func() ([]byte, error) { return term.ReadPassword(int(tty.Fd())) }
	}
	done := make(chan result, 1)
	go func() {
		line, err := read()
		done <- result{line, err}
	}()
	select {
	case r := <-done:
		return strings.TrimRight(string(r.line), "\r"), r.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// readUnbuffered reads a line and leaves the rest of the input for the next prompt.
func readUnbuffered(r io.Reader) (line []byte, err error) {
	for next := make([]byte, 1); ; line = append(line, next[0]) {
		if _, err := io.ReadFull(r, next); err != nil || next[0] == '\n' {
			return line, err
		}
	}
}
