package tofu

import (
	"context"

	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// ForceUnlock releases the backend's state lock that has the given ID. The tool's output is shown and recorded as for a plan.
func (s Session) ForceUnlock(ctx context.Context, id string) error {
	args, err := s.commandArguments(ctx, "force-unlock", "-force", "--", id)
	if err != nil {
		return err
	}
	out, errs, finish := s.redactedStreams()
	defer finish()
	c := call{args: args, out: out, err: errs}
	end := s.recordOutput(diagnostic.StepPlan, &c)
	_, err = s.run(ctx, c)
	end(err)
	return err
}
