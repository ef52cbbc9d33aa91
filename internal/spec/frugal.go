package spec

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// frugalMax is the memory limit in bytes. For a specification of a thousand resources, the limit costs a sixth more CPU
// time; without it, the process uses 50% more memory.
const frugalMax = 190 << 20

// limitGarbage sets a memory limit on the evaluating process, so that garbage does not pile up. The limit
// is lifted when live memory approaches it, since constant collection would take longer than the
// work. An existing lower limit is kept.
func limitGarbage() {
	was := debug.SetMemoryLimit(-1)
	if was <= frugalMax {
		return
	}
	debug.SetMemoryLimit(frugalMax)
	used := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for {
		time.Sleep(20 * time.Millisecond)
		metrics.Read(used)
		if used[0].Value.Uint64() > frugalMax/10*9 {
			debug.SetMemoryLimit(was)
			return
		}
	}
}
