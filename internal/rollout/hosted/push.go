package hosted

import (
	"slices"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

// A PushRequest holds the further details of a [Command] for the rollout of the default branch.
type PushRequest struct {
	Since string `json:"since,omitempty"` // the previous tip, if the branch has changed

	// Rollout and User are set for a request from the API.
	Rollout string      `json:"rollout,omitempty"` // the ID of the rollout that the user has read
	User    v1.Approver `json:"user,omitzero"`     // the requester; a team or organisation token has no ID

	// Operation is set for a request from a stack's web page. The command's only stack is planned with this
	// operation, which may be empty.
	Operation *api.Operation `json:"operation,omitempty"`

	// Releases are the pull requests that an apply promotes, besides PullRequest. Environments limit the apply.
	Releases     []int    `json:"releases,omitempty"`
	Environments []string `json:"environments,omitempty"`

	// The following fields are set for a comment on a merged pull request or on an issue.
	PullRequest int         `json:"pull_request,omitempty"`
	Issue       int         `json:"issue,omitempty"`
	Login       string      `json:"login,omitempty"`
	Written     CommentTime `json:"written,omitzero"`
}

// A CommentTime says when a comment was written.
type CommentTime struct {
	Created time.Time `json:"created"` // the comment's time by the forge's clock
	After   time.Time `json:"after"`   // the last time, by the server's clock, that a read of the comments lacked this comment
}

// Predates reports whether the comment was written before an event on the server, so that its author cannot have seen the
// event. The forge's clock may be off and has only whole seconds, so it decides only if the server's clock cannot.
func (t CommentTime) Predates(event time.Time) bool {
	return event.After(t.After) && event.Truncate(time.Second).After(t.Created)
}

// Appliable reports whether r can ever be applied.
func (r *Rollout) Appliable() bool {
	return !r.PlanOnly && (r.Kind == v1.RolloutPullRequest || r.Kind == v1.RolloutPush)
}

// LockHolder returns the holder that the rollout's stack locks name: the pull request's number, or [v1.HeldByDefaultBranch].
func (r *Rollout) LockHolder() int {
	if r.Kind == v1.RolloutPush {
		return v1.HeldByDefaultBranch
	}
	return r.PullRequest.Number
}

// HolderName names the holder of a lock.
func HolderName(holder int) string {
	if holder == v1.HeldByDefaultBranch {
		return "the default branch"
	}
	return "#" + strconv.Itoa(holder)
}

func (r *Rollout) subjectName() string {
	if r.Kind == v1.RolloutPush {
		return "this rollout"
	}
	return "this pull request"
}

// Finished returns the keys of the stacks that have nothing left to apply for the commit, and whose
// dependencies are finished too.
func (r *Rollout) Finished() []string {
	unapplied := r.Unapplied()
	finished := map[string]bool{}
	return r.Members.matchingKeys(func(m *Member) bool {
		waits := slices.ContainsFunc(m.After, func(key string) bool { return !finished[key] })
		hasWork := waits || slices.Contains(unapplied, m.Key)
		finished[m.Key] = m.Is(api.StackApplied, api.StackUnchanged) && !m.IsSkipped() && !hasWork
		return finished[m.Key]
	})
}

// Unfinished returns the keys of the rollout's stacks that are not finished, as [Rollout.Finished] defines it.
func (r *Rollout) Unfinished() []string {
	finished := r.Finished()
	return r.Members.matchingKeys(func(m *Member) bool { return !slices.Contains(finished, m.Key) })
}

// PushState returns the state of the default branch's commit status.
func (r *Rollout) PushState() forge.CheckState {
	switch {
	case r.Status == v1.RolloutFailed:
		return forge.Failure
	case r.Busy() || r.Stale:
		return forge.Pending
	case r.HasFailure():
		return forge.Failure
	case len(r.Unfinished()) > 0:
		return forge.Pending
	}
	return forge.Success
}
