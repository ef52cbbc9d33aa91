package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"golang.org/x/term"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/local"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rootmodule"
)

// asker returns the function that asks for a job's missing variables, or nil without a
// terminal. pause stops other output, and with it other prompts, until its result is called.
func (g *Globals) asker(ctx context.Context, j *local.Job, pause func() func()) func(rootmodule.Variable) (string, error) {
	options, _ := j.Stack.Session.Effective("plan") // the command reports invalid ones
	allowed, err := strconv.ParseBool(j.Stack.Session.Tool.Getenv("TF_INPUT"))
	if !g.asks() || !options.Enabled("-input", allowed || err != nil) {
		return nil
	}
	return func(v rootmodule.Variable) (string, error) {
		defer pause()()
		key := j.Key.String() + " var." + v.Name
		if answer, ok := g.answers[key]; ok { // assize destroy plans and then applies
			return answer, nil
		}
		fmt.Fprintf(g.Err, "\nvar.%s (stack %s)\n", page.Visible(v.Name), page.Visible(j.Key.String()))
		for line := range strings.Lines(v.Description) {
			fmt.Fprintf(g.Err, "  %s\n", page.Visible(strings.TrimSpace(line)))
		}
		fmt.Fprint(g.Err, "  Enter a value: ")
		answer, err := g.readLine(ctx, v.Sensitive || v.Ephemeral)
		if err != nil {
			return "", problem.New(api.Invalid, "no value was entered for the variable %s", v.Name).WithHint("pass --var %s=VALUE", v.Name)
		}
		if g.answers == nil {
			g.answers = map[string]string{}
		}
		g.answers[key] = answer
		return answer, nil
	}
}

// readLine reads one line from the terminal, until ctx ends.
func (g *Globals) readLine(ctx context.Context, hidden bool) (string, error) {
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
