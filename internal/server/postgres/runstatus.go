package postgres

import (
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
)

// StatusWord refines a run's stage into the word that pages, its rollout and its pull request
// comment use. The view run_statuses repeats this rule for filters.
func (r *Run) StatusWord() string {
	// A rollout's preview that only failed soft-mandatory policies counts as finished: it cannot be overridden, but the
	// plan that replaces it can.
	finished := r.Stage == run.StageFinished || r.OfRepositoryStack() && r.Stage == run.StageDenied && r.PolicyStatus() == api.StandsSoftFailed
	check := r.Request.Source == run.FromDrift
	now := r.Now
	now.Ban = nil // ignore a ban, because no approval would lift it
	switch {
	case r.Stage == run.StageNeedsApproval && r.Rollout != nil && len(r.ReleaseBlockers(now, time.Now())) == 0:
		return "planned"
	case r.Stage == run.StageFailed && r.Rollout != nil && r.Rollout.Deferred:
		return "deferred"
	case !finished:
		return string(r.Stage)
	case (r.Request.RefreshOnly || check) && r.FoundDrift():
		return "drifted"
	case check || !r.HasChanges:
		return "unchanged"
	case r.Rollout != nil && r.Rollout.PullRequest != 0 && !r.Rollout.Linked && !r.Rollout.OfBase:
		return "previewed"
	}
	return "planned"
}

// StatusWords lists the results of [Run.StatusWord], the most urgent first.
func StatusWords() []string {
	return []string{"uncertain", "failed", "denied", "needs_override", "needs_approval", "drifted", "applying", "apply_queued", "checking",
		"planning", "plan_queued", "queued", "planned", "previewed", "deferred", "canceled", "discarded", "applied", "unchanged"}
}
