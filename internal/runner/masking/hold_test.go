package masking

import (
	"bytes"
	"io"
	"testing"

	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu"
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
			h := &hold{mask: s.mask, sorter: &planSorter{}}
			for i := range len(tt.printed) {
				_, _ = io.WriteString(h.streamTo(&console), tt.printed[i:i+1])
			}
			if got := console.String(); got != tt.passed {
				t.Errorf("before the release, the console has %q, want %q", got, tt.passed)
			}

			_, _ = io.WriteString(h.streamTo(&console), "unfinished later-secret")
			s.mask = redact.New([]string{"known-secret", "later-secret"})
			h.release(s.mask.Text)
			if got, want := console.String(), s.mask.Text(tt.printed)+"unfinished (sensitive)"; got != want {
				t.Errorf("the console has %q, want %q", got, want)
			}
		})
	}
}

func TestApplyHold(t *testing.T) {
	t.Parallel()
	const (
		started     = "a.b: Creating...\na.b: Provisioning with 'local-exec'...\n"
		provisioner = "\x1b[1ma.b[\"k 1\"] (local-exec):\x1b[0m Error: new-secret\n"
		interrupt   = "Interrupt received.\n"
		done        = "a.b: Creation complete after 0s [id=1]\n"
		doneNoID    = "a.b: Creation complete after 0s\n"
		read        = "\x1b[1ma.b[\" [id=\"]: Read complete after 1m2s [id=new-secret]\x1b[0m\n"
		closing     = "Apply complete!\n\nOutputs:\n\nurl = \"new-secret\"\n"
		action      = "Action action.a.b (triggered by a.b):\n\nnew-secret\n"
		state       = "{\n  \"version\": 4\n}\n"
		errs        = "Error: no\n\nnew-secret\n" + done
	)
	for _, tt := range []struct {
		name                  string
		createsSecrets        bool
		printed, passed, held string
	}{
		{"no new secrets", false, started + provisioner + done + closing, started + provisioner + done + closing, ""},
		{"an error without new secrets", false, started + provisioner + errs, started + provisioner, errs},
		{"new secrets", true, started + provisioner + interrupt + provisioner + done + closing, started + heldNotice + interrupt + doneNoID, provisioner + provisioner + done + closing},
		{"an action", true, started + action + done, started + heldNotice + doneNoID, action + done},
		{"an ID in colour", true, read, "a.b[\" [id=\"]: Read complete after 1m2s\n", read},
		{"an old ID", true, "a.b: Destroying... [id=1]\n", "a.b: Destroying... [id=1]\n", ""},
		{"a warning", true, "Warning: new-secret\n\nmore\n" + started, started, "Warning: new-secret\n\nmore\n"},
		{"a printed state", true, started + provisioner + state + errs, started + heldNotice + state, provisioner + errs},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var log bytes.Buffer
			console, release := HoldApply(tofu.Console{Out: &log}, tt.createsSecrets)
			for i := range len(tt.printed) {
				_, _ = io.WriteString(console.Out, tt.printed[i:i+1])
			}
			if got := log.String(); got != tt.passed {
				t.Errorf("before the release, the log has %q, want %q", got, tt.passed)
			}

			mask := redact.New([]string{"new-secret"}).Text
			release(mask)
			if got, want := log.String(), tt.passed+mask(tt.held); got != want {
				t.Errorf("the log has %q, want %q", got, want)
			}
		})
	}
}
