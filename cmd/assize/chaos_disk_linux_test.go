//go:build integration

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sys/unix"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/internal/support/machine"
	"github.com/assize-iac/assize/internal/worker/executor/executortest"
)

// privateMounts marks the copy of the test that has a mount namespace of its own.
const privateMounts = "CHAOS_PRIVATE_MOUNTS"

const chaosLock = "5f0c1b7e-0000-4000-8000-000000000001"

const greedyConfig = `
resource "terraform_data" "first" { input = "created-before" }
resource "terraform_data" "build" {
  depends_on = [terraform_data.first]
  provisioner "local-exec" { command = "head -c 900000000 /dev/zero >image.tar; sleep 600" }
}`

// waitingConfig reports to the test, and waits for its response.
const waitingConfig = `
resource "terraform_data" "a" {
  input = "created-before"
  provisioner "local-exec" {
    interpreter = ["bash", "-c"]
    command     = "exec 3<>/dev/tcp/%s; printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3; read -r <&3"
  }
}`

type diskChaos struct {
	executortest.Target
	t                *testing.T
	site             *site
	random           *rand.Rand
	cloud            string // address
	applying, resume chan struct{}
	sent, saved      int // serials
}

// TestDiskChaos fills the data disk, a private tmpfs: first from a run, then DISK_ROUNDS times from
// outside during an apply and state uploads. No state may be lost, and the same server
// process must work again once space is free.
func TestDiskChaos(t *testing.T) {
	t.Parallel()
	if os.Getenv(privateMounts) == "" {
		repeatWithPrivateMounts(t)
		return
	}
	rounds, seed := envNumber(t, "DISK_ROUNDS", 1), envNumber(t, "SEED", 1)
	t.Logf("DISK_ROUNDS=%d SEED=%d", rounds, seed)
	data := openDir(t)
	requireOK(t, unix.Mount("tmpfs", data, "tmpfs", 0, "size=600m,mode=711"))
	t.Cleanup(func() { _ = unix.Unmount(data, unix.MNT_DETACH) })
	c := &diskChaos{t: t, random: rand.New(rand.NewPCG(uint64(seed), 0)), applying: make(chan struct{}, 1), resume: make(chan struct{})}
	cloud := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { c.applying <- struct{}{}; <-c.resume }))
	t.Cleanup(func() { close(c.resume); cloud.Close() })
	c.cloud = cloud.Listener.Addr().String()
	c.site, c.Target = startHost(t, data, nil, "--allow-network", c.cloud, "--run-capacity", "2")
	c.Ask(t, v1.CreateStack{Organisation: "default", Name: "other"}, new(v1.Stack))
	_, err := c.site.adminRequest("LOCK", "/state/default/other", `{"ID":"`+chaosLock+`"}`)
	requireOK(t, err)

	greedy := c.Start(t, greedyConfig)
	c.requireState(greedy)
	if greedy.Status != "failed" || !strings.Contains(greedy.Error, "nearly full") && greedy.EmergencyState == "" {
		t.Errorf("the run that filled the disk: %+v", greedy.Run)
	}
	requireOK(t, retryFor(time.Minute, c.saveState))
	for round := range rounds {
		c.fillDuringApply(round)
	}
	c.site.verifyIntegrity(t, "default")
	log, _ := os.ReadFile(c.site.log)
	t.Logf("Postgres was restarted %d times", strings.Count(string(log), "Postgres is running again"))
}

func repeatWithPrivateMounts(t *testing.T) {
	self, err := os.Executable()
	requireOK(t, err)
	cmd := exec.CommandContext(t.Context(), self, "-test.v", "-test.run=^"+t.Name()+"$", "-test.timeout=50m")
	cmd.Env = append(os.Environ(), privateMounts+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: unix.CLONE_NEWNS}
	if uid, gid := os.Geteuid(), os.Getegid(); uid != 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWUSER | unix.CLONE_NEWNS, AmbientCaps: []uintptr{unix.CAP_SYS_ADMIN},
			UidMappings: []syscall.SysProcIDMap{{ContainerID: uid, HostID: uid, Size: 1}}, GidMappings: []syscall.SysProcIDMap{{ContainerID: gid, HostID: gid, Size: 1}}}
	}
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	requireOK(t, err)
}

func (c *diskChaos) fillDuringApply(round int) {
	t := c.t
	apply := c.Start(t, fmt.Sprintf(waitingConfig, strings.Replace(c.cloud, ":", "/", 1)))
	apply.Await("the provisioner", func() bool { return len(c.applying) > 0 || apply.Final })
	if apply.Final {
		t.Fatalf("%+v", apply.Run)
	}
	<-c.applying

	c.fillDisk("most", 80<<20) // less than twice the reserve
	queued := c.Start(t, executortest.Succeeds)
	queued.Await("a wait for disk space", func() bool { return strings.Contains(queued.Waiting, "disk") })
	requireOK(t, c.saveState())

	c.fillDisk("rest", 0)
	if round%2 == 0 {
		c.exhaustLog()
	}
	c.resume <- struct{}{}
	attempts, refused := 3+c.random.IntN(10), 0
	if round%10 == 1 || round%10 == 2 { // longer than the server waits for a silent runner
		attempts = 1000
	}
	for range attempts {
		if c.saveState() != nil {
			refused++
		}
		time.Sleep(time.Duration(c.random.IntN(300)) * time.Millisecond)
	}
	freed := time.Now()
	requireOK(t, errors.Join(os.Remove(c.site.data+"/rest"), os.Remove(c.site.data+"/most")))

	var current struct{ Serial int }
	requireOK(t, retryFor(stuckAfter, func() error {
		state, err := c.site.adminRequest("GET", "/state/default/other", "")
		return errors.Join(err, json.Unmarshal(state, &current))
	}))
	if current.Serial < c.saved {
		t.Fatalf("serial %d was acknowledged, but the current one is %d", c.saved, current.Serial)
	}
	requireOK(t, retryFor(stuckAfter, c.saveState))
	c.requireState(apply)
	queued.Ends("applied")
	if queued.Attempts()[0].Started.Before(freed) {
		t.Errorf("a run started on the full disk: %+v", queued.Attempts())
	}
	t.Logf("the apply is %s (emergency state: %t); %d of %d uploads were refused", apply.Status, apply.EmergencyState != "", refused, attempts)
}

// fillDisk takes all but some bytes of the disk.
func (c *diskChaos) fillDisk(name string, leave int64) {
	file, err := os.Create(filepath.Join(c.site.data, name))
	requireOK(c.t, err)
	defer file.Close()
	for block := make([]byte, 1<<20); ; {
		disk, err := machine.StatDisk(c.site.data)
		requireOK(c.t, err)
		if disk.Free <= leave {
			return
		}
		if _, err := file.Write(block); !errors.Is(err, syscall.ENOSPC) {
			requireOK(c.t, err)
		}
	}
}

// exhaustLog makes Postgres need a new log segment, as any busy server soon would. It then panics.
func (c *diskChaos) exhaustLog() {
	ctx := c.t.Context()
	conn, err := pgx.Connect(ctx, cluster.RunningURL(filepath.Join(c.site.data, "postgres"), "postgres"))
	if err != nil {
		return // it has crashed already
	}
	defer conn.Close(ctx)
	for i := 0; i < 100 && err == nil; i++ {
		_, err = conn.Exec(ctx, "SELECT pg_logical_emit_message(true, 'test', 'x'), pg_switch_wal()")
	}
	if err == nil {
		c.t.Error("Postgres never ran out of space")
	}
}

// saveState writes the next state of an unrelated stack.
func (c *diskChaos) saveState() error {
	c.sent++
	_, err := c.site.adminRequest("POST", "/state/default/other?ID="+chaosLock, fmt.Sprintf(`{"version":4,"terraform_version":"1.9.8","serial":%d,"lineage":"chaos","resources":[],`+
		`"outputs":{"o":{"type":"string","value":%q}}}`, c.sent, strings.Repeat("x", c.random.IntN(200_000))))
	if err == nil {
		c.saved = c.sent
	}
	return err
}

// requireState waits for an apply, recovers it if necessary, and looks for its first resource.
func (c *diskChaos) requireState(r *executortest.Run) {
	r.Await("an end", func() bool { return r.Final || r.Status == "uncertain" })
	if r.Status == "uncertain" {
		requireOK(c.t, retryFor(time.Minute, func() error { // until its sandbox has stopped
			var current v1.StateVersion
			_ = c.Client.Ask(c.t.Context(), v1.CurrentState{Stack: r.Stack}, &current) // there may be none
			return c.Client.Ask(c.t.Context(), v1.RecoverRun{Run: r.ID, Reason: "chaos", StateVersion: current.ID, ImportEmergencyState: r.EmergencyState != ""}, nil)
		}))
		r.Ends("failed")
	}
	var saved json.RawMessage
	if err := c.Client.Ask(c.t.Context(), v1.DownloadState{Version: r.StateAfter}, &saved); err != nil || !strings.Contains(string(saved), "created-before") {
		c.t.Fatalf("the run lost its state (%v): %+v\n%s", err, r.Run, r.Log("apply"))
	}
}
