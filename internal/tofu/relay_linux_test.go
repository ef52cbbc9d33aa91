package tofu

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A relay that started at the second PID would take the output of a repeated apply from its living parent.
func TestStandbyWaitsForEndOfInput(t *testing.T) {
	relay := filepath.Join(t.TempDir(), "relay")
	if err := os.WriteFile(relay, []byte("#!/bin/sh\ncat\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := relayCommand(relay)
	cmd.Stdin = strings.NewReader("{}\n11\n12\n")
	if out, err := cmd.Output(); err != nil || string(out) != "{}\n12\n" {
		t.Errorf("the relay got %q: %v", out, err)
	}
}
