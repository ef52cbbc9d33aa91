//go:build integration

package sandbox

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/testkit"
)

// untilStopped ends a script, like a runner, once it has been told to stop.
const untilStopped = `
	until test -n "$stopped"; do sleep 0.02; done
`

func TestDiskLimit(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"directories":  `for f in a "$HOME/b" /tmp/c; do head -c 8000000 /dev/zero >"$f"; done`,
		"unreadable":   `mkdir d; exec 3>d/a 4>d/b; chmod 0 d; head -c 12000000 /dev/zero >&3; head -c 12000000 /dev/zero >&4`,
		"deleted":      `exec 3>a 4>b; rm a b; head -c 12000000 /dev/zero >&3; head -c 12000000 /dev/zero >&4`,
		"many files":   `seq 6000 | xargs touch`,
		"a large file": `not head -c 30000000 /dev/zero >a`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := runToEnd(t, newLocal(t, Options{Disk: 20 << 20}), shellSpec("trap stopped=1 XFSZ; "+script+untilStopped+"echo saved >state; exit 7"))
			if got.ExitCode != 7 || !got.OutOfDisk || got.Reason != "out of disk space: the run exceeded its limit of 20 MiB" {
				t.Errorf("%+v", got)
			}
		})
	}
}

func TestRunThatKeepsWritingIsKilled(t *testing.T) {
	t.Parallel()
	spec := shellSpec(`trap '' XFSZ; for i in $(seq 120); do head -c 8000000 /dev/zero >$i || true; sleep 0.05; done; sleep 600`)
	if got := runToEnd(t, newLocal(t, Options{Disk: 20 << 20}), spec); got.ExitCode != exitKilled || !got.OutOfDisk {
		t.Errorf("%+v", got)
	}
}

// With a reserve above the disk's size, the disk counts as nearly full from the start.
func TestDiskReserve(t *testing.T) {
	t.Parallel()
	l := newLocal(t, Options{DiskReserve: 1 << 50})
	if err := l.CheckDisk(); err == nil {
		t.Error("a sandbox may start")
	}
	expectSuccess(t, l, shellSpec("echo small >file; sleep 1.2"))
	got := runToEnd(t, l, shellSpec(`trap stopped=1 USR1
		(echo '{"version": 4, "lineage": "x",'; head -c 9000000 /dev/zero) >state.json
		head -c 70000000 /dev/zero >image || true`+untilStopped+`
		while test -e image; do sleep 0.02; done
		test -s state.json; exit 7`))
	if got.ExitCode != 7 || !got.OutOfDisk || !strings.Contains(got.Reason, "nearly full") {
		t.Errorf("%+v", got)
	}
}

func TestCPULimitWithoutCgroup(t *testing.T) {
	t.Parallel()
	l := newLocal(t, Options{CPUs: 1})
	l.cgroupParent = ""
	script := `test $(nproc) = 1
		base=$(nice)
		for i in $(seq 12); do (while :; do :; done) 2>/dev/null & done
		until test $(nice) -gt $base || test $base -ge 12; do sleep 0.1; done`
	if runtime.NumCPU() > 1 {
		script += "\nnot taskset -a ffffffff true"
	}
	expectSuccess(t, l, shellSpec(script))
}

func TestCPULimitWithCgroup(t *testing.T) {
	dir := t.TempDir()
	if limitCPU(dir, 2) == nil {
		t.Error("a cgroup without the controller was accepted")
	}
	writeFiles(t, dir, map[string]string{"cpu.max": "", "cpu.weight": ""})
	testkit.Must(t, limitCPU(dir, 2))
	if got := readText(dir, "cpu.max") + "," + readText(dir, "cpu.weight"); got != "200000 100000,50" {
		t.Errorf("got %s", got)
	}
}

func TestExpose(t *testing.T) {
	host := t.TempDir()
	writeFiles(t, host, map[string]string{"tools/file": "x", "tools/data/key": "x"})
	tools, data := filepath.Join(host, "tools"), filepath.Join(host, "tools/data")
	testkit.Must(t, os.Symlink(data, host+"/link"))
	testkit.Must(t, os.Symlink("/etc", host+"/etc"))
	testkit.Must(t, CheckExposed(tools, []string{data}))
	for path, want := range map[string]string{
		"tools": "absolute", host + "/missing": "no such file", "/": "its own", "/tmp/": "its own", host + "/etc": "its own",
		"/proc/sys": "outside /proc", data + "/key": "must not read", host + "/link": "must not read",
	} {
		if err := CheckExposed(path, []string{data}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", path, err, want)
		}
	}
	l := newLocal(t, Options{Expose: []string{tools}, Hide: []string{data}})
	expectSuccess(t, l, shellSpec("cd "+tools+"; test -s file; not touch new; not test -e data/key"))
	spec := shellSpec("not test -e " + tools)
	spec.Network = ServerOnly
	expectSuccess(t, l, spec)
}
