//go:build integration

package sandbox

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/testkit"
)

func eventually(t *testing.T, done func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if !pollUntil(ctx, done) {
		t.Fatal("the condition never held")
	}
}

func expectState(t *testing.T, l *Local, want State) Status {
	t.Helper()
	status, err := l.Inspect(t.Context(), "run")
	if err != nil || status.State != want {
		t.Fatalf("got %+v, %v; want %s", status, err, want)
	}
	return status
}

func TestCheckLeavesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	testkit.Must(t, newLocal(t, Options{Dir: "new/dir"}).Check(t.Context()))
	testkit.Must(t, os.Remove("new/dir"))
}

func TestExitReason(t *testing.T) {
	got := runToEnd(t, newLocal(t, Options{}), shellSpec(`set +x; seq 50000 >&2; printf 'last\377\000\n' >&2; exit 3`))
	if got.ExitCode != 3 || len(got.Reason) > maxStderr || !strings.HasSuffix(got.Reason, "50000\nlast") {
		t.Errorf("%+v", got)
	}
}

func TestCreateStartsOnce(t *testing.T) {
	var starts atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { starts.Add(1) }))
	defer server.Close()
	l := newLocal(t, Options{ServerHost: server.Listener.Addr().String()})
	for range 2 {
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				if err := l.Create(t.Context(), shellSpec("$SELF get "+server.URL)); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if status, err := l.Wait(t.Context(), "run"); err != nil || status.ExitCode != 0 || starts.Load() != 1 {
			t.Fatalf("%d starts, %+v, %v", starts.Load(), status, err)
		}
	}
}

func TestInterruptedCreateIsAnExit(t *testing.T) {
	l := newLocal(t, Options{})
	testkit.Must(t, os.Mkdir(filepath.Join(l.opts.Dir, "run"), 0o700))
	expectFailure(t, l, shellSpec("true"), "was killed")
}

func TestOutlivesItsCreator(t *testing.T) {
	l := newLocal(t, Options{})
	server := startServer(t, httptest.NewServer, "server")
	self, _ := os.Executable()
	cmd := exec.Command(self, "create", l.opts.Dir, server, "until test -e go; do sleep 0.02; done; $SELF get http://"+server)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if out, err := cmd.CombinedOutput(); fmt.Sprint(err) != "signal: killed" {
		t.Fatalf("%v: %s", err, out)
	}
	expectState(t, l, Running)
	eventually(t, func() bool { return os.WriteFile(l.opts.Dir+"/run/work/go", nil, 0o644) == nil })
	expectSuccess(t, l, shellSpec("false"))
}

func TestEndsWithItsDirectory(t *testing.T) {
	l := newLocal(t, Options{})
	testkit.Must(t, l.Create(t.Context(), shellSpec(`flock lock sh -c 'echo >ready; sleep 600'`)))
	path := filepath.Join(l.opts.Dir, "run")
	eventually(t, func() bool { return readText(path, "work/ready") != "" })
	lock, err := os.Open(path + "/work/lock")
	testkit.Must(t, err)
	defer lock.Close()
	testkit.Must(t, os.RemoveAll(path))
	eventually(t, func() bool { return syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil })
}

func TestNothingSurvives(t *testing.T) {
	for _, c := range []struct{ unconfined, crash bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		l := newLocal(t, Options{Unconfined: c.unconfined})
		// timeout starts a process group. The lock shows whether its child lives.
		testkit.Must(t, l.Create(t.Context(), shellSpec(`mkdir -p a/b/c; chmod 0 a/b a; timeout 600 flock lock sh -c 'echo >ready; sleep 600' & wait`)))
		path := filepath.Join(l.opts.Dir, "run")
		eventually(t, func() bool { return readText(path, "work/ready") != "" })
		lock, err := os.Open(path + "/work/lock")
		testkit.Must(t, err)
		defer lock.Close()
		cgroup := readText(path, cgroupFile)
		if pid := expectState(t, l, Running).PID; c.crash && pid > 0 {
			testkit.Must(t, syscall.Kill(pid, syscall.SIGKILL))
			expectFailure(t, l, shellSpec("true"), "was killed")
		}
		testkit.Must(t, l.Delete(t.Context(), "run"))
		expectState(t, l, Absent)
		eventually(t, func() bool { return syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil })
		if _, err := os.Stat(cgroup); err == nil {
			t.Errorf("%+v: %s remains", c, cgroup)
		}
	}
}

func TestInvalidNames(t *testing.T) {
	l := newLocal(t, Options{Dir: t.TempDir() + "/runs"})
	for _, name := range []string{"", ".", "..", "a/b", "a\n", strings.Repeat("a", 129)} {
		if l.Create(t.Context(), Spec{Name: name, Args: []string{"sh", "true"}}) == nil || l.Delete(t.Context(), name) == nil {
			t.Errorf("%q was accepted", name)
		}
	}
}

func TestInterruptSignalsOnceAndWaits(t *testing.T) {
	l := newLocal(t, Options{})
	testkit.Must(t, l.Create(t.Context(), shellSpec(`n=0; trap 'n=$((n+1))' TERM; echo >ready; until [ $n != 0 ]; do sleep 0.02; done; sleep 0.3; exit $n`)))
	eventually(t, func() bool { return readText(l.opts.Dir, "run/work/ready") != "" })
	if status, err := l.Interrupt(t.Context(), "run"); err != nil || status.ExitCode != 1 {
		t.Errorf("got %+v, %v; want the exit code of one signal", status, err)
	}
}
