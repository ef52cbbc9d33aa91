// Package flow decides what a server does for a subject: a pull request, a branch, a merge group or
// a drift check. A decision is a method of [State] or of one of its parts, such as [Gate]. It takes facts, changes
// the state and returns effects; it does no I/O and reads no clock.
// Package pullrequest is the driver (docs/architecture.md#decisions-about-pull-requests).
package flow

import (
	"cmp"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/rollout/require"
)

// A State is one subject during one pass.
type State struct {
	Record
	Rollout *remote.Rollout // nil before the subject's first rollout

	Facts
	Effects

	// What earlier decisions of the pass have derived.
	edits       unappliedEdits
	basePending map[string]*pendingStack // of a pull request's base branch
	baseSkips   map[string]int           // by key, the merged pull request that skipped a stack of basePending
	newPlans    []string                 // stacks whose plans this pass is the first to read
	overtaken   bool                     // a later merge may have applied one of the stacks
}

// Facts are those that many decisions need. The driver sets them as it reads them.
type Facts struct {
	Subject    string // the subject's name
	Kind       string // the kind of the subject's rollouts
	Repository forge.Repository
	Now        time.Time
	Poll       time.Duration // between searches for lost events

	Commands    []remote.Command // from the API and other subjects
	Hinted      bool             // an event has announced a change on the forge
	Failures    int              // the number of recent passes that failed
	SavedStatus string           // the rollout's status as last saved

	Stacks          map[string]remote.ServerStack // by key
	TakeoverAllowed bool                          // for a stack that the rollout waits for
	UnreadRename    int                           // a merged pull request whose new keys do not have their stacks yet
	Links           string                        // digest of the linked stacks
	FetchedTip      string                        // of the default branch
	EnvBranch       remote.EnvBranch              // the pull request's base, or a push's branch
}

// Effects are those that any decision can have. Replies are stored in the [Record] until they are sent.
type Effects struct {
	Consumed   int // the number of Facts.Commands that the pass has handled
	Audit      []remote.AuditedCommand
	Accepted   []int64       // comments to acknowledge
	Duplicates []int64       // sticky comments to overwrite with [DuplicateComment]
	Next       time.Duration // until the next pass; 0 waits for an event
}

// People looks up users. Once Err is set, decisions that have used it return that error.
type People interface {
	require.People
	Err() error
}

// attemptsMax ends the retries for something that the forge says does not exist.
const attemptsMax = 5

// MayRetry reports whether the subject should look again for something that the forge says does not exist.
func (st *State) MayRetry() bool { return st.Failures < attemptsMax }

// ScheduleAfter schedules another pass within d.
func (st *State) ScheduleAfter(d time.Duration) {
	st.Next = min(cmp.Or(st.Next, d), max(d, time.Millisecond))
}

// An outbox takes the replies and the schedule that follow from a part's decision. [State] implements it.
type outbox interface {
	queueReply(text string)
	ScheduleAfter(d time.Duration)
}

func (st *State) queueReply(text string) { st.Published.queueReply(text) }

// Settle derives the rollout's status and verdict before it is saved.
func (st *State) Settle() {
	if r := st.Rollout; r != nil {
		r.KeepOpen = r.Rules.AutoMerge != "" && st.Merge.Head != r.Head
		r.Settle()
	}
	if st.Rollout != nil && st.Ledger != nil {
		st.Reviews.writeOffsets(st.Rollout, st.PullRequest.Head, st.MergeSeen)
		st.noteIntent()
	}
}

// ListTouches lists the stacks and resources of a pull request that may still be applied.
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
	}
	return all
}
