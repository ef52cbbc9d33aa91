package diagnostic

import (
	"fmt"
	"testing"
)

func TestErrorWithoutHeading(t *testing.T) {
	const bare = "Error refreshing state: HTTP remote state endpoint requires auth"
	for _, c := range []struct {
		name, output string
		failed       bool
		want         string
	}{
		{name: "a failed init", output: "Initializing the backend...\n\x1b[31m" + bare + "\x1b[0m\n", failed: true, want: bare},
		{name: "beside a diagnostic", output: bare + "\n╷\n│ Error: Invalid backend\n╵\n", failed: true, want: "Invalid backend"},
		{name: "a command that succeeds", output: bare + "\n"},
	} {
		var r Recorder
		command := r.Begin(StepInit, false)
		fmt.Fprint(command.Stream(), c.output)
		command.End(c.failed)
		if got := r.Report.Quote(); got != c.want || len(r.Report.Diagnostics) > 1 {
			t.Errorf("%s: got %+v, want %q", c.name, r.Report.Diagnostics, c.want)
		}
	}
}
