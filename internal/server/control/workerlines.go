package control

import "sync"

// workerLines holds a semaphore for each combination of agent pool and placement. Agents can name any placement, so an
// entry is kept only while a worker uses it.
type workerLines struct {
	mu    sync.Mutex
	lines map[[2]string]*workerLine
}

type workerLine struct {
	front   chan struct{}
	workers int
}

func (w *workerLines) joinQueue(pool, placement string) (front chan struct{}, leave func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.lines == nil {
		w.lines = map[[2]string]*workerLine{}
	}
	key := [2]string{pool, placement}
	line := w.lines[key]
	if line == nil {
		line = &workerLine{front: make(chan struct{}, 1)}
		w.lines[key] = line
	}
	line.workers++
	return line.front, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		line.workers--
		if line.workers == 0 {
			delete(w.lines, key)
		}
	}
}
