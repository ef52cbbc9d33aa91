package web

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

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
	return statusTone(strings.ToLower(word))
}

// statusTone returns the CSS class that colours a status or action.
func statusTone(status any) string {
	switch fmt.Sprint(status) {
	case "applied", "destroyed", "finished", "pass", "passed", "ready", "active", "idle", "done", "succeeded", "published", "create", "added":
		return "good"
	case "failed", "fail", "denied", "deny", "error", "errored", "uncertain", "forbidden", "refused", "newly_refused", "newly_errored", "drift_check_failed",
		"applied, hook failed", "applied, then failed", "delete", "destroy", "replace", "check":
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
