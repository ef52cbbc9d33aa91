package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	apiclient "github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
)

const runsPerAgent, runsPerStack = 20, 10

// A scaleTest is two replicas with a busy and a quiet organisation, each with an agent pool.
type scaleTest struct {
	replicas  [2]*server
	ctx       context.Context
	fail      context.CancelCauseFunc
	agents    sync.WaitGroup
	sandboxes sync.Map // attempt -> channel that closes when its runner ends
	serials   sync.Map // stack -> *atomic.Int64
	applies   atomic.Int64
}

// measureAgents drives n runs through n/20 agents. Its baseline has a twenty-fifth of both.
func measureAgents(dir, bin string, n, _ int) (string, error) {
	var b strings.Builder
	b.WriteString("\nEach row is one run of the workload. Every run had three attempts, one apply grant and one new state.\n\n" +
		"| runs | agents | wall s | runs/s | server CPU ms/run | Postgres CPU ms/run | database KB/run | replica peak MB | " +
		"busy run, p50 s | quiet run, p50 s | quiet run, max s |\n|" + strings.Repeat("---:|", 11) + "\n")
	for _, runs := range []int{max(n/25, runsPerAgent), n} {
		if err := withReplicas(filepath.Join(dir, "agents"), filepath.Join(bin, "assize"), func(t *scaleTest) error { return t.measureScale(&b, runs) }); err != nil {
			return "", err
		}
	}
	return b.String(), nil
}

func withReplicas(dir, program string, do func(*scaleTest) error) (err error) {
	defer os.RemoveAll(dir)
	t, env := &scaleTest{}, os.Environ()
	for i, data := range []string{dir, filepath.Join(dir, "second")} {
		cmd := exec.Command(program, "server", "--run-capacity=0")
		cmd.Env = env
		if t.replicas[i], err = startServerCommand(cmd, data); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, t.replicas[i].stop()) }()
		database, err := t.replicas[0].databaseURL("postgres")
		if err != nil {
			return err
		}
		t.replicas[i].token = t.replicas[0].token
		env = append(env, "DATABASE_URL="+database, "ASSIZE_ARTIFACTS="+filepath.Join(dir, "artifacts"), "ASSIZE_ARTIFACT_KEY_FILE="+filepath.Join(dir, "artifact-key"))
	}
	t.ctx, t.fail = context.WithCancelCause(context.Background())
	defer t.agents.Wait()
	defer t.fail(nil)
	return do(t)
}

// prepareOrganisation creates an organisation with a pool and n stacks, and returns an agent token.
func (t *scaleTest) prepareOrganisation(name string, n int) (token string, stacks []string, err error) {
	c := t.replicas[0].newClient()
	errOrganisation := c.createOrganisation(name)
	pool, errPool := parseJSON[v1.AgentPool](c.post("/v1/organisations/"+name+"/agent-pools", `{"name":"pool","all_stacks":true}`))
	created, err := parseJSON[v1.AgentToken](c.post("/v1/agent-pools/"+pool.ID+"/tokens", "{}"))
	err = cmp.Or(errOrganisation, errPool, err)
	for err == nil && len(stacks) < n {
		var d document
		d, err = readDocument(c.post("/api/v2/organizations/"+name+"/workspaces", fmt.Sprintf(
			`{"data":{"type":"workspaces","attributes":{"name":"s%d","execution-mode":"agent","agent-pool-id":%q}}}`, len(stacks), pool.ID)))
		stacks = append(stacks, d.Data.ID)
	}
	return created.Token, stacks, err
}

// startAgents runs the agent's own loop n times, each with one slot and its own connections.
func (t *scaleTest) startAgents(claiming context.Context, token string, n int) {
	for i := range n {
		s, name := t.replicas[i%2], fmt.Sprint("agent-", i)
		t.agents.Go(func() {
			c, err := apiclient.New(apiclient.Server{URL: s.url, Token: token, CA: s.authorityFile()})
			if err == nil {
				e := executor.Executor{Queue: executor.Remote{Client: c}, Backend: simulatedBackend{t, s.newClient(), name}, Bootstrap: attempt.Bootstrap{Server: s.url},
					Worker: attempt.Worker{Name: name, Host: name, Placement: executor.Platform, Capacity: 1, Timeout: 3600},
					Log:    slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))}
				err = e.Run(t.ctx, claiming)
			}
			if err != nil {
				t.fail(err)
			}
		})
	}
}

// queueRuns creates n runs. Those of a stack share one configuration.
func (t *scaleTest) queueRuns(stacks []string, n int) {
	const clients = 8
	var creating sync.WaitGroup
	for first := range clients {
		creating.Go(func() {
			c := t.replicas[first%2].newClient()
			for i := first; i < len(stacks); i += clients {
				_, err := c.startRun(stacks[i], map[string]string{"main.tf": smallStack})
				for j := i + len(stacks); j < n && err == nil; j += len(stacks) {
					_, err = c.post("/v1/stacks/"+stacks[i]+"/runs", `{"auto_apply":true}`)
				}
				if err != nil {
					t.fail(err)
					return
				}
			}
		})
	}
	creating.Wait()
}

// probeLatency applies one run after another to a stack until n other runs have been applied.
func (t *scaleTest) probeLatency(stack string, n int) (took []time.Duration, err error) {
	c, progress := t.replicas[1].newClient(), time.Now()
	for others := 0; others < n && err == nil; {
		r, errStart := c.startRun(stack, map[string]string{"main.tf": smallStack})
		err = errStart
		if err == nil {
			err = c.awaitApplied(r)
		}
		took = append(took, time.Since(r.Created))
		time.Sleep(time.Second)
		if now := int(t.applies.Load()) - len(took); now > others {
			others, progress = now, time.Now()
		} else if time.Since(progress) > 3*time.Minute {
			err = fmt.Errorf("stalled after %d of %d runs", others, n)
		}
		err = cmp.Or(context.Cause(t.ctx), err)
	}
	return took, err
}

func (t *scaleTest) measureScale(out io.Writer, n int) error {
	busyToken, busy, errBusy := t.prepareOrganisation("busy", n/runsPerStack)
	quietToken, quiet, errQuiet := t.prepareOrganisation("quiet", 1)
	before, err := t.readUsage()
	if err := cmp.Or(errBusy, errQuiet, err); err != nil {
		return err
	}
	claiming, drain := context.WithCancel(t.ctx)
	defer drain()
	start := time.Now()
	t.queueRuns(busy, n)
	t.startAgents(claiming, busyToken, n/runsPerAgent)
	t.startAgents(claiming, quietToken, 1)
	took, err := t.probeLatency(quiet[0], n)
	drain()
	if err != nil {
		return err
	}
	t.agents.Wait()
	wall, total := time.Since(start).Seconds(), float64(n+len(took))
	after, errUsage := t.readUsage()
	median, errVerify := t.verifyRuns(n + len(took))
	first, errFirst := peakMemory(t.replicas[0].cmd.Process.Pid)
	second, errSecond := peakMemory(t.replicas[1].cmd.Process.Pid)
	longest := slices.Max(took).Seconds()
	fmt.Fprintf(out, "| %d | %d | %.0f | %.1f | %.1f | %.1f | %.0f | %.0f | %.1f | %.1f | %.1f |\n", n, n/runsPerAgent, wall, total/wall,
		milliseconds(after.servers-before.servers)/total, milliseconds(after.postgres-before.postgres)/total, float64(after.bytes-before.bytes)/1e3/total,
		float64(max(first, second))/1e6, median, percentile(took, 50).Seconds(), longest)
	if n >= 1000 && longest > median/2 { // a smaller backlog ends too soon to compare
		err = fmt.Errorf("a quiet organisation's run took %.1f s; the busy one's median is %.1f s", longest, median)
	}
	return cmp.Or(context.Cause(t.ctx), errUsage, errVerify, errFirst, errSecond, err)
}

func (t *scaleTest) queryDatabase(sql string, into ...any) error {
	url, err := t.replicas[0].databaseURL("postgres")
	if err != nil {
		return err
	}
	conn, err := pgx.Connect(t.ctx, url)
	if err != nil {
		return err
	}
	defer conn.Close(t.ctx)
	return conn.QueryRow(t.ctx, sql).Scan(into...)
}

// verifyRuns checks that no run was lost or duplicated, and returns the busy runs' median seconds.
func (t *scaleTest) verifyRuns(n int) (median float64, err error) {
	var got []int
	err = t.queryDatabase(`SELECT ARRAY[(SELECT count(*) FROM runs), (SELECT count(*) FROM runs WHERE stage = 'applied'), (SELECT count(*) FROM state_versions),
			count(granted_at), count(*), count(cleaned_at)],
		(SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY extract(epoch FROM ended_at - created_at))
			FROM runs WHERE organisation = (SELECT id FROM organisations WHERE name = 'busy')) FROM run_attempts`, &got, &median)
	got = append(got, int(t.applies.Load()))
	if want := []int{n, n, n, n, 3 * n, 3 * n, n}; err == nil && !slices.Equal(got, want) {
		err = fmt.Errorf("runs, applied runs, states, grants, attempts, cleanups and executed applies: got %d, want %d", got, want)
	}
	return median, err
}

type scaleUsage struct {
	servers, postgres time.Duration // of CPU
	bytes             int64         // of the database
}

// readUsage reads /proc. Postgres is the postmaster with its live and ended children.
func (t *scaleTest) readUsage() (u scaleUsage, err error) {
	var postmaster int
	err = t.queryDatabase(`SELECT pg_database_size(current_database()), split_part(pg_read_file('postmaster.pid'), E'\n', 1)::int`, &u.bytes, &postmaster)
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range files {
		text, _ := os.ReadFile(file) // the process may have ended
		fields := strings.Fields(string(text))
		if len(fields) < 17 {
			continue
		}
		field := func(i int) int { n, _ := strconv.Atoi(fields[i-1]); return n } // numbered as in proc(5)
		const tick = 10 * time.Millisecond
		switch pid, own := field(1), field(14)+field(15); {
		case pid == t.replicas[0].cmd.Process.Pid || pid == t.replicas[1].cmd.Process.Pid:
			u.servers += time.Duration(own) * tick
		case pid == postmaster || field(4) == postmaster:
			u.postgres += time.Duration(own+field(16)+field(17)) * tick
		}
	}
	return u, err
}
