package gitlab

import "sync"

// memoryMax limits the entries of one [memory].
const memoryMax = 10_000

// A memory keeps answers of GitLab from one pass to the next. It is only for facts that never change, or that a later
// response confirms.
type memory[K comparable, V any] struct {
	mu      sync.Mutex
	entries map[K]V
}

func (m *memory[K, V]) get(key K) (value V, found bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	value, found = m.entries[key]
	return value, found
}

func (m *memory[K, V]) set(key K, value V) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.entries == nil || len(m.entries) >= memoryMax {
		m.entries = map[K]V{}
	}
	m.entries[key] = value
}
