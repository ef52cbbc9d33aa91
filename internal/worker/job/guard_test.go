package job

import (
	"slices"
	"strings"
	"testing"
)

func assertContains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

func assertLacks(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("unexpected %q in:\n%s", part, text)
		}
	}
}

func TestStateGuard(t *testing.T) {
	const state = "{\n \"outputs\": {\"a\": [\"canary\\\"}\", -1.5e3, null]},\n \"serial\": 1, \"lineage\": \"x\"\n}"
	for _, c := range []struct {
		output           string
		found, ambiguous bool
	}{
		{output: "a = {\n}\n{\"a\": {\"lineage\": 1, \"serial\": 2}}\n{}{}\n"},
		{output: "a = <<EOT\n{{ template\n{ \"open\n{\n{:\nEOT\n"},
		{output: "id = <<EOT\n{\"lineage\": \"x\", \"serial\": 1}\nEOT\n"},
		{output: "before\n" + state + "\nafter\n", found: true},
		{output: "\x1b[0m\x1b[0m" + state, found: true},
		{output: "{\n" + state, found: true},
		{output: state + "\n" + state, ambiguous: true},
		{output: state[:40], ambiguous: true},
		{output: "{\"terraform_version\": \"1\",\nInterrupted\n\"canary\"}", ambiguous: true},
	} {
		for _, size := range []int{1, 7, 1000} {
			var log strings.Builder
			g := &stateGuard{to: &log}
			for piece := range slices.Chunk([]byte(c.output), size) {
				g.Write(piece)
			}
			g.finishOutput()
			assertLacks(t, log.String(), "canary")
			if (string(g.state) == state) != c.found || g.ambiguous != c.ambiguous || !c.found && !c.ambiguous && log.String() != c.output {
				t.Errorf("%q by %d: state %q, ambiguous %t, log %q", c.output, size, g.state, g.ambiguous, &log)
			}
		}
	}
}

func TestProviderCrashRaisesAlarm(t *testing.T) {
	g := &stateGuard{to: new(strings.Builder)}
	g.Write([]byte("a (local-exec): Error: Plugin did not respond\n"))
	if g.alarm != "" {
		t.Error("a provisioner's output raised the alarm")
	}
	g.Write([]byte("\x1b[31m│\x1b[0m \x1b[1m\x1b[31mError: \x1b[0m\x1b[1mPlugin did not respond\x1b[0m\n"))
	assertContains(t, g.alarm, "Plugin did not respond")
}
