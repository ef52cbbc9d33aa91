package pool

import (
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/confine"
)

// early yields the child that was started with this process, then nil. Starting the binary takes longer than checking a
// small plan, so the child starts while its parent is still starting. An unused child ends with its parent.
var early = startEarly(os.Args[1:])

func startEarly(args []string) <-chan *confine.Process {
	started := make(chan *confine.Process, 1)
	if len(args) < 2 || args[0] != "policy" || args[1] != "check" || !slices.ContainsFunc(args, mayNeedChild) {
		close(started)
		return started
	}
	go func() {
		defer close(started)
		// An error is dropped here. The session then starts its own child, and reports any error from that start.
		if child, err := (confine.Task{Work: Work, Words: evaluationMessages}).Start(); err == nil {
			started <- child
		}
	}()
	return started
}

func mayNeedChild(arg string) bool {
	flag, _, _ := strings.Cut(arg, "=")
	return flag == "--rego" || flag == "--cue" || flag == "--policy" || flag == "-p"
}
