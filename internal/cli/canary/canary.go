// Package canary tests a deployed server by applying a change to one output. It uses only
// public APIs, and reads no state, plan or archive (docs/operations/canary.md).
package canary

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/executor/daytona"
)

const (
	title     = "Assize canary "
	nonceFile = "assize_canary.tf"
)

// A Client calls the server's native API.
type Client interface {
	Ask(ctx context.Context, in httpbind.Request, out any) error
	Address() string
}

// A Canary runs once. Set the exported fields, then call Run.
type Canary struct {
	Want     Requirements
	API      Client
	Stack    string // the ID of the stack to run
	Progress func(step string)

	Repository string       // the ID of the repository in which Author opens a pull request
	Author     forge.Author // nil uploads the configuration
	Daytona    daytona.Options

	evidence Evidence
	run      string
}

// A source is a way to submit the canary's change and approve its run: an upload or a pull request.
type source interface {
	submitChange(ctx context.Context, content []byte) (run string, err error)
	approveRun(ctx context.Context) error
	// confirmResult collects the evidence that is specific to this way of submitting the change, after the apply.
	confirmResult(ctx context.Context) error
	// withdrawChange cleans up after any outcome.
	withdrawChange(ctx context.Context) error
}

// Run returns validated evidence. ctx must have a deadline.
func (c *Canary) Run(ctx context.Context) (*Evidence, error) {
	c.evidence = Evidence{Format: Format, Server: c.API.Address(), Stack: c.Stack, Nonce: strings.ToLower(rand.Text()), Started: time.Now().UTC()}
	var from source = upload{c}
	if c.Author != nil {
		from = pullRequest{c}
	}
	err := c.planRun(ctx, from)
	if err == nil {
		err = c.applyRun(ctx, from)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	if failed := from.withdrawChange(ctx); failed != nil {
		c.Progress("Cannot clean up: " + failed.Error())
		err = cmp.Or(err, failed)
	}
	if err != nil {
		return nil, err
	}
	c.evidence.Finished = time.Now().UTC()
	return &c.evidence, nil
}

func (c *Canary) planRun(ctx context.Context, from source) (err error) {
	e := &c.evidence
	if e.StateBefore, err = c.readState(ctx); err != nil {
		return err
	}
	if c.run, err = from.submitChange(ctx, fmt.Appendf(nil, "output \"assize_canary\" {\n  value = %q\n}\n", e.Nonce)); err != nil {
		return err
	}
	if e.Reviewed, err = c.awaitStatus(ctx, run.StageNeedsApproval); err != nil {
		return err
	}
	return e.checkApproval(c.Want).err()
}

func (c *Canary) applyRun(ctx context.Context, from source) (err error) {
	e := &c.evidence
	var provider *daytona.Backend
	if e.Reviewed.onDaytona() {
		c.Daytona.Region = strings.TrimPrefix(e.Reviewed.Attempts[0].Host, daytona.HostPrefix)
		if provider, err = daytona.New(c.Daytona); err != nil {
			return err
		}
	}
	if err := from.approveRun(ctx); err != nil {
		return err
	}
	if _, err := c.awaitStatus(ctx, run.StageApplied); err != nil {
		return err
	}
	if err := c.awaitCleanup(ctx, provider); err != nil {
		return err
	}
	if e.StateAfter, err = c.readState(ctx); err != nil {
		return err
	}
	if err := from.confirmResult(ctx); err != nil {
		return err
	}
	return e.Validate(c.Want)
}

func callAPI[T any](ctx context.Context, c *Canary, in httpbind.Request) (out T, err error) {
	err = c.API.Ask(ctx, in, &out)
	return out, err
}

func (c *Canary) readState(ctx context.Context) (State, error) {
	v, err := callAPI[v1.StateVersion](ctx, c, v1.CurrentState{Stack: c.Stack})
	if problem.Code(err) == api.NotFound {
		return State{}, nil
	}
	return State{v.ID, v.Lineage, v.Serial}, err
}

func (c *Canary) observeRun(ctx context.Context) (Observation, error) {
	r, errRun := callAPI[v1.Run](ctx, c, v1.ShowRun{Run: c.run})
	attempts, err := callAPI[v1.Attempts](ctx, c, v1.ListAttempts{Run: c.run})
	return Observation{r, attempts.Items}, cmp.Or(errRun, err)
}

func (c *Canary) awaitStatus(ctx context.Context, want run.Stage) (o Observation, err error) {
	err = c.pollUntil(ctx, func() (_ string, err error) {
		if o, err = c.observeRun(ctx); err != nil || o.Run.Status == string(want) {
			return "", err
		}
		if o.Run.Final || run.Stage(o.Run.Status).In(run.StageUncertain, run.StageNeedsOverride) {
			outcome := o.Run.Status
			if o.Run.Error != "" {
				outcome += ": " + o.Run.Error
			}
			return "", problem.New(api.Refused, "the canary failed: its run is %s", outcome).WithHint("assize run show %s", c.run)
		}
		if o.Run.Waiting != "" {
			return fmt.Sprintf("%s, which is %s: %s", c.run, o.Run.Status, o.Run.Waiting), nil
		}
		return fmt.Sprintf("%s, which is %s", c.run, o.Run.Status), nil
	})
	return o, err
}

func (c *Canary) awaitCleanup(ctx context.Context, provider *daytona.Backend) error {
	e := &c.evidence
	return c.pollUntil(ctx, func() (_ string, err error) {
		if e.Final, err = c.observeRun(ctx); err != nil || !e.Final.isCleanedUp() {
			return "the deletion of the sandboxes", err
		}
		if provider != nil {
			if live, err := provider.HasSandbox(ctx, c.run); err != nil || live {
				return "Daytona to list no sandbox of the run", err
			}
			e.DaytonaEmpty = true
		}
		return "", nil
	})
}

// pollUntil calls read repeatedly, even during a server outage, until read returns "" as the thing it is waiting for.
func (c *Canary) pollUntil(ctx context.Context, read func() (awaited string, err error)) error {
	last := "a response"
	for pause := 50 * time.Millisecond; ctx.Err() == nil; pause = min(pause*5/4, 5*time.Second) {
		awaited, err := read()
		switch code := problem.Code(err); {
		case ctx.Err() != nil:
			continue
		case code == api.Unavailable || code == api.Limited:
			awaited = "a response: " + err.Error()
		case err != nil || awaited == "":
			return err
		}
		if awaited != last {
			last = awaited
			c.Progress("Waiting for " + awaited)
		}
		retry.Sleep(ctx, pause)
	}
	return canaryError("timed out or interrupted while waiting for %s", last)
}
