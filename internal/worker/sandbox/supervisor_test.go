//go:build unix

package sandbox

import (
	"strings"
	"testing"
)

func TestOnlyHostErrorsGetTheSetupHint(t *testing.T) {
	const failure = "cannot set up the sandbox: make mounts private: operation not permitted"
	const link = "See docs/operations/sandbox.md#requirements."

	got := explainExit(config{}, result{ExitCode: exitSetup, HostError: true}, failure+"\n")
	if !strings.HasPrefix(got, failure+". ") || !strings.Contains(got, link) {
		t.Errorf("a host error is explained as %q, want its text and then the hint", got)
	}
	if got := explainExit(config{}, result{ExitCode: exitSetup}, failure+"\n"); got != failure {
		t.Errorf("another error is explained as %q, want only its text", got)
	}
}
