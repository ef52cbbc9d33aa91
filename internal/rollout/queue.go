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
	Skip      bool   // Stack must be skipped, because a stack that it waits for was skipped
}

// A Queue releases each stack of a schedule once all the stacks that it waits for have
// finished (docs/reference/rollouts.md#order-and-status). Its actions do not depend on the order
// in which those finish.
type Queue struct {
	entries []queueEntry // one entry for each stack, sorted by wave and key
	index   map[stack.Key]int
	ready   []int // the sorted indices of the entries that no longer wait for any stack
}

type queueEntry struct {
	key        stack.Key
	wave       int
	successors []int // the indices of the entries that wait for this one
	waiting    int   // unfinished stacks that must go first
	blockedBy  int   // the index of the first predecessor that did not succeed, or -1
	skip       bool
}

// NewQueue returns a queue in which no stack has started.
func NewQueue(s Schedule) *Queue {
	q := &Queue{index: map[stack.Key]int{}}
	for wave, keys := range s.Waves {
		for _, k := range sortedKeys(keys) {
			q.index[k] = len(q.entries)
			q.entries = append(q.entries, queueEntry{key: k, wave: wave, blockedBy: -1})
		}
	}
	for i, e := range q.entries {
		for _, k := range s.Awaited(e.key) {
			// The stacks of a cycle share a wave, and must not wait for each other.
			if j, ok := q.index[k]; ok && q.entries[j].wave < e.wave {
				q.entries[j].successors = append(q.entries[j].successors, i)
				q.entries[i].waiting++
			}
		}
		if q.entries[i].waiting == 0 {
			q.ready = append(q.ready, i)
		}
	}
	return q
}

// Next returns the action for the first stack, by wave and key, that waits for no other.
// The caller must report its status to [Queue.Finish].
func (q *Queue) Next() (_ Action, ok bool) {
	if len(q.ready) == 0 {
		return Action{}, false
	}
	e := q.entries[q.ready[0]]
	q.ready = q.ready[1:]
	action := Action{Stack: e.key, Skip: e.skip}
	if e.blockedBy >= 0 {
		action.BlockedBy = q.entries[e.blockedBy].key.String()
	}
	return action, true
}

// Finish records the status of a stack that [Queue.Next] returned.
func (q *Queue) Finish(k stack.Key, status api.StackStatus) {
	i := q.index[k]
	failed := !status.Good() && !isUnstarted(status)
	for _, j := range q.entries[i].successors {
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
