package web

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// runStatus refines a run's stage into the word that its rollout and pull request comment use.
func runStatus(x *postgres.Run) string {
	// A rollout's preview cannot be overridden; the plan that replaces it can.
	finished := x.Stage == run.StageFinished || x.Rollout != nil && x.Stage == run.StageDenied && x.PolicyStatus() == api.StandsSoftFailed
	switch {
	case x.Stage == run.StageNeedsApproval && x.Rollout != nil && len(x.ReleaseBlockers(x.Now, time.Now())) == 0:
		return "planned"
	case x.Stage == run.StageFailed && x.Rollout != nil && x.Rollout.Deferred:
		return "deferred"
	case !finished:
		return string(x.Stage)
	case (x.Request.RefreshOnly || x.Request.Source == run.FromDrift) && x.FoundDrift():
		return "drifted"
	case !x.HasChanges:
		return "unchanged"
	case inPullRequest(x) && !x.Rollout.Linked:
		return report.StatusName(api.StackConditional)
	}
	return "planned"
}

func inPullRequest(x *postgres.Run) bool { return x.Rollout != nil && x.Rollout.PullRequest != 0 }

// stackLabel prefers a stack's key in its repository to its generated name.
func stackLabel(x *postgres.Run) string {
	if x.Rollout != nil {
		return x.Rollout.Key
	}
	return x.Stack.Name
}

// inProgress reports whether any of the runs can change without a decision.
func inProgress(runs []*postgres.Run) bool {
	return slices.ContainsFunc(runs, func(x *postgres.Run) bool {
		return !x.Stage.Final() && !x.Stage.Reviewable() && x.Stage != run.StageUncertain
	})
}

// leadingTone returns the tone of a text that starts with a level or an action.
func leadingTone(text string) string {
	word, _, _ := strings.Cut(text, " ")
	return tone(strings.ToLower(word))
}

// tone returns the CSS class that colours a status or action.
func tone(status any) string {
	switch fmt.Sprint(status) {
	case "applied", "finished", "pass", "passed", "ready", "active", "idle", "done", "succeeded", "published", "create", "added":
		return "good"
	case "failed", "fail", "denied", "deny", "error", "errored", "uncertain", "forbidden", "refused", "newly_refused", "newly_errored",
		"delete", "destroy", "replace", "check":
		return "bad"
	case "needs_approval", "needs_override", "warn", "drifted", "locked", "blocked", "draining", "unknown", "overridden", "newly_passed", "update", "forget", "drift", "changed":
		return "warn"
	case "planning", "checking", "applying", "running", "building", "busy", "pending":
		return "busy"
	case "planned", "previewed", "import", "move", "action":
		return "info"
	}
	return "neutral"
}
