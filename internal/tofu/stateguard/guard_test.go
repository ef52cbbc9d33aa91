package stateguard

import (
	"slices"
	"strings"
	"testing"
)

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
			g := &Guard{To: &log}
			for piece := range slices.Chunk([]byte(c.output), size) {
				g.Write(piece)
			}
			g.Finish()
			if strings.Contains(log.String(), "canary") {
				t.Errorf("%q by %d: the log has the state: %q", c.output, size, &log)
			}
			if (string(g.State) == state) != c.found || g.Ambiguous != c.ambiguous || !c.found && !c.ambiguous && log.String() != c.output {
				t.Errorf("%q by %d: state %q, ambiguous %t, log %q", c.output, size, g.State, g.Ambiguous, &log)
			}
		}
	}
}

func TestProviderCrashRaisesAlarm(t *testing.T) {
	g := &Guard{To: new(strings.Builder)}
	g.Write([]byte("a (local-exec): Error: Plugin did not respond\n"))
	if g.Alarm != "" {
		t.Error("a provisioner's output raised the alarm")
	}
	g.Write([]byte("\x1b[31m│\x1b[0m \x1b[1m\x1b[31mError: \x1b[0m\x1b[1mPlugin did not respond\x1b[0m\n"))
	if g.Alarm != "Plugin did not respond" {
		t.Errorf("the alarm is %q", g.Alarm)
	}
}
