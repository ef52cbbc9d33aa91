package pool_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/pool"
	process "github.com/assize-iac/assize/internal/support/confine"
)

// parentArgument makes the test binary a parent that waits for a child.
const parentArgument = "__parent"

func waitForChild() int {
	raw, err := os.ReadFile(filepath.Join("..", "..", "..", "testdata", "cue", "create.json"))
	if err != nil {
		return 1
	}
	p, err := plan.Decode(raw)
	if err != nil {
		return 1
	}
	_, _ = pool.New(bomb{}, small).Evaluate(bombSource("sleep"), p)
	return 0
}

func TestChildDiesWithParent(t *testing.T) {
	t.Parallel()
	parent := exec.Command("/proc/self/exe", parentArgument)
	if err := parent.Start(); err != nil {
		t.Fatal(err)
	}
	child := ""
	for deadline := time.Now().Add(time.Minute); child == ""; time.Sleep(20 * time.Millisecond) {
		child = childOf(parent.Process.Pid)
		if time.Now().After(deadline) {
			t.Fatal("no child was started")
		}
	}
	if err := parent.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = parent.Wait()
	for deadline := time.Now().Add(time.Minute); isRunning(child); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("process %s is still there", child)
		}
	}
}

// childOf returns the evaluating child of pid, or "".
func childOf(pid int) string {
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range stats {
		id := filepath.Base(filepath.Dir(path))
		args, _ := os.ReadFile("/proc/" + id + "/cmdline")
		if fields := statFields(id); len(fields) > 1 && fields[1] == fmt.Sprint(pid) && strings.Contains(string(args), process.Argument) {
			return id
		}
	}
	return ""
}

func isRunning(id string) bool {
	fields := statFields(id)
	return len(fields) > 0 && fields[0] != "Z" && fields[0] != "X"
}

// statFields returns the fields after the process name: state, parent and so on.
func statFields(id string) []string {
	stat, err := os.ReadFile("/proc/" + id + "/stat")
	if err != nil {
		return nil
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	return strings.Fields(rest)
}
