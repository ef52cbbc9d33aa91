//go:build integration

package sandbox

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/testkit"
)

// commands are the test binary's entry points as a child process.
var commands = map[string]func(args []string) error{
	"sh": func(args []string) error {
		input, _ := io.ReadAll(os.Stdin)
		self, _ := os.Executable()
		return syscall.Exec("/bin/sh", []string{"sh", "-c", args[0]}, append(os.Environ(), "SELF="+self, "INPUT="+string(input)))
	},
	"allocate": func([]string) error {
		data := bytes.Repeat([]byte{1}, 128<<20)
		time.Sleep(time.Minute)
		runtime.KeepAlive(data)
		return nil
	},
	// get URL [proxy] prints the response.
	"get": func(args []string) error {
		transport := &http.Transport{}
		if len(args) > 1 {
			transport.Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(os.Getenv("HTTPS_PROXY")) }
			transport.TLSClientConfig = &tls.Config{InsecureSkipVerify: true}
		}
		resp, err := (&http.Client{Transport: transport}).Get(args[0])
		if err == nil {
			_, err = io.Copy(os.Stdout, resp.Body)
		}
		return err
	},
	"lookup": func(args []string) error {
		addrs, err := net.DefaultResolver.LookupNetIP(context.Background(), "ip4", args[0])
		fmt.Println(addrs)
		return err
	},
	// create DIR SERVER SCRIPT starts a sandbox and kills its own process group.
	"create": func(args []string) error {
		if err := New(Options{Dir: args[0], ServerHost: args[1]}).Create(context.Background(), shellSpec(args[2])); err != nil {
			return err
		}
		return syscall.Kill(-os.Getpid(), syscall.SIGKILL)
	},
}

func TestMain(m *testing.M) {
	if code, handled := Main(os.Args[1:]); handled {
		os.Exit(code)
	}
	if len(os.Args) > 1 && commands[os.Args[1]] != nil {
		if err := commands[os.Args[1]](os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	m.Run()
}

// newLocal returns a Local without name servers whose sandboxes end with the test.
func newLocal(t testing.TB, opts Options) *Local {
	if opts.Dir == "" {
		opts.Dir = t.TempDir()
	}
	l := New(opts)
	l.nameservers = func() []string { return nil }
	t.Cleanup(func() {
		names, err := l.List(context.Background())
		testkit.Must(t, err)
		for _, name := range names {
			testkit.Must(t, l.Delete(context.Background(), name))
		}
	})
	return l
}

// shellSpec returns a sandbox named "run" that fails at the script's first failing command.
func shellSpec(script string) Spec {
	const prelude = "not() { if \"$@\"; then return 1; fi; }; set -ex\n"
	return Spec{Name: "run", Args: []string{"sh", prelude + script}, Network: Public, Timeout: time.Minute}
}

func runToEnd(t *testing.T, l *Local, spec Spec) Status {
	t.Helper()
	testkit.Must(t, l.Create(t.Context(), spec))
	status, err := l.Wait(t.Context(), spec.Name)
	testkit.Must(t, err)
	testkit.Must(t, l.Delete(t.Context(), spec.Name))
	return status
}

func expectSuccess(t *testing.T, l *Local, spec Spec) {
	t.Helper()
	if status := runToEnd(t, l, spec); status != (Status{State: Exited}) {
		t.Fatalf("%+v", status)
	}
}

func expectFailure(t *testing.T, l *Local, spec Spec, reason string) {
	t.Helper()
	if status := runToEnd(t, l, spec); status.ExitCode == 0 || !strings.Contains(status.Reason, reason) {
		t.Fatalf("got %+v, want a failure with %q", status, reason)
	}
}

// TestOrdinaryUser repeats the package's tests without root.
func TestOrdinaryUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("the other tests already run as an ordinary user")
	}
	const user = 54321
	dir, err := os.MkdirTemp("/tmp", "sandbox-test")
	testkit.Must(t, err)
	defer os.RemoveAll(dir)
	testkit.Must(t, os.Chown(dir, user, user))
	cmd := exec.Command(filepath.Join(dir, "sandbox.test"))
	testkit.Must(t, os.WriteFile(cmd.Path, []byte(readText("/proc/self/exe")), 0o755))
	cmd.Dir, cmd.Env = dir, []string{"PATH=/usr/bin:/bin", "TMPDIR=" + dir}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: user}}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func BenchmarkCheck(b *testing.B) {
	l := newLocal(b, Options{})
	for b.Loop() {
		testkit.Must(b, l.Check(b.Context()))
	}
}
