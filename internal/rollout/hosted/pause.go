package hosted

import (
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run/wait"
)

// ListAwaitingRequest returns the IDs of the stacks that have plans which nobody has asked to apply yet.
func (r *Rollout) ListAwaitingRequest() (stacks []string) {
	if !r.Appliable() || r.Selected != nil || r.Stale {
		return nil
	}
	unapplied := r.Unapplied()
	for _, m := range r.Members {
		if m.HasPlan() && slices.Contains(unapplied, m.Key) {
			stacks = append(stacks, m.Stack)
		}
	}
	return stacks
}

// ObservePauses records the pauses that cover the stacks of [Rollout.ListAwaitingRequest].
func (r *Rollout) ObservePauses(pauses []v1.Pause) {
	var causes []string
	for _, p := range pauses {
		causes = append(causes, wait.DescribePause(p))
	}
	r.Paused = strings.Join(causes, "; ")
}

// IsPaused reports whether finished plans would have to wait for the end of a pause.
func (r *Rollout) IsPaused() bool { return r.Paused != "" && r.Status == v1.RolloutPlanned }
