package postgres

import (
	"context"
	"time"
)

// idleAfter is how long after its last activity a server polls less often.
const idleAfter = 10 * time.Second

// activityTopic is woken by every notification, and by every change of a stack in this process.
const activityTopic = "activity"

// IdleTime returns how long this process has neither changed a stack nor seen a notification.
func (s *Store) IdleTime() time.Duration {
	s.listeners.mu.Lock()
	defer s.listeners.mu.Unlock()
	return time.Since(s.listeners.active)
}

// PollDelay returns the time until the next poll, for a listener that polls at interval while the server has work.
func (s *Store) PollDelay(interval time.Duration) time.Duration {
	if s.IdleTime() > idleAfter {
		return max(interval, s.PollInterval())
	}
	return interval
}

// AwaitPoll waits for [Store.PollDelay], but after interval it returns as soon as the server has work. It reports false if ctx has ended.
func (s *Store) AwaitPoll(ctx context.Context, interval time.Duration) bool {
	active, stop := s.Listen(activityTopic)
	defer stop()
	if sleep(ctx, interval) != nil {
		return false
	}
	select {
	case <-active:
	case <-time.After(s.PollDelay(interval) - interval):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// RenewConnections closes the pool's connections, each as soon as it is free. A connection is a
// Postgres process, whose caches of plans and of the catalogue only grow.
func (s *Store) RenewConnections() { s.pool.Reset() }
