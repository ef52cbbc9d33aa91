package providerhost

import (
	"bytes"
	"fmt"
	"sync"
)

// crashMax bounds a stack trace, in bytes.
const crashMax = 16 << 10

// A crashLog keeps a provider's standard error from the start of a Go panic. The tool cannot capture that
// output itself, because it did not start the provider.
type crashLog struct {
	name string

	mu      sync.Mutex
	midLine bool
	trace   []byte
}

// Write records the provider's output once a panic has begun. It expects each line to start a new write, as
// the go-plugin library ensures.
func (c *crashLog) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	begins := !c.midLine && (bytes.HasPrefix(p, []byte("panic: ")) || bytes.HasPrefix(p, []byte("fatal error: ")))
	if begins || len(c.trace) > 0 {
		c.trace = append(c.trace, p[:min(len(p), crashMax-len(c.trace))]...)
	}
	c.midLine = !bytes.HasSuffix(p, []byte("\n"))
	return len(p), nil
}

// String returns the provider's stack trace under the headings that the tools use for a crash, or "" if there was no crash.
func (c *crashLog) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.trace) == 0 {
		return ""
	}
	return fmt.Sprintf("\nStack trace from the %s plugin:\n\n%s\n\nError: The %[1]s plugin crashed!\n", c.name, bytes.TrimSpace(c.trace))
}
