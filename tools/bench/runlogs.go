package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// runScript runs a shell script in the apply of a new stack, and follows the log.
func (c *client) runScript(name, script string, receive func([]byte)) error {
	stack, err := c.createStack(organisation, name)
	if err != nil {
		return err
	}
	r, err := c.startRun(stack, map[string]string{"main.tf": fmt.Sprintf("resource \"terraform_data\" \"a\" {\nprovisioner \"local-exec\" { command = %q }\n}\n", script)})
	if err != nil {
		return err
	}
	if err := c.followLog(r.ID, "apply", receive); err != nil {
		return err
	}
	return c.awaitApplied(r)
}

// measureLogLatency times n lines from a provisioner to a client.
func (s *server) measureLogLatency(out io.Writer, n int) error {
	stamp := regexp.MustCompile(`time=(\d+);`)
	var log []byte
	var delays []time.Duration
	err := s.newClient().runScript("latency", fmt.Sprintf("for i in $(seq %d); do date '+time=%%s%%N;'; sleep 0.02; done", n), func(text []byte) {
		log = append(log, text...)
		for _, match := range stamp.FindAllSubmatch(log, -1)[len(delays):] {
			written, _ := strconv.ParseInt(string(match[1]), 10, 64)
			delays = append(delays, time.Since(time.Unix(0, written)))
		}
	})
	if err != nil || len(delays) != n {
		return cmp.Or(err, fmt.Errorf("received %d of %d log lines", len(delays), n))
	}
	fmt.Fprintf(out, "| Log latency, p99 of %d lines | %.0f ms | under 300 ms |\n", n, milliseconds(percentile(delays, 99)))
	return nil
}

// measureLargeLog checks 50 lines of 1 MB. They go straight to the tool's standard
// output, because the tool reformats a provisioner's.
func (s *server) measureLargeLog(out io.Writer) error {
	const script = `for i in $(seq 10 59); do seq -s ' ' "$i"0000000 "$i"0099999; done >/tmp/log; cat /tmp/log >>/proc/$PPID/fd/1`
	var want, got []byte
	for line := int64(10); line < 60; line++ {
		for i := range int64(100_000) {
			want = append(strconv.AppendInt(want, line*10_000_000+i, 10), ' ')
		}
		want[len(want)-1] = '\n'
	}
	start := time.Now()
	if err := s.newClient().runScript("large", script, func(text []byte) { got = append(got, text...) }); err != nil {
		return err
	}
	took := time.Since(start)
	// Every ten seconds the tool writes a progress line to the same stream.
	got = regexp.MustCompile(`(\x1b\[\dm)*terraform_data.a: Still creating.*\n`).ReplaceAll(got, nil)
	if !bytes.Contains(got, want) || !bytes.Contains(got, []byte("Apply complete!")) || len(got) > len(want)+4096 {
		return fmt.Errorf("the log of %d bytes does not match the %d bytes written", len(got), len(want))
	}
	fmt.Fprintf(out, "| Run with a 50 MB log of 1 MB lines | byte-exact, %.1f s | byte-exact |\n", took.Seconds())
	return nil
}

// A simulatedRunner speaks the runner protocol on its own connection, without a sandbox.
type simulatedRunner struct {
	*client
	run    string
	chunks int
	sent   []byte
}

// startRunner queues a run and claims it, as an executor would.
func (c *client) startRunner(store *postgres.Store, i int) (*simulatedRunner, error) {
	stack, err := c.createStack(organisation, fmt.Sprint("runner-", i))
	if err == nil {
		_, err = c.startRun(stack, map[string]string{"main.tf": smallStack})
	}
	if err != nil {
		return nil, err
	}
	r, _, err := c.claimRunner(store, i+1)
	return r, err
}

// claimRunner opens a session for the next attempt.
func (c *client) claimRunner(store *postgres.Store, capacity int) (*simulatedRunner, postgres.Attempt, error) {
	bootstrap, session := mint.RunToken(), mint.RunToken()
	a, err := store.ClaimAttempt(context.Background(), "bench", capacity, time.Hour, bootstrap)
	if err != nil || a.ID == "" {
		return nil, a, cmp.Or(err, errors.New("no attempt is queued"))
	}
	view := &server{url: c.server.url, roots: c.server.roots, token: bootstrap.Reveal()}
	r := &simulatedRunner{client: view.newClient(), run: a.Run}
	body, _ := json.Marshal(attempt.Session{Protocol: attempt.Protocol, Revision: attempt.Revision, Digest: session.Digest(), ToolDigest: mint.RunToken().Digest()})
	if _, err := r.post("/runner/session", string(body)); err != nil {
		return nil, a, err
	}
	view.token = session.Reveal()
	go func() {
		heartbeats := &client{server: view, http: r.http}
		for err := error(nil); err == nil; { // until the attempt ends
			_, err = heartbeats.post("/runner/heartbeat", "{}")
		}
	}()
	return r, a, nil
}

// sendLogChunk sends a 4 KB chunk, then pauses as a real runner does.
func (r *simulatedRunner) sendLogChunk() error {
	chunk := strings.Repeat(fmt.Sprintf("%-70s%9d\n", r.run, r.chunks), 50)
	_, err := r.callAPI(http.MethodPut, fmt.Sprint("/runner/log/", r.chunks), func() io.Reader { return strings.NewReader(chunk) }, int64(len(chunk)))
	r.chunks, r.sent = r.chunks+1, append(r.sent, chunk...)
	time.Sleep(50 * time.Millisecond)
	return err
}

// measureRunners reports the server's peak memory with n runners, each followed by a client.
func (s *server) measureRunners(out io.Writer, n int, while time.Duration) error {
	url, err := s.databaseURL("postgres")
	if err != nil {
		return err
	}
	store, err := postgres.Open(context.Background(), url)
	if err != nil {
		return err
	}
	defer store.Close()
	runners, received, errs := make([]*simulatedRunner, n), make([][]byte, n), make([]error, n)
	var followers sync.WaitGroup
	for i := range n {
		c := s.newClient()
		if runners[i], err = c.startRunner(store, i); err != nil {
			return err
		}
		followers.Go(func() {
			errs[i] = c.followLog(runners[i].run, "plan", func(text []byte) { received[i] = append(received[i], text...) })
		})
	}
	l, err := driveLoad(n, while, func(i int) error { return runners[i].sendLogChunk() })
	for _, r := range runners {
		if err == nil {
			_, err = r.post("/runner/result", `{"outcome":"failed","error":"simulated"}`)
		}
	}
	if err != nil {
		return err
	}
	followers.Wait()
	for i, r := range runners {
		if errs[i] != nil || !bytes.HasPrefix(received[i], r.sent) {
			return cmp.Or(errs[i], fmt.Errorf("the log of %s differs from the chunks sent", r.run))
		}
	}
	peak, err := peakMemory(s.cmd.Process.Pid)
	fmt.Fprintf(out, "| Peak server memory with %d runners and readers, at %.0f chunks/s | %.0f MB | under 300 MB |\n", n, l.rate, float64(peak)/1e6)
	return err
}

// peakMemory returns the largest resident size that a process has had, in bytes.
func peakMemory(pid int) (int64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, value, _ := strings.Cut(string(status), "VmHWM:")
	var kilobytes int64
	_, scanErr := fmt.Sscan(value, &kilobytes)
	return kilobytes << 10, cmp.Or(err, scanErr)
}
