package hosted

import (
	"slices"

	"github.com/assize-iac/assize/internal/support/problem"
)

// The codes of the notices that explain why an apply is refused or a run waits.
const (
	ApprovalsMissing     problem.NoticeCode = "approvals_missing"
	OwnerApprovalMissing problem.NoticeCode = "owner_approval_missing"
	ChangesRequested     problem.NoticeCode = "changes_requested"
	ObjectionInherited   problem.NoticeCode = "objection_inherited"
	DeletionUndecided    problem.NoticeCode = "deletion_undecided"
	StackAbandoned       problem.NoticeCode = "stack_abandoned"
	ProtectionUnmet      problem.NoticeCode = "protection_unmet"
	ChecksPending        problem.NoticeCode = "checks_pending"
	PlansPending         problem.NoticeCode = "plans_pending"
	StackLocked          problem.NoticeCode = "stack_locked"
	RunsPaused           problem.NoticeCode = "runs_paused"
	RunQueued            problem.NoticeCode = "run_queued"
	SandboxesBusy        problem.NoticeCode = "sandboxes_busy"
	RunStarting          problem.NoticeCode = "run_starting"
	RunFailed            problem.NoticeCode = "run_failed"
	BaseChanged          problem.NoticeCode = "base_changed"
	MergeUnchecked       problem.NoticeCode = "merge_unchecked"
	WrongBase            problem.NoticeCode = "wrong_base"
	Draft                problem.NoticeCode = "draft"
	Conflicts            problem.NoticeCode = "conflicts"
	ReleaseHeld          problem.NoticeCode = "release_held"
	ChecksFailed         problem.NoticeCode = "checks_failed"
)

// The subjects of the [ProtectionUnmet] notices whose rule Assize's own settings can have too.
const (
	ForgeApprovals  = "approvals"
	ForgeOwners     = "code_owners"
	ForgeObjections = "objections"
)

// Warn adds a warning, unless r has one with the same code and subject.
func (r *Rollout) Warn(n problem.Notice) {
	if n.Code == "" || !r.Warns(n.Code, n.Subject) {
		r.Warnings = append(r.Warnings, n.Message)
		r.Notices = append(r.Notices, n)
	}
}

// AddWarnings adds warnings that no code looks for, and that every reader of the rollout may see.
func (r *Rollout) AddWarnings(texts ...string) { r.Warnings = append(r.Warnings, texts...) }

// Warns reports whether r has a warning with the code and subject.
func (r *Rollout) Warns(code problem.NoticeCode, subject string) bool {
	return slices.ContainsFunc(r.Notices, func(n problem.Notice) bool { return n.Code == code && n.Subject == subject })
}

// Retract removes the warning with the code and subject.
func (r *Rollout) Retract(code problem.NoticeCode, subject string) {
	r.Warnings, r.Notices = problem.Retract(r.Warnings, r.Notices, func(n problem.Notice) bool { return n.Code == code && n.Subject == subject })
}

// OnlyUnchecked reports whether there are no refusals other than that the forge is still checking for conflicts.
func OnlyUnchecked(refusals []problem.Notice) bool {
	return !slices.ContainsFunc(refusals, func(n problem.Notice) bool { return n.Code != MergeUnchecked })
}
