package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/run"
)

// This file follows the plans of the base branch, which tell an approval rule what a pull request causes
// (docs/concepts/causes.md#approval-rules). They are never shown or applied.

// A BasePlan is the base branch's plan for one stack. It also serves for the replans that stay within the stack's plan.
type BasePlan struct {
	Run      string `json:"run,omitempty"`
	Running  bool   `json:"running,omitempty"`
	Failed   bool   `json:"failed,omitempty"`
	Attempts int    `json:"attempts,omitempty"` // the number of runs that were started
}

// IsReady reports whether the plan can be read.
func (b BasePlan) IsReady() bool { return b.Run != "" && !b.Running && !b.Failed }

// IsDue reports whether the plan has yet to be started.
func (b BasePlan) IsDue() bool { return b.Run == "" && !b.Failed }

// StartBasePlan assigns a run to the base's plan of a stack.
func (r *Rollout) StartBasePlan(m *Member, id string) {
	m.BasePlan = BasePlan{Run: id, Running: true, Attempts: m.BasePlan.Attempts + 1}
	r.Settle()
}

// FailBasePlan notes that the base's plan of a stack could not be started, or can no longer be read.
func (m *Member) FailBasePlan() {
	m.BasePlan.Running = false
	m.BasePlan.Failed = true
}

// ObserveBasePlan updates the base's plan of a stack from its run, which has ended. A plan that a policy denies still
// tells what the base would change.
func (m *Member) ObserveBasePlan(x *run.Remote) {
	switch {
	case x.Files[run.FilePlanJSON] != "":
		m.BasePlan.Running = false
		m.Outlined = "" // the outline must be made again, with the causes that this plan shows
	case x.Abandoned != "": // the server itself has ended the run, as after a crash that lost its record
		m.dropBasePlan()
	default:
		m.FailBasePlan()
	}
}

func (m *Member) dropBasePlan() { m.BasePlan = BasePlan{Attempts: m.BasePlan.Attempts} }

// AwaitsBasePlans reports whether a plan of the base branch is running for an approval rule.
func (r *Rollout) AwaitsBasePlans() bool {
	return !r.Stale && slices.ContainsFunc(r.Members, func(m *Member) bool { return m.BasePlan.Running })
}

func (m *Member) describeBasePlan() approvalrule.BasePlan {
	switch {
	case m.Is(api.StackApplying, api.StackApplied):
		return approvalrule.BaseNeedless
	case m.BasePlan.Failed:
		return approvalrule.BaseFailed
	}
	return approvalrule.BaseAwaited
}
