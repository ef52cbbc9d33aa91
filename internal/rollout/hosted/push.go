package hosted

import (
	"slices"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

// A PushRequest completes a [Command] for the rollout of the default branch.
type PushRequest struct {
	Since string `json:"since,omitempty"` // the previous tip, if the branch has changed

	// From the API.
	Rollout string      `json:"rollout,omitempty"` // the ID of the rollout that the user has read
	User    v1.Approver `json:"user,omitzero"`     // without an ID for a team or organisation token

	// From a stack's page: plan the command's one stack with this, which may be empty.
	Operation *api.Operation `json:"operation,omitempty"`

	// From a comment on a merged pull request.
	PullRequest int         `json:"pull_request,omitempty"`
	Login       string      `json:"login,omitempty"`
	Written     CommentTime `json:"written,omitzero"`
}

// A CommentTime says when a comment was written.
type CommentTime struct {
	Created time.Time `json:"created"` // by the forge's clock
	After   time.Time `json:"after"`   // by the server's clock: the last read of the comments that lacked this one
}

// Predates reports whether the comment's author cannot have seen something that the server had at a time. The forge's clock
// may differ and has whole seconds, so it decides only if the server's cannot.
func (t CommentTime) Predates(event time.Time) bool {
	return event.After(t.After) && event.Truncate(time.Second).After(t.Created)
}

// Appliable reports whether r can ever be applied.
func (r *Rollout) Appliable() bool {
	return !r.PlanOnly && (r.Kind == v1.RolloutPullRequest || r.Kind == v1.RolloutPush)
}

// LockHolder returns the number under which the rollout locks its stacks.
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

// Finished returns the keys of the stacks that match the commit, as do their dependencies.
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

// Unfinished returns the keys that [Rollout.Finished] omits.
func (r *Rollout) Unfinished() []string {
	finished := r.Finished()
	return r.Members.matchingKeys(func(m *Member) bool { return !slices.Contains(finished, m.Key) })
}

// PushState returns the state of the default branch's commit status.
func (r *Rollout) PushState() forge.CheckState {
	switch {
	case r.Status == v1.RolloutFailed:
		return forge.Failure
	case r.Busy() || r.Stale || len(r.Unfinished()) > 0:
		return forge.Pending
	}
	return forge.Success
}
