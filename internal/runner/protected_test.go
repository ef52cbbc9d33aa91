package runner

import (
	"errors"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

func TestProtectedResourceHint(t *testing.T) {
	s := New(tofu.Tool{}, "")
	s.Console.Recorder = &diagnostic.Recorder{Report: diagnostic.Report{Diagnostics: []api.Diagnostic{{Severity: api.SeverityError, Summary: "Instance cannot be destroyed"}}}}
	for arg, want := range map[string]string{"-destroy": "state rm", "-replace=a.b": "do not request", "-refresh=false": "moved block"} {
		if hint := problem.Hint(s.explainProtected(errors.New("failed"), []string{arg})); !strings.Contains(hint, want) {
			t.Errorf("%s: got %q", arg, hint)
		}
	}
}
