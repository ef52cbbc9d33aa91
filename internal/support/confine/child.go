package confine

import (
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
	_ "time/tzdata" // a policy may name a time zone, and a child reads no files
)

// Exit statuses of a child. The Go runtime uses 2 for a panic.
const (
	exitUsage      = 64
	exitMemory     = 70
	exitCPU        = 71
	exitUnconfined = 72
	exitNoResponse = 73
	exitOrphan     = 74
)

// childGCPercent is the GOGC value of a child. It trades memory for CPU; the memory limit still bounds the heap.
const childGCPercent = 250

// A Work creates the handler with which a child serves its parent's requests. Each request consists of a JSON header, which
// the handler decodes, and raw bytes.
type Work func() Handler

// A Handler handles one request; more is false if the handler cannot take another request.
type Handler func(head, raw []byte) (response []byte, more bool)

// Child is the entry point of a confined process and returns its exit status. It confines itself
// before it reads anything.
func Child(works map[string]Work) int {
	name, limits, err := parseArguments(os.Args[1:])
	if err != nil || works[name] == nil {
		return exitUsage
	}
	out := os.Stdout
	os.Stdout = os.Stderr // keep anything that a policy engine prints out of the responses
	debug.SetMemoryLimit(int64(limits.Memory - limits.Memory/8))
	DelayFirstGC(childGCPercent)
	debug.SetMaxStack(maxStack)
	if err := limits.apply(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return exitUnconfined
	}
	if err := serveRequests(withMemoryWatch(works[name](), limits.Memory), os.Stdin, out, func() { os.Exit(exitOrphan) }); err != nil {
		return exitNoResponse
	}
	return 0
}

// serveRequests reads requests from r and writes their responses to w. It calls orphaned when r ends, which on every system
// means that the parent has exited or needs no more responses.
func serveRequests(handle Handler, r io.Reader, w io.Writer, orphaned func()) error {
	requests, ended, done := make(chan [2][]byte), make(chan error, 1), make(chan struct{})
	defer close(done)
	go func() {
		defer close(requests)
		for {
			head, raw, err := readPair(r)
			if err != nil {
				ended <- err
				// Report the end of the input at once, even while a request is being handled.
				orphaned()
				return
			}
			select {
			case requests <- [2][]byte{head, raw}:
			case <-done:
				return
			}
		}
	}()
	responded := false
	for request := range requests {
		reply, more := handle(request[0], request[1])
		if reply == nil {
			return fmt.Errorf("no answer")
		}
		if err := writeFrame(w, reply); err != nil || !more {
			return err
		}
		responded = true
	}
	if err := <-ended; !responded {
		return err
	}
	return nil
}

// withMemoryWatch returns a handler that polls memory use only while it handles a request. An idle child may wait for hours,
// and polling all that time would use up its CPU limit.
func withMemoryWatch(handle Handler, limit uint64) Handler {
	return func(head, raw []byte) ([]byte, bool) {
		done := make(chan struct{})
		defer close(done)
		go watchMemory(limit, done)
		return handle(head, raw)
	}
}

// watchMemory ends the process with [exitMemory] when it exceeds its memory limit. The kernel's higher limit catches growth
// that is too fast for this polling.
func watchMemory(limit uint64, done <-chan struct{}) {
	sample := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	for {
		metrics.Read(sample)
		if used := sample[0].Value.Uint64() - sample[1].Value.Uint64(); used > limit {
			os.Exit(exitMemory)
		}
		select {
		case <-done:
			return
		case <-time.After(5 * time.Millisecond):
		}
	}
}
