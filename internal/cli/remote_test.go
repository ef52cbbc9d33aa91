//go:build integration

package cli_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

// A console is a command line that is logged in to its own server.
type console struct {
	*client.Client
	organisation string
}

func newConsole(t *testing.T) console {
	t.Helper()
	s := daemontest.Start(t, daemontest.Options{})
	for name, value := range map[string]string{"HOME": t.TempDir(), "ASSIZE_SERVER_URL": s.URL, "ASSIZE_API_KEY": s.Token,
		"ASSIZE_CA": s.CA, "ASSIZE_ORGANISATION": s.Organisation} {
		t.Setenv(name, value)
	}
	c, err := client.New(client.Server{URL: s.URL, Token: s.Token, CA: s.CA})
	if err != nil {
		t.Fatal(err)
	}
	return console{Client: c, organisation: s.Organisation}
}

func (c console) run(ctx context.Context, in io.Reader, args ...string) (code int, out string) {
	var text bytes.Buffer
	g := &cli.Globals{In: in, Out: &text, Err: &text, Version: "test", Now: time.Now}
	code = cli.Run(ctx, g, args)
	return code, text.String()
}

func (c console) findStack(t *testing.T, name string) v1.Stack {
	t.Helper()
	var s v1.Stack
	if err := c.Ask(t.Context(), v1.FindStack{Organisation: c.organisation, Name: name}, &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func (c console) isLocked(t *testing.T, s v1.Stack) bool {
	t.Helper()
	var l v1.Locking
	if err := c.Ask(t.Context(), v1.ShowLock{Stack: s.ID}, &l); err != nil {
		t.Fatal(err)
	}
	return l.Lock != nil
}

// TestPushInterrupted checks that an interrupted upload releases its lock and writes nothing.
func TestPushInterrupted(t *testing.T) {
	c := newConsole(t)
	if code, out := c.run(t.Context(), nil, "stack", "create", "network"); code != 0 {
		t.Fatal(out)
	}
	s := c.findStack(t, "network")
	ctx, interrupt := context.WithCancel(t.Context())
	in, never := io.Pipe()
	ended := make(chan string, 1)
	go func() {
		code, out := c.run(ctx, in, "state", "push", "network", "-")
		ended <- fmt.Sprint(code, " ", out)
	}()
	if _, err := io.WriteString(never, `{"version":4,"serial":1,`); err != nil { // the lock is held once the command reads this
		t.Fatal(err)
	}
	if !c.isLocked(t, s) {
		t.Error("the stack is not locked during the push")
	}
	interrupt()
	if got := <-ended; !strings.HasPrefix(got, "1 assize: error: interrupted while waiting for") {
		t.Error(got)
	}
	never.Close()
	if c.isLocked(t, s) {
		t.Error("the lock was left behind")
	}
	if err := c.Ask(t.Context(), v1.CurrentState{Stack: s.ID}, nil); err == nil {
		t.Error("a state was written")
	}
}

// TestImportInterrupted checks that a repeatedly interrupted import completes, imports each state once
// and leaves no lock.
func TestImportInterrupted(t *testing.T) {
	c := newConsole(t)
	const states = 12
	dir := t.TempDir()
	var list strings.Builder
	for i := range states {
		path := filepath.Join(dir, fmt.Sprint(i))
		text := fmt.Sprintf(`{"version":4,"terraform_version":"1.12.6","serial":%d,"lineage":"l-%d","outputs":{},"resources":[],"check_results":%q}`,
			i+10, i, strings.Repeat("x", i<<14))
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&list, "stack-%d %s\n", i, path)
	}
	file := filepath.Join(dir, "list")
	if err := os.WriteFile(file, []byte(list.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	interrupted, random := 0, rand.New(rand.NewPCG(1, 0))
	for try := 0; ; try++ {
		after := time.Duration((30+random.IntN(150))*(try+1)/2) * time.Millisecond
		if try == 20 {
			after = time.Minute
		}
		ctx, cancel := context.WithTimeout(t.Context(), after)
		code, out := c.run(ctx, nil, "state", "import", "--list", file)
		cancel()
		if code == 0 {
			if n := strings.Count(out, "imported, serial") + strings.Count(out, "there already, serial"); n != states {
				t.Errorf("%d states were imported or already present: %s", n, out)
			}
			break
		}
		interrupted++
		if try == 20 {
			t.Fatal(out)
		}
	}
	t.Logf("interrupted %d times", interrupted)
	for i := range states {
		s := c.findStack(t, fmt.Sprint("stack-", i))
		n := 0
		for v, err := range client.All[v1.StateVersion](t.Context(), c.Client, func(p v1.Paging) httpbind.Request {
			return v1.ListStateVersions{Stack: s.ID, Paging: p}
		}) {
			if err != nil || v.Serial != int64(i+10) || v.Lineage != fmt.Sprint("l-", i) {
				t.Errorf("%+v %v", v, err)
			}
			n++
		}
		if n != 1 || c.isLocked(t, s) {
			t.Errorf("%s has %d versions; locked: %v", s.Name, n, c.isLocked(t, s))
		}
	}
}
