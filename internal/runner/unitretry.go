package runner

import (
	"context"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tofu"
)

// retryUnit runs the init or plan at which Terragrunt has paused, and repeats it for as long as
// Terragrunt's errors block asks for that. session is the one that attempt uses.
func (s *Stack) retryUnit(ctx context.Context, session *tofu.Session, attempt func() error) error {
	u := s.unit
	capture := func() error {
		defer s.captureOutput(session)()
		return attempt()
	}
	if u.run == nil || !u.scanned.HandlesErrors() {
		return capture()
	}
	var recorded []api.Diagnostic
	if r := session.Recorder; r != nil {
		recorded = slices.Clone(r.Report.Diagnostics)
	}
	for {
		err := capture()
		if err == nil || ctx.Err() != nil {
			return err
		}
		call := u.run.Fail(u.printed.take(err))
		if call == nil {
			s.StopUnit()
			return err
		}
		if !u.atCommand && call.Args[0] != "init" { // Terragrunt considers the directory initialised
			if err := s.enterCall(call); err != nil {
				return err
			}
		}
		if r := session.Recorder; r != nil {
			r.Report.Diagnostics = slices.Clone(recorded)
		}
		fmt.Fprintln(s.Session.Err, "Retrying, because the error matches a retry block of the unit.")
	}
}
