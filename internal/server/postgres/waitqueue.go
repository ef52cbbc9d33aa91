package postgres

import (
	"context"
	"sync"
)

// waitQueues make updates of this process that need the same database lock wait without
// holding a connection. Correctness rests on the database locks alone.
type waitQueues struct {
	mu    sync.Mutex
	byKey map[string]*waitQueue
}

type waitQueue struct {
	slot  chan struct{}
	users int // holding or waiting
}

// run waits until the caller is first in the queue of every key, and then calls do. Keys must be sorted.
func (qs *waitQueues) run(ctx context.Context, keys []string, do func() error) error {
	for _, key := range keys {
		slot := qs.adjustUsers(key, 1)
		defer qs.adjustUsers(key, -1)
		select {
		case slot <- struct{}{}:
			defer func() { <-slot }()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return do()
}

// adjustUsers adjusts the number of a queue's users, and drops the queue at zero.
func (qs *waitQueues) adjustUsers(key string, delta int) chan struct{} {
	qs.mu.Lock()
	defer qs.mu.Unlock()
	q := qs.byKey[key]
	if q == nil {
		q = &waitQueue{slot: make(chan struct{}, 1)}
		qs.byKey[key] = q
	}
	q.users += delta
	if q.users == 0 {
		delete(qs.byKey, key)
	}
	return q.slot
}
