package rollout

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
)

// An Action tells the caller to run a stack, or to record it as blocked or skipped.
type Action struct {
	Stack     stack.Key
	BlockedBy string // the key of the first unsuccessful stack that Stack waits for, or ""
	Skip      bool   // Stack must be skipped, because a stack that it waits for was skipped or the queue has stopped
}

// A Queue releases each stack of a schedule once all the stacks that it waits for have
// finished (docs/reference/rollouts.md#order-and-status). Its actions do not depend on the order
// in which those finish.
type Queue struct {
	blocks  func(stack.Key) []stack.Key
	entries []queueEntry // one entry for each stack, sorted by wave and key
	index   map[stack.Key]int
	ready   []int // the sorted indices of the entries that no longer wait for any stack

	onFailure FailureMode
	stopped   bool
}

type queueEntry struct {
	key       stack.Key
	wave      int
	waiting   int // unfinished stacks that must go first
	blockedBy int // the index of the first predecessor that did not succeed, or -1
	skip      bool
}

// NewQueue returns a queue in which no stack has started.
func NewQueue(s Schedule) *Queue {
	q := &Queue{blocks: s.Blocks, index: map[stack.Key]int{}, onFailure: s.OnFailure}
	for wave, keys := range s.Waves {
		for _, k := range sortedKeys(keys) {
			q.index[k] = len(q.entries)
			q.entries = append(q.entries, queueEntry{key: k, wave: wave, blockedBy: -1})
		}
	}
	for i := range q.entries {
		if q.entries[i].waiting == 0 {
			q.ready = append(q.ready, i)
		}
		for _, j := range q.successorsOf(i) {
			q.entries[j].waiting++
		}
	}
	return q
}

// successorsOf returns the entries that wait for entry i. The stacks of a cycle share a
// wave, and must not wait for each other.
func (q *Queue) successorsOf(i int) (after []int) {
	for _, k := range q.blocks(q.entries[i].key) {
		if j, ok := q.index[k]; ok && q.entries[j].wave > q.entries[i].wave {
			after = append(after, j)
		}
	}
	return after
}

// Next returns the action for the first stack, by wave and key, that waits for no other.
// The caller must report its status to [Queue.Finish].
func (q *Queue) Next() (_ Action, ok bool) {
	if len(q.ready) == 0 {
		return Action{}, false
	}
	e := q.entries[q.ready[0]]
	q.ready = q.ready[1:]
	action := Action{Stack: e.key, Skip: e.skip || q.stopped}
	if e.blockedBy >= 0 {
		action.BlockedBy = q.entries[e.blockedBy].key.String()
	}
	return action, true
}

// Finish records the status of a stack that [Queue.Next] returned, or that failed earlier.
func (q *Queue) Finish(k stack.Key, status api.StackStatus) {
	i := q.index[k]
	failed := !status.Good() && !isUnstarted(status)
	q.stopped = q.stopped || (failed && q.onFailure == StopAll)
	for _, j := range q.successorsOf(i) {
		e := &q.entries[j]
		e.skip = e.skip || status == api.StackSkipped
		if failed && (e.blockedBy < 0 || i < e.blockedBy) {
			e.blockedBy = i
		}
		e.waiting--
		if e.waiting == 0 {
			at, _ := slices.BinarySearch(q.ready, j)
			q.ready = slices.Insert(q.ready, at, j)
		}
	}
}
