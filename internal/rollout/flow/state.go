// Package flow decides what a server does for a subject: a pull request, a branch, a merge group or a drift check. A pass is one
// round of reading facts, deciding and acting for one subject. A decision is a method of [State], or of one of the parts of its
// [Record]. It takes facts, changes the state and returns effects; it does no I/O and reads no clock. Package pullrequest is the
// driver, which reads the facts and executes the effects (docs/architecture.md#decisions-about-pull-requests).
package flow

import (
	"cmp"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
)

// A State holds everything that is known during one processing pass for a pull request, branch, merge group or drift
// check: the stored record, the current rollout, the facts read so far and the effects decided so far.
type State struct {
	Record
	Rollout *hosted.Rollout // the current rollout; nil before the first rollout of this pull request or branch

	Facts
	Effects

	// The following fields hold results that one step of a processing pass derives for its later steps. They are not
	// stored.
	edits     unappliedEdits
	base      Branch            // a pull request's base branch, as read in this pass
	holds     map[string][]hold // of the base branch, by stack key
	newPlans  []string          // the keys of the stacks whose new plans were first read in this pass
	ruleWaits bool              // an approval rule is waiting for a fact that no webhook announces, so the server must poll
	overtaken bool              // a pull request that was merged later may already have applied one of this merged pull request's stacks
}

// Facts are the inputs that many of the methods of [State] need. The caller sets each field when it has read the value.
type Facts struct {
	Subject    string // the name of the pull request, branch, merge group or drift check that is being processed
	Kind       string // the kind of rollout that is being processed, such as that of a pull request or of a push
	Repository forge.Repository
	Now        time.Time
	Poll       time.Duration // the interval at which the server polls the forge to make up for lost webhooks

	HidesProgress bool // the forge shows no text of a pending check; see [forge.FixedChecks]

	Commands    []hosted.Command // the commands queued for this pull request or branch by the API, or by another pull request or branch
	Hinted      bool             // an event has announced a change on the forge
	Failures    int              // the number of recent passes that failed
	SavedStatus string           // the rollout's status as last saved

	Stacks          map[string]hosted.ServerStack // the repository's stacks on the server, by key
	TakeoverAllowed bool                          // a maintainer has now allowed the repository to take over an existing stack that the rollout needs
	UnreadRename    int                           // the number of a merged pull request whose renames the server has not completed yet, or 0
	Links           string                        // a digest of the repository's linked stacks and their settings
	FetchedTip      string                        // the newest fetched commit of the default branch
	ReadsForRule    bool                          // the base branch is read as it would be for an apply, because an approval rule may apply to the pull request
	// The environment branch that is being processed, or that the pull request targets; zero for any other branch.
	EnvBranch hosted.EnvBranch
}

// Effects are the actions that the methods of [State] leave for the caller to carry out. Replies are not among them,
// because they are stored in the [Record] until they are sent.
type Effects struct {
	Consumed   int // the number of Facts.Commands that the pass has handled
	Audit      []hosted.AuditedCommand
	Accepted   []int64       // the IDs of the command comments to acknowledge with a reaction
	Duplicates []int64       // the IDs of surplus comments, to be overwritten with [DuplicateComment]
	Next       time.Duration // the time until the next processing pass; 0 means that there is none until an event arrives
}

// People looks up users' permissions and teams on the forge. Once a lookup has failed, Err
// returns its error, and so does any decision that relied on the lookups.
type People interface {
	require.People
	Err() error
}

// attemptsMax is the number of failed passes after which the server stops retrying a pull request or branch, for
// example when the forge says that a pull request or commit does not exist.
const attemptsMax = 5

// MayRetry reports whether few enough processing passes have failed to try again, for example to find a commit that the
// forge says does not exist.
func (st *State) MayRetry() bool { return st.Failures < attemptsMax }

// ScheduleAfter schedules another pass within the duration d, unless an earlier pass is already scheduled.
func (st *State) ScheduleAfter(d time.Duration) {
	st.Next = min(cmp.Or(st.Next, d), max(d, time.Millisecond))
}

// An outbox lets a part of a [Record] queue replies and schedule the next pass, without access to the whole [State].
// [State] implements it.
type outbox interface {
	queueReply(text string)
	ScheduleAfter(d time.Duration)
}

func (st *State) queueReply(text string) { st.Published.queueReply(text) }

// Settle derives the rollout's status and verdict, and the record's fields that depend on them. Call it before each
// save.
func (st *State) Settle() {
	if r := st.Rollout; r != nil {
		if st.Kind == v1.RolloutPush && !r.Retired() {
			st.Push.markHeld(r, r.Selected)
		}
		r.ObserveMergeRequest(hosted.MergeRequest{Head: st.Merge.Head, OnApproval: st.mayMergeWithoutApply()})
		r.Settle()
	}
	if st.Rollout != nil && st.Ledger != nil {
		st.noteIntent()
	}
}

// ListTouches returns the stack keys and resources that this pull request or branch may still change by an apply, so
// that the server can find overlapping pull requests. A resource is listed as its stack's key, a newline and its
// address.
func (st *State) ListTouches() (all []string) {
	if r := st.Rollout; r.IsLive() && st.mayApply() {
		for _, m := range r.Members {
			all = append(all, m.Key)
			if former := cmp.Or(m.MovedFrom, m.RenamedFrom); former != "" {
				all = append(all, former)
			}
			for _, c := range m.Changes {
				all = append(all, m.Key+"\n"+c.Address)
			}
		}
		all = append(all, r.DestroyPreview.Members.Keys(api.StackUnchanged)...) // see checkEmptyPreviews
	}
	return all
}
