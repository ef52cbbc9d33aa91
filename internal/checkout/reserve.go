package checkout

import (
	"context"
	"fmt"
	"time"

	"github.com/assize-iac/assize/internal/runner/workdir"
)

// A Reserver reserves a stack on its server and returns the expiry (docs/reference/state.md#reservations).
type Reserver func(context.Context, workdir.ServerStack) (time.Time, error)

func (j *Job) reserveStack(ctx context.Context, reserve Reserver, workspace string) error {
	if reserve == nil {
		return nil
	}
	target, err := j.Stack.Work.ServerStack(workspace)
	if err != nil {
		return err
	}
	until, err := reserve(ctx, target)
	if err == nil {
		j.warn(fmt.Sprintf("reserved until %s; to release it earlier: assize stack unlock %s/%s",
			until.UTC().Format(time.RFC3339), target.Organisation, target.Name))
	}
	return err
}
