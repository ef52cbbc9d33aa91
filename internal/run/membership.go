package run

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Membership ties a run to the rollout that it belongs to. Only that rollout can let the run's apply start.
type Membership struct {
	ID          string `json:"id"`
	Key         string `json:"key"`  // the stack's key in its repository
	Mode        string `json:"mode"` // selects the plan's env values: plan, apply or drift
	Executor    string `json:"executor"`
	Environment string `json:"environment"`
	Wave        int    `json:"wave"`
	PullRequest int    `json:"pull_request,omitempty"`
	Branch      string `json:"branch,omitempty"`
	MergedWith  string `json:"merged_with,omitempty"` // the base branch's commit, if the run plans its own commit merged with that commit
	StateFile   string `json:"state_file,omitempty"`  // the path of the state file, if the stack uses the local backend

	// Linked means that the stack is defined on the server and only takes its files from the repository. It runs with
	// its settings on the server, as if the commit had been uploaded.
	Linked bool `json:"linked,omitempty"`

	// Starters are the users who asked for the plan on the server. [Create] makes them the run's authors, and makes the
	// last of them the run's creator.
	Starters []Actor `json:"-"`

	Upstream []Upstream `json:"upstream,omitempty"` // stacks whose state the run may read

	StackInputs

	// History helps to name the sources of inherited changes.
	History cause.History `json:"history,omitzero"`
	// OfBase means that the run plans the pull request's base branch, only for an approval rule to compare with.
	OfBase bool `json:"of_base,omitempty"`

	// PastMoves are the moved entries that unmerged pull requests have applied.
	PastMoves []statemove.Entry `json:"past_moves,omitempty"`
	// The run's plan found no objects in the state that the change leaves behind (Locations.Left).
	LeavesNothing bool `json:"leaves_nothing,omitempty"`
	// CheckSecrets names the secrets of all the repository's checks, including the checks that this run does not have.
	CheckSecrets []string `json:"check_secrets,omitempty"`

	// The following two fields record the stack's applied and drifted flags from before the apply was granted. The
	// flags are restored if the apply changes nothing.
	FirstApply bool `json:"first_apply,omitempty"` // the holder of the stack's lock had not applied the stack before
	WasDrifted bool `json:"was_drifted,omitempty"`

	// Changes made outside the configuration are reason enough to apply a plan without changes.
	RecordsDrift bool `json:"records_drift,omitempty"`
	ShowValues   bool `json:"show_values,omitempty"` // reports may show the plan's values; false with the setting plan_output: summary
	Released     bool `json:"released,omitempty"`
	Deferred     bool `json:"deferred,omitempty"`    // the preview needs values that are still unknown
	OwnBackend   bool `json:"own_backend,omitempty"` // the server does not hold the state

	// The following fields are set when the rollout lets the run's apply start.
	Reviewers []string `json:"reviewers,omitempty"` // who had approved the pull request or the rollout
	Merged    int      `json:"merged,omitempty"`    // the pull request whose merge the default branch applies

	// The approval rule that approved the apply, if any; set when the rollout lets the apply start.
	ApprovalRule *RuleApproval `json:"approval_rule,omitempty"`

	// These fields are set only for an open pull request. They record what the pull request has applied to the stack
	// without being merged: UnmergedBefore until this run's apply is allowed to start, and Unmerged from then on.
	Unmerged       *UnmergedApply `json:"unmerged,omitempty"`
	UnmergedBefore *UnmergedApply `json:"unmerged_before,omitempty"`

	UnusedOutputs []string `json:"unused_outputs,omitempty"` // the upstream outputs that the plan read but does not refer to; see [CompareStateReads]
}

// A RuleApproval names the approval rule that has approved a run.
type RuleApproval struct {
	ID     string `json:"id"`
	Commit string `json:"commit"` // the commit of the default branch whose assize.yaml has the rule
}

// An UnmergedApply is what a pull request has applied to a stack before its merge.
type UnmergedApply struct {
	Commit    string   `json:"commit"`             // the last commit that was applied
	Addresses []string `json:"addresses,omitzero"` // nil if they are unknown or too many
	Added     bool     `json:"added,omitempty"`    // at each of the applies, the base branch did not have the stack

	Moves []api.StateMove `json:"moves,omitempty"`
}

// An Upstream is a dependency of a repository's stack.
type Upstream struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Key  string `json:"key,omitempty"`
	Path string `json:"path,omitempty"` // the path of its state file, if it uses the local backend

	State stack.State `json:"state,omitzero"` // the address by which other stacks read its state, if that is known
}

// OfRepositoryStack reports whether the run takes its settings from its repository.
func (r *Remote) OfRepositoryStack() bool { return r.Rollout != nil && !r.Rollout.Linked }

// OwnBackend reports whether the run's state is stored outside the server.
func (r *Remote) OwnBackend() bool { return r.Rollout != nil && r.Rollout.OwnBackend }

// MovesObjects reports whether the plan has a state to write for a move between stacks.
func (r *Remote) MovesObjects() bool {
	return r.Rollout != nil && statemove.NeedsApply(r.Request.Moves, r.Rollout.Key)
}

// Release lets the run apply, on behalf of its rollout. The run's own checks, such as policies and required approvals,
// must still pass.
func (r *Remote) Release(by Actor, now Conditions) {
	if r.Stage.Reviewable() {
		r.Rollout.Released, r.Approvals = true, append(r.Approvals, r.newApproval(by))
		r.recordEvent("apply_requested", by, "") // record a request and not an approval, because the reviews are on the pull request
		r.decideStage(by, now)
	}
}

// Hold withdraws the rollout's permission to apply the run, which [Remote.Release] gave. It does nothing once the apply
// has started.
func (r *Remote) Hold(by Actor, now Conditions) {
	if r.Stage.Reviewable() || r.Stage == StageApplyQueued {
		r.Rollout.Released = false
		r.decideStage(by, now)
	}
}

// Abandon ends a run that its rollout no longer needs, unless the apply has been granted.
// A running plan is interrupted first, as by [Remote.Cancel].
func (r *Remote) Abandon(by Actor, reason string) {
	if r.Stage.Final() || r.Granted != nil || r.Stopping() {
		return
	}
	r.Abandoned = reason
	if r.PlanRunning {
		r.recordEvent("cancel_requested", by, reason)
	} else {
		r.endStopped(by, problem.Notice{})
	}
}

// ReleaseBlockers returns the reasons that would still block the run's apply after its rollout has confirmed the run
// with [Remote.Release].
func (r *Remote) ReleaseBlockers(now Conditions, at time.Time) []problem.Notice {
	return slices.DeleteFunc(r.Blockers(now, at), func(b problem.Notice) bool { return b.Code == gate.HeldByRollout })
}

// DescribeEvidence returns what the run knows about the causes of its plan's changes.
func (r *Remote) DescribeEvidence() cause.Evidence {
	if r.Rollout == nil {
		return cause.Evidence{}
	}
	return cause.Evidence{Reach: r.Reach, History: r.Rollout.History}
}
