package postgres

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
)

// listeners delivers notifications within this process.
type listeners struct {
	mu      sync.Mutex
	byTopic map[string]map[chan struct{}]bool
	stop    func() // ends the LISTEN connection; nil until first needed

	active time.Time // of the last notification; see [Store.IdleTime]

	sender string // marks this store's notifications, which it has already delivered
	unsent []string
	sent   chan struct{} // closed when unsent has been sent; nil if nothing is being sent
}

// Listen returns a channel that receives after any of the topics is notified. Notifications
// coalesce, and those of other replicas can be lost, so callers must also poll.
func (s *Store) Listen(topics ...string) (wake <-chan struct{}, stop func()) {
	l, c := &s.listeners, make(chan struct{}, 1)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stop == nil && !s.pooled {
		l.stop = s.startListening()
	}
	for _, topic := range topics {
		if l.byTopic[topic] == nil {
			l.byTopic[topic] = map[chan struct{}]bool{}
		}
		l.byTopic[topic][c] = true
	}
	return c, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, topic := range topics {
			delete(l.byTopic[topic], c)
			if len(l.byTopic[topic]) == 0 {
				delete(l.byTopic, topic)
			}
		}
	}
}

const sqlNotify = `
	SELECT pg_notify('assize', @payload)`

// Notify wakes the topics' listeners on all replicas, on a best-effort basis.
func (s *Store) Notify(ctx context.Context, topics ...string) {
	l := &s.listeners
	l.wakeTopics(topics...)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unsent = append(l.unsent, topics...)
	if len(l.unsent) > 0 && l.sent == nil {
		l.sent = make(chan struct{})
		go s.sendNotifications(context.WithoutCancel(ctx))
	}
}

// sendNotifications tells the other replicas in batches. A NOTIFY inside each transaction
// would hold a database-wide lock while its commit is flushed to disk.
func (s *Store) sendNotifications(ctx context.Context) {
	for topics := s.listeners.takeUnsent(); len(topics) > 0; topics = s.listeners.takeUnsent() {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		var b pgx.Batch
		slices.Sort(topics)
		for part := range slices.Chunk(slices.Compact(topics), 25) { // a payload holds 8,000 bytes
			b.Queue(sqlNotify, cachedArgs{"payload": s.listeners.sender + "\n" + strings.Join(part, "\n")})
		}
		_ = s.pool.SendBatch(ctx, &b).Close()
		cancel()
		time.Sleep(10 * time.Millisecond)
	}
}

// takeUnsent returns the topics to send. If there are none, the sender must stop.
func (l *listeners) takeUnsent() (topics []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	topics, l.unsent = l.unsent, nil
	if len(topics) == 0 {
		close(l.sent)
		l.sent = nil
	}
	return topics
}

// notifyListeners wakes the topic's listeners after the transaction commits.
func (u *Update) notifyListeners(topic string) {
	if !slices.Contains(u.topics, topic) {
		u.topics = append(u.topics, topic)
	}
}

func (l *listeners) wakeTopics(topics ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(topics) > 0 {
		l.active = time.Now()
		topics = append(slices.Clip(topics), activityTopic)
	}
	for _, topic := range topics {
		for c := range l.byTopic[topic] {
			select {
			case c <- struct{}{}:
			default:
			}
		}
	}
}

func (l *listeners) close() {
	l.mu.Lock()
	stop, sent := l.stop, l.sent
	l.stop = func() {} // a later Listen must not reconnect
	l.mu.Unlock()
	if sent != nil {
		select {
		case <-sent:
		case <-time.After(time.Second):
		}
	}
	if stop != nil {
		stop()
	}
}

func (s *Store) startListening() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for {
			err := s.relayNotifications(ctx)
			if sleep(ctx, 2*time.Second) != nil {
				return
			}
			s.log.Warn("reconnecting for database notifications", "error", translateError(err))
		}
	})
	return func() { cancel(); running.Wait() }
}

const sqlListen = `
	LISTEN assize`

// relayNotifications listens on a connection outside the pool until it fails.
func (s *Store) relayNotifications(ctx context.Context) error {
	conn, err := pgx.ConnectConfig(ctx, s.pool.Config().ConnConfig)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, sqlListen); err != nil {
		return err
	}
	// Wake every listener, because notifications sent before LISTEN took effect were missed.
	s.listeners.mu.Lock()
	topics := slices.Collect(maps.Keys(s.listeners.byTopic))
	s.listeners.mu.Unlock()
	s.listeners.wakeTopics(topics...)
	for {
		n, err := conn.WaitForNotification(ctx)
		if err != nil {
			return err
		}
		if lines := strings.Split(n.Payload, "\n"); lines[0] != s.listeners.sender {
			s.listeners.wakeTopics(lines[1:]...)
		}
	}
}
