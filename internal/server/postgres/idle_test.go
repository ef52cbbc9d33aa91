package postgres

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestIdleServerPollsLess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Store{}
		s.listeners.byTopic, s.listeners.stop = map[string]map[chan struct{}]bool{}, func() {} // no connection
		expectWait := func(what string, want time.Duration) {
			t.Helper()
			start := time.Now()
			if !s.AwaitPoll(t.Context(), time.Second) || time.Since(start) != want {
				t.Errorf("%s: waited %s, want %s", what, time.Since(start), want)
			}
		}

		expectWait("idle", 5*time.Second)
		time.AfterFunc(2*time.Second, func() { s.listeners.wakeTopics(SubjectsTopic) })
		expectWait("work arrives", 2*time.Second)
		expectWait("busy", time.Second)
		time.Sleep(idleAfter)
		expectWait("idle again", 5*time.Second)
	})
}
