//go:build integration

package artifact

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/s3"
)

// TestKilled checks that acknowledged artifacts are readable after the writer is killed, and that
// partial ones are not.
func TestKilled(t *testing.T) {
	s := newTreeStore(t, mustRing(t, writerKey))
	reported := 0
	for i := range 8 {
		for _, digest := range killedWriter(t, s.dir, time.Duration(100+13*i)*time.Millisecond) {
			reported++
			if _, err := getText(t, s, Name{Kind: "state", Owner: "stk_1", Digest: digest}); err != nil {
				t.Error(err)
			}
		}
	}
	v, err := s.Verify(t.Context(), func(err error) { t.Error(err) })
	if err != nil || !v.Whole() || v.Artifacts < reported || reported == 0 {
		t.Errorf("%+v, %v; %d writes were acknowledged", v, err, reported)
	}
	// A day later, only the partial artifacts are swept.
	later := time.Now().Add(24 * time.Hour)
	everybody := func(context.Context, Name) (bool, error) { return true, nil }
	if _, err := s.Sweep(t.Context(), later, 2*time.Hour, everybody); err != nil {
		t.Fatal(err)
	}
	after, err := s.Verify(t.Context(), func(err error) { t.Error(err) })
	if err != nil || after.Artifacts != v.Artifacts || after.Unreferenced != 0 || slices.ContainsFunc(listKeys(t, s), unfinished().MatchString) {
		t.Errorf("%+v, %v; there were %d artifacts, and now there is %q", after, err, v.Artifacts, listKeys(t, s))
	}
}

func killedWriter(t *testing.T, dir string, after time.Duration) (reported []string) {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), writer+"="+dir)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewReader(out)
	time.AfterFunc(after, func() { cmd.Process.Kill() })
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			break // a line that was cut short acknowledges nothing
		}
		reported = append(reported, strings.TrimSpace(line))
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != -1 {
		t.Fatalf("the writer was not killed: %v", err)
	}
	return reported
}

// TestFullDisk uses a file size limit, which fails a write midway as a full disk does.
func TestFullDisk(t *testing.T) {
	s := newTreeStore(t, mustRing(t, writerKey))
	before := putState(t, s, "before")
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), limited+"="+s.dir)
	out, err := cmd.Output()
	if err != nil || string(out) != "unavailable, file too large: true, told where: false\n" {
		t.Errorf("%q, %v", out, err)
	}
	if got := listKeys(t, s); len(got) != 2 {
		t.Errorf("left behind: %q", got)
	}
	if got, err := getText(t, s, before); err != nil || got != "before" {
		t.Errorf("%q, %v", got, err)
	}
}

// TestLargeArtifact writes and reads 300 MB with only a few segments in memory.
func TestLargeArtifact(t *testing.T) {
	checkLargeArtifact(t, newTreeStore(t, mustRing(t, NewKey())), 300<<20, 32<<20)
}

// TestLargeArtifactInBucket runs the S3 server in another process, because it holds objects in memory.
func TestLargeArtifactInBucket(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test")
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), server+"=1")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer cmd.Process.Kill()
	url, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	b, err := s3.Open(t.Context(), s3.Location{Bucket: "assize", Region: "nowhere", Endpoint: strings.TrimSpace(url)})
	if err != nil {
		t.Fatal(err)
	}
	s := New(b, mustRing(t, NewKey()))
	defer s.Close()
	checkLargeArtifact(t, s, 128<<20, 96<<20)
}

// checkLargeArtifact stores and reads size bytes with at most budget bytes of memory.
func checkLargeArtifact(t *testing.T, s *Store, size int64, budget uint64) {
	t.Helper()
	peak := watchMemory(t)
	name, n, err := s.Add(t.Context(), "state", "stk_1", io.LimitReader(&endless{}, size))
	if err != nil || n != size {
		t.Fatalf("%d, %v", n, err)
	}
	r, err := s.Open(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if n, err := io.Copy(io.Discard, r); err != nil || n != size {
		t.Fatalf("%d, %v", n, err)
	}
	if got := peak(); got > budget {
		t.Errorf("took %d MB of memory, want at most %d", got>>20, budget>>20)
	}
}

// endless is an infinite reader in which no two megabytes are equal.
type endless struct{ n int }

var line = bytes.Repeat([]byte("a state of many resources, "), 40)

func (e *endless) Read(p []byte) (int, error) {
	n := copy(p, line)
	e.n++
	copy(p, fmt.Sprint(e.n))
	return n, nil
}

// watchMemory returns a function that reports this process's peak memory growth, including garbage.
func watchMemory(t *testing.T) func() uint64 {
	t.Helper()
	used := func() uint64 {
		m := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
		metrics.Read(m)
		return m[0].Value.Uint64() - m[1].Value.Uint64()
	}
	debug.FreeOSMemory() // memory of earlier tests would hide the growth
	base, peak := used(), uint64(0)
	done, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-done:
				return
			case <-time.After(2 * time.Millisecond):
				peak = max(peak, used())
			}
		}
	}()
	return func() uint64 {
		close(done)
		<-stopped
		t.Logf("%d MB at first, %d MB at most", base>>20, peak>>20)
		return peak - min(peak, base)
	}
}
