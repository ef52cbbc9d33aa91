//go:build integration

package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	apiclient "github.com/assize-iac/assize/api/client"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/tooltest"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// A replicaPair is two servers on one Postgres, any of which can be killed and restarted.
type replicaPair struct {
	t        *testing.T
	dir      string
	postgres *cluster.Cluster
	servers  [2]*site
	clients  [2]*apiclient.Client
	requests atomic.Int64
}

func newReplicaPair(t *testing.T, flags ...string) *replicaPair {
	dir, err := os.MkdirTemp("", "assize-replicas-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	p := &replicaPair{t: t, dir: dir}
	if err := os.Chmod(dir, 0o711); err != nil {
		t.Fatal(err)
	}
	if err := p.startPostgres(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.postgres.Stop() })
	env := []string{"DATABASE_URL=" + p.databaseURL(), "ASSIZE_ARTIFACT_KEY=" + artifact.NewKey(), "ASSIZE_ARTIFACTS=" + dir + "/artifacts"}
	for i := range p.servers {
		data := fmt.Sprint(dir, "/replica", i)
		s := &site{data: data, flags: flags, env: env, host: "localhost:0", ca: data + "/ca.pem", log: data + ".log"}
		if err := s.start(); err != nil {
			t.Fatal(err)
		}
		p.servers[i] = s
		t.Cleanup(func() { p.stopServer(s) })
		token, err := os.ReadFile(dir + "/replica0/admin-token")
		s.token = strings.TrimSpace(string(token))
		if err == nil {
			p.clients[i], err = apiclient.New(apiclient.Server{URL: "https://" + s.host, Token: s.token, CA: s.ca})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return p
}

func (p *replicaPair) stopServer(s *site) {
	if err := s.stop(); err != nil {
		p.t.Error(err)
	}
	boxes, names := sandboxesOf(s)
	for _, name := range names {
		_ = boxes.Delete(context.Background(), name)
	}
	if log, _ := os.ReadFile(s.log); p.t.Failed() {
		problems := slices.DeleteFunc(slices.Collect(bytes.Lines(log)), func(line []byte) bool { return bytes.Contains(line, []byte("level=INFO")) })
		p.t.Logf("%s:\n%s", filepath.Base(s.log), lastBytes(bytes.Join(problems, nil), 4<<10))
	}
}

func sandboxesOf(s *site) (*sandbox.Local, []string) {
	boxes := sandbox.New(sandbox.Options{Dir: daemon.SandboxDir(s.data)})
	names, _ := boxes.List(context.Background())
	return boxes, names
}

func (p *replicaPair) databaseURL() string {
	return "host=" + p.dir + "/socket user=postgres dbname=postgres"
}

// startPostgres also points a link at the socket directory, which changes with each start.
func (p *replicaPair) startPostgres() error {
	bin, errBin := tooltest.Join("postgres")
	programs, err := cluster.Find(bin)
	if err := cmp.Or(errBin, err); err != nil {
		return err
	}
	started, err := cluster.Start(p.t.Context(), programs, p.dir+"/postgres")
	if err != nil {
		return err
	}
	p.postgres = started
	config, err := pgx.ParseConfig(started.URL("postgres"))
	if err != nil {
		return err
	}
	_ = os.Remove(p.dir + "/socket")
	return os.Symlink(config.Host, p.dir+"/socket")
}

// killVictim sends SIGKILL to a victim and restarts it if necessary. It reports whether there was one.
func (p *replicaPair) killVictim(victim string, random *rand.Rand) bool {
	var err error
	switch victim {
	case "server":
		err = killAndRestart(p.servers[random.IntN(2)])
	case "both servers":
		err = killAndRestart(p.servers[:]...)
	case "backend": // Postgres recovers by itself
		(&site{data: p.dir}).killProcess(victim, random)
	case "postgres":
		(&site{data: p.dir}).killProcess(victim, random)
		p.postgres.Stop()
		err = p.startPostgres()
	case "runner": // its supervisor, or any process below it
		pids := p.supervisorPIDs()
		for i := 0; i < len(pids); i++ {
			pids = append(pids, childPIDs(pids[i])...)
		}
		return len(pids) > 0 && syscall.Kill(pids[random.IntN(len(pids))], syscall.SIGKILL) == nil
	}
	if err != nil {
		p.t.Errorf("after killing %s: %v", victim, err)
	}
	return true
}

func killAndRestart(servers ...*site) (err error) {
	for _, s := range servers {
		_ = s.process.Process.Kill()
		_ = s.wait()
	}
	for _, s := range servers {
		err = errors.Join(err, retryFor(stuckAfter, s.start)) // Postgres may be recovering
	}
	return err
}

func (p *replicaPair) supervisorPIDs() (pids []int) {
	for _, s := range p.servers {
		boxes, names := sandboxesOf(s)
		for _, name := range names {
			if status, _ := boxes.Inspect(p.t.Context(), name); status.State == sandbox.Running && status.PID > 1 {
				pids = append(pids, status.PID)
			}
		}
	}
	return pids
}

// callAPI sends requests to the replicas in turn.
func (p *replicaPair) callAPI(in httpbind.Request, out any) error {
	return p.clients[p.requests.Add(1)%2].Ask(p.t.Context(), in, out)
}

// retryFor returns do's last error if it does not succeed within limit.
func retryFor(limit time.Duration, do func() error) error {
	for deadline := time.Now().Add(limit); ; time.Sleep(100 * time.Millisecond) {
		if err := do(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
