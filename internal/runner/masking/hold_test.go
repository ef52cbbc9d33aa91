package masking

import (
	"bytes"
	"io"
	"testing"

	"github.com/assize-iac/assize/internal/support/redact"
)

func TestPlanHold(t *testing.T) {
	t.Parallel()
	const progress = "a.b: Refreshing state... [id=1]\n"
	for _, tt := range []struct{ name, printed, passed string }{
		{name: "progress", printed: progress + "Acquiring state lock.\n", passed: progress + "Acquiring state lock.\n"},
		{name: "changes", printed: progress + "\n  + value = 1\nPlan: 1 to add.\n", passed: progress + "\n"},
		{name: "changes in colour", printed: "\x1b[32m  +\x1b[0m create\n"},
		{name: "an error", printed: "╷\n│ Error: no\n│ value\n╵\n"},
		{name: "a warning before the progress", printed: "Warning: old\n\n  on main.tf\n" + progress, passed: "Warning: old\n\n  on main.tf\n" + progress},
		{name: "an error that quotes progress", printed: "Error: no\n\nvalue\n" + progress},
		{name: "a known secret in the progress", printed: "a.b: Reading... [id=known-secret]\n", passed: "a.b: Reading... [id=(sensitive)]\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var console bytes.Buffer
			s := &Secrets{mask: redact.New([]string{"known-secret"})}
			h := &planHold{mask: s.mask}
			for i := range len(tt.printed) {
				_, _ = io.WriteString(h.streamTo(&console), tt.printed[i:i+1])
			}
			if got := console.String(); got != tt.passed {
				t.Errorf("before the release, the console has %q, want %q", got, tt.passed)
			}

			_, _ = io.WriteString(h.streamTo(&console), "unfinished later-secret")
			s.mask = redact.New([]string{"known-secret", "later-secret"})
			s.releaseHold(h)
			if got, want := console.String(), s.mask.Text(tt.printed)+"unfinished (sensitive)"; got != want {
				t.Errorf("the console has %q, want %q", got, want)
			}
		})
	}
}
