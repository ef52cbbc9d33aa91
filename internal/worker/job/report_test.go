package job

import (
	"errors"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestOnlyARestrictedSandboxIsBlamedForAConnection(t *testing.T) {
	for _, restricted := range []bool{false, true} {
		j := &job{boot: attempt.Bootstrap{RestrictedNetwork: restricted}}
		j.stack = runner.New(tofu.Tool{}, "")
		j.stack.Record()
		j.stack.Console.Recorder.Report.Diagnostics = []api.Diagnostic{
			{Severity: api.SeverityError, Summary: "dial tcp 127.0.0.1:5432: connect: connection refused"},
		}
		err := j.addAdvice(errors.New("the plan failed"))
		if strings.Contains(err.Error(), "--allow-network") != restricted {
			t.Errorf("restricted %t: got %q", restricted, err)
		}
	}
}
