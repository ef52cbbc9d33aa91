package job

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestErrorReachesServerInParts(t *testing.T) {
	hinted := problem.New(api.Invalid, "init\nfailed").WithHint("retry")
	long := strings.Repeat("x", 1000)
	secrets := redact.New([]string{"first-half; second-half"})
	for _, c := range []struct {
		name          string
		err           error
		message, hint string
	}{
		{"no error", nil, "", ""},
		{"no hint", errors.New("failed"), "failed", ""},
		{"a hint", hinted, "init failed", "retry"},
		{"advice before the hint", withAdvice(withAdvice(hinted, "log in"), "allow the host"), "init failed", "log in; allow the host; retry"},
		{"wrapped advice", fmt.Errorf("stopped, and then %w", withAdvice(hinted, "log in")), "stopped, and then init failed", "log in; retry"},
		{"an interruption", errTimeout, "the phase exceeded its time limit", "split the stack or ask the operator to raise the limit"},
		{"a long message", withAdvice(errors.New(long+"x"), "log in"), long, ""},
		{"a secret across the parts", withAdvice(errors.New("bad first-half"), "second-half"), "bad (sensitive)", ""},
	} {
		var result attempt.Result
		result.Error, result.MessageLength = describeError(c.err, secrets)
		if got := result.Failure(); got.Message != c.message || got.Hint != c.hint {
			t.Errorf("%s: got %+v", c.name, got)
		}
	}
}

// This refusal replaces a failure of Terragrunt, whose error the server quotes before the advice.
func TestRefusedGitUseEndsWithAdvice(t *testing.T) {
	ph := &planPhase{stackWorkspace: &stackWorkspace{workspace: &workspace{job: &job{work: t.TempDir()}}}}
	file := ph.privatePath("git-bin", "git.unanswered")
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte("describe"), 0o600)); err != nil {
		t.Fatal(err)
	}

	var result attempt.Result
	result.Error, result.MessageLength = describeError(ph.checkGitUse(), redact.New(nil))
	if got := result.Failure(); !strings.HasPrefix(got.Message, "a run_cmd calls git describe") || !strings.HasPrefix(got.Hint, "use git rev-parse HEAD") {
		t.Errorf("got %+v", got)
	}
}
