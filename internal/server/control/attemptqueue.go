package control

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A Queue gives workers access to the attempts of the server, or to those of one agent pool.
type Queue struct {
	c           *Control
	pool, token string // the IDs of the agent pool and of its token
}

// Queue returns the server's own queue.
func (c *Control) Queue() Queue { return Queue{c: c} }

// AgentQueue returns the queue of an agent token's pool.
func (c *Control) AgentQueue(ctx context.Context, shown string) (Queue, error) {
	token, err := identity.ParseToken(shown)
	if err != nil {
		return Queue{}, err
	}
	pool, id, err := c.store.AuthenticateAgent(ctx, token)
	if err != nil {
		return Queue{}, err
	}
	return Queue{c, pool, id}, nil
}

var labelPattern = lazy.Regexp(`^\PC+$`)

func invalidLabel(text string) bool { return len(text) > 255 || !labelPattern().MatchString(text) }

func validateAgent(p attempt.Poll) error {
	switch w := p.Worker; {
	case w.Protocol != attempt.Protocol:
		return problem.New(api.Refused, "agent version %.40q uses protocol %d, but the server needs %d", w.Version, w.Protocol, attempt.Protocol).
			WithHint("install assize %s on the agent", executable.Build())
	case slices.ContainsFunc([]string{w.Name, w.Version, w.Process, w.Host, w.Placement, p.Digest}, invalidLabel):
		return problem.New(api.Refused, "invalid agent: its name and identifiers must be 1 to 255 bytes of printable text")
	case w.Capacity < 1 || w.Capacity > attempt.CapacityMax || w.Timeout < 1 || w.Timeout > 7*24*3600:
		return problem.New(api.Refused, "invalid agent: --run-capacity must be 1 to %d, and --run-timeout 1s to 168h", attempt.CapacityMax)
	}
	return nil
}

// Poll implements [attempt.Poll].
func (q Queue) Poll(ctx context.Context, p attempt.Poll) (attempt.Assignments, error) {
	w := postgres.Worker{Worker: p.Worker, Pool: q.pool, Token: q.token}
	if q.pool == "" {
		q.c.store.ReportExecutor(w)
		select {
		case <-q.c.runs.Stopping:
			p.Draining = true
		default:
		}
		return q.awaitAssignments(ctx, w, p, time.Second, nil)
	}
	err := validateAgent(p)
	if err == nil {
		err = q.c.store.RegisterAgent(ctx, w, p.Draining)
	}
	if err != nil {
		return attempt.Assignments{}, err
	}
	interval := time.Minute
	if len(p.Known) > 0 || w.Process != w.Host {
		interval = q.c.store.PollInterval()
	}
	return q.awaitAssignments(ctx, w, p, interval, q.c.runs.Stopping)
}

// awaitAssignments is a worker's long poll for attempts. A queue's idle workers on this replica form a line, and only
// the first worker in that line watches the queue, so a new attempt wakes only one worker.
func (q Queue) awaitAssignments(ctx context.Context, w postgres.Worker, p attempt.Poll, interval time.Duration, stopping <-chan struct{}) (attempt.Assignments, error) {
	topics := []string{w.HostKey()}
	for _, known := range p.Known {
		topics = append(topics, postgres.AttemptTopic(known.Run))
	}
	changed, stop := q.c.store.Listen(topics...)
	defer stop()
	line, leave := q.c.idleWorkers.joinQueue(q.pool, w.Placement)
	defer leave()
	var queued <-chan struct{} // queued signals new attempts. It is nil until this worker is first in the line of idle workers.
	for expired := time.After(10 * time.Second); ; {
		items, free, err := q.assignAttempts(ctx, w, p)
		same := slices.EqualFunc(items, p.Known, func(a attempt.Assignment, known attempt.Progress) bool { return a.Progress == known })
		out, front := attempt.Assignments{Items: items}, line
		if err != nil || !same || p.NoWait || queued != nil && !free {
			return out, err
		}
		if !free || queued != nil {
			front = nil
		}
		select {
		case front <- struct{}{}:
			wake, stop := q.c.store.Listen(postgres.QueueTopic(q.pool))
			defer func() { stop(); <-front }()
			queued, interval = wake, time.Second
		case <-queued:
		case <-changed:
		case <-time.After(q.c.store.PollDelay(interval)):
		case <-expired:
			return out, nil
		case <-stopping:
			return out, nil
		case <-ctx.Done():
			return out, nil
		}
	}
}

// assignAttempts returns a worker's attempts, and claims another if it has a free slot.
func (q Queue) assignAttempts(ctx context.Context, w postgres.Worker, p attempt.Poll) (items []attempt.Assignment, free bool, err error) {
	items, leases, err := q.c.store.Assignments(ctx, w, p.Digest, !p.Draining)
	if err != nil || p.Draining || leases >= w.Capacity || slices.ContainsFunc(items, func(a attempt.Assignment) bool { return a.New }) {
		return items, false, err
	}
	if q.c.StorageLow() {
		return items, false, nil
	}
	a, err := q.c.store.Claim(ctx, w, p.Digest)
	if a.ID != "" {
		items = append(items, attempt.Assignment{Progress: attempt.Progress{Attempt: a.ID, Run: a.Run}, Organisation: a.Organisation, Phase: a.Phase, Deadline: a.Deadline, New: true})
	}
	return items, true, err
}

// Leave implements [attempt.Leave].
func (q Queue) Leave(ctx context.Context, l attempt.Leave) error {
	return q.c.store.HandOver(ctx, postgres.Worker{Worker: l.Worker, Pool: q.pool})
}

// Report implements [attempt.Report].
func (q Queue) Report(ctx context.Context, r attempt.Report) error {
	switch {
	case r.Process == "":
	case r.Event == attempt.Created && !invalidLabel(r.Detail):
		return q.c.store.RecordSandbox(ctx, q.pool, r)
	case r.Event == attempt.Lost || r.Event == attempt.Failed:
		a, err := q.c.store.ClaimedAttempt(ctx, q.pool, r.Process, r.Attempt)
		if err == nil {
			err = q.c.store.LoseAttempt(ctx, a, r.Event == attempt.Failed, r.Detail)
		}
		if errors.Is(err, postgres.ErrAttemptOver) {
			return nil
		}
		return err
	case r.Event == attempt.Stopped || r.Event == attempt.Vacated || r.Event == attempt.Deleted:
		a, err := q.c.store.Release(ctx, q.pool, r)
		if a.Leased && q.c.runs.Observe != nil {
			q.c.runs.Observe(a)
		}
		return err
	}
	return problem.New(api.Invalid, "invalid report of sandbox event %.40q", r.Event)
}

// Requirements implements [attempt.ShowRequirements].
func (q Queue) Requirements(ctx context.Context, in attempt.ShowRequirements) (out attempt.Requirements, err error) {
	a, err := q.c.store.ClaimedAttempt(ctx, q.pool, "", in.Attempt)
	if err != nil {
		return out, err
	}
	r, err := q.c.store.AttemptRun(ctx, a)
	if err == nil {
		r, err = q.c.storeToolChoice(ctx, a, r)
	}
	if err != nil {
		return out, err
	}
	out.Tool, out.Choice = attempt.Pin{Name: r.Tool.Name, Version: r.Tool.Version, Digest: r.Tool.Digest, Archive: r.ToolArchive}, r.ToolChoice
	packages, err := q.c.store.AttemptProviders(ctx, a)
	for _, p := range packages {
		out.Providers = append(out.Providers, p.Digest)
	}
	return out, err
}

// OpenProvider implements [attempt.OpenProvider].
func (q Queue) OpenProvider(ctx context.Context, in attempt.OpenProvider) (io.ReadCloser, error) {
	a, err := q.c.store.ClaimedAttempt(ctx, q.pool, "", in.Attempt)
	if err != nil {
		return nil, err
	}
	return q.c.OpenProvider(ctx, a, in.Digest)
}

// PinTool implements [attempt.PinTool].
func (q Queue) PinTool(ctx context.Context, in attempt.PinTool) error {
	a, err := q.c.store.ClaimedAttempt(ctx, q.pool, "", in.Attempt)
	if err != nil {
		return err
	}
	return q.c.pinTool(ctx, a, in, q.pool == "")
}

var pinPattern = lazy.Regexp(`^(tofu|terraform) \d[\w.+-]{0,99} \w{0,40} sha256:[0-9a-f]{64} (sha256:[0-9a-f]{64})?$`)

// PinTool records the tool that an attempt's run must keep using, and pins the checksum of the tool's release for the
// run's stack.
func (c *Control) PinTool(ctx context.Context, a postgres.Attempt, in attempt.PinTool) error {
	return c.pinTool(ctx, a, in, false)
}

// pinTool records the tool of an attempt's run, and the checksum of the tool's release. If global is true, the checksum
// applies to all stacks. Only the server's own downloads are global, because agents and runners must not set checksums
// for other stacks.
func (c *Control) pinTool(ctx context.Context, a postgres.Attempt, in attempt.PinTool, global bool) error {
	release, tool := in.Name+" "+in.Version+" "+in.Platform, api.Tool{Name: in.Name, Version: in.Version, Digest: in.Digest}
	if !pinPattern().MatchString(release + " " + in.Digest + " " + in.Archive) {
		return problem.New(api.Invalid, "invalid tool: must have a name, a version and a digest")
	}
	if in.Archive != "" {
		if !global {
			release += " for " + a.Stack
		}
		if err := c.store.PinRelease(ctx, release, in.Archive); err != nil {
			return err
		}
	}
	_, err := c.store.ChangeAttempt(ctx, a, func(r *postgres.Run, _ run.Actor) error {
		if r.Tool.Digest != "" && r.Tool != tool {
			return problem.New(api.Conflict, "the run's tool is already pinned")
		}
		r.Tool, r.ToolArchive = tool, in.Archive
		return nil
	})
	return err
}
