package rollout

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestNoPlanRepeatsTheFirstError(t *testing.T) {
	const message, hint = "it has no plan: quota exceeded", "assize plan; repeat its --var a, --var b"
	failure := run.WithRepeatOptions(problem.New(api.Unavailable, "quota exceeded"), []string{"--var a", "--var b"})
	last := Conclude(api.StackResult{}, failure, 1)
	for range 2 {
		if last = Conclude(last, NoPlan(last), 1); last.Error != message || last.Hint != hint {
			t.Errorf("got %q with the hint %q", last.Error, last.Hint)
		}
	}
}
