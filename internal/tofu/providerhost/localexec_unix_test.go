//go:build linux || darwin

package providerhost

import (
	"context"
	"slices"
	"strings"
	"testing"
)

func shellCommand(command string) localExec {
	return localExec{command: command, interpreter: []string{"/bin/sh", "-c"}, quiet: true}
}

func TestLocalExecOutput(t *testing.T) {
	var lines []string
	command := shellCommand(`echo "$A$B"; echo error >&2; (echo background) & exit`)
	command.environment = []string{"B=own"}
	err := command.run(t.Context(), []string{"A=inherited,", "B=inherited"}, func(line string) { lines = append(lines, line) })
	want := []string{"local-exec: Executing: Suppressed by quiet=true", "inherited,own", "error", "background"}
	if err != nil || !slices.Equal(lines, want) {
		t.Errorf("got %q, %v; want %q", lines, err, want)
	}
}

func TestLocalExecQuotesTheEndOfTheOutput(t *testing.T) {
	const command = `printf '%3000000s' end; exit 3`
	err := shellCommand(command).run(t.Context(), nil, func(string) {})
	want := "Error running command '" + command + "': exit status 3. Output: " + strings.Repeat(" ", quotedOutputMax-3) + "end"
	if err == nil || err.Error() != want {
		t.Errorf("got %.200v", err)
	}
}

// TestLocalExecStops ends only if a prompt is shown before its line is complete.
func TestLocalExecStops(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	err := shellCommand("printf prompt; exec sleep 600").run(ctx, nil, func(line string) {
		if line == "prompt" {
			stop()
		}
	})
	if err == nil || !strings.Contains(err.Error(), "signal: killed. Output: prompt") {
		t.Errorf("got %v", err)
	}
}
