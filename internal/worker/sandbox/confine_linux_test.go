//go:build integration

package sandbox

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/assize-iac/assize/internal/support/testkit"
)

func writeFiles(t *testing.T, dir string, files map[string]string) {
	defer unix.Umask(unix.Umask(0o022))
	for name, text := range files {
		path := filepath.Join(dir, name)
		testkit.Must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		testkit.Must(t, os.WriteFile(path, []byte(text), 0o644))
	}
}

func TestEnvironment(t *testing.T) {
	t.Setenv("ASSIZE_DATABASE_URL", "canary-value")
	spec := shellSpec(`
		test "$PWD $INPUT $GIVEN $(id -un)" = "/work token a b assize"
		touch file "$HOME/file" "$TMPDIR/file" /dev/shm/file
		not grep -qs 'canary-v[a]lue' /proc/[0-9]*/environ
		not cat /proc/1/environ
		set -- /proc/[0-9]*; test $# = 2
		test "$(ls /proc/self/fd | xargs)" = "0 1 2 3"
		test "$(grep -cE '^(Cap(Eff|Prm|Amb):.0+|NoNewPrivs:.1|Seccomp:.2)$' /proc/self/status)" = 5
		not test -w /proc/sys/kernel/core_pattern
		not test -e /etc/shadow
		not touch /etc/hosts
		not unshare -U true`)
	spec.Env, spec.Stdin = []string{"GIVEN=a b"}, []byte("token")
	expectSuccess(t, newLocal(t, Options{}), spec)
}

func TestVisibleFiles(t *testing.T) {
	host := t.TempDir()
	writeFiles(t, host, map[string]string{
		"other": "x", "store/linked": "x", "private": "x", "ca.pem": "x",
		"a b/file": "x", "a b/key": "x", "a b/data/key": "x", "a b/data/tools/tofu": "x",
	})
	t.Setenv("SSL_CERT_FILE", host+"/ca.pem")
	shared := host + "/a b"
	testkit.Must(t, os.Chmod(host+"/private", 0o600))
	testkit.Must(t, os.Chmod(shared+"/file", 0o666))
	testkit.Must(t, os.Symlink("../store/linked", shared+"/link"))
	testkit.Must(t, os.Symlink(shared, host+"/alias"))
	l := newLocal(t, Options{Dir: shared + "/runs", Hide: []string{host + "/alias/data", shared + "/key", host + "/missing"}})
	neighbour := shellSpec("sleep 60")
	neighbour.Name = "neighbour"
	testkit.Must(t, l.Create(t.Context(), neighbour))
	spec := shellSpec(`
		cd "$SHARED"
		test "$(cat file link data/tools/tofu ../private ../alias/file "$SSL_CERT_FILE")" = xxxxxx
		for path in ../other key data/key ../alias/data/key runs/neighbour; do not test -s $path; done
		case $SHARED in /tmp/*) touch ../own ../store/own; esac # a mount's parents are the sandbox's own
		for path in file new data/new data/tools/new ../private; do not touch $path; done`)
	spec.Env = []string{"SHARED=" + shared}
	spec.ReadOnly = []string{shared + "/data/tools", shared, shared, shared + "/link", host + "/private", host + "/alias"}
	expectSuccess(t, l, spec)

	for path, reason := range map[string]string{host + "/missing": "no such file", "/tmp": "use a subdirectory", "": "invalid read-only path"} {
		spec.ReadOnly = []string{path}
		expectFailure(t, l, spec, reason)
	}
}

func TestMemoryLimit(t *testing.T) {
	l := newLocal(t, Options{Memory: 64 << 20})
	for _, l.cgroupParent = range []string{l.cgroupParent, ""} {
		// The parent survives, as a runner must to save state.
		got := runToEnd(t, l, shellSpec("$SELF allocate || exit 7"))
		if got.ExitCode != 7 || !got.OutOfMemory || got.Reason != "out of memory: the run exceeded its limit of 64 MiB" {
			t.Errorf("cgroup %q: %+v", l.cgroupParent, got)
		}
	}
}

func TestProcessLimit(t *testing.T) {
	spec := shellSpec("for i in $(seq 60); do sleep 60 & done")
	expectSuccess(t, newLocal(t, Options{}), spec)
	expectFailure(t, newLocal(t, Options{Processes: 40}), spec, "fork")
}

func TestTimeLimit(t *testing.T) {
	spec := shellSpec("trap '' TERM; sleep 600")
	spec.Timeout = 200 * time.Millisecond
	for _, unconfined := range []bool{false, true} {
		expectFailure(t, newLocal(t, Options{Unconfined: unconfined}), spec, "time limit of 200ms")
	}
}

func TestFindCgroup(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"cgroup.subtree_control": "cpu memory", "unit/cgroup.subtree_control": ""})
	for membership, want := range map[string]string{"4:cpu,memory:/a\n0::/\n": dir + "/memory/a", "0::/\n": dir, "0::/unit\n": "", "": ""} {
		writeFiles(t, dir, map[string]string{"self": membership})
		if got := findCgroup(dir+"/self", dir); got != want {
			t.Errorf("%q: got %q, want %q", membership, got, want)
		}
	}
}

func TestSyscallFilter(t *testing.T) {
	const native = unix.AUDIT_ARCH_X86_64
	vm, err := bpf.NewVM(syscallFilter(native))
	testkit.Must(t, err)
	for call, allowed := range map[[5]uint32]bool{
		{unix.SYS_READ, native}:                     true,
		{unix.SYS_SOCKET, native, 4: unix.AF_INET}:  true,
		{unix.SYS_SOCKET, native, 4: unix.AF_VSOCK}: false,
		{unix.SYS_PTRACE, native}:                   false,
		{unix.SYS_READ | 1<<30, native}:             false,
		{unix.SYS_READ, unix.AUDIT_ARCH_I386}:       false,
	} {
		data, _ := binary.Append(nil, binary.BigEndian, call)
		if got, err := vm.Run(data); err != nil || (got == unix.SECCOMP_RET_ALLOW) != allowed {
			t.Errorf("%v: got %#x, %v", call, got, err)
		}
	}
}
