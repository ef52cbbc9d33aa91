package confine

import (
	"os"
	"runtime"
	"runtime/debug"
)

// startupGCPercent is a GOGC value that delays the first garbage collection until the heap reaches about 32 MB.
const startupGCPercent = 800

// init delays the first garbage collection of "assize policy". Package initialization allocates enough to start a collection,
// so main would be too late.
func init() {
	if len(os.Args) > 1 && os.Args[1] == "policy" && os.Getenv("GOGC") == "" {
		DelayFirstGC(200)
	}
}

// DelayFirstGC lets a short process finish without collecting garbage. After the
// first collection, the collector runs with the given percentage.
func DelayFirstGC(percent int) {
	debug.SetGCPercent(startupGCPercent)
	runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, percent)
}
