package mcp

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file runs plans and applies, which outlive their calls (docs/reference/mcp.md#long-plans-and-applies).

const (
	waitDefault = 45   // seconds; less than the 60 after which the official TypeScript client gives up
	waitMax     = 3600 // seconds
	runsMax     = 20   // the number of plans, and of applies, whose results are kept
	latestLines = 20   // the number of output lines in the result of a run that has not ended
)

// A Wait sets how a call that starts a plan or an apply answers.
type Wait struct {
	Seconds *int `json:"wait_seconds,omitempty" jsonschema:"return after this many seconds, from 0 to 3600, while the work continues. Pass 45, because many clients end a call after 60. Omit to wait until the work ends"`
	Log     bool `json:"log,omitempty" jsonschema:"also return the lines about each resource that was read, which can be very many"`
}

// A Followup sets how a call about an earlier plan or apply answers.
type Followup struct {
	Seconds *int `json:"wait_seconds,omitempty" jsonschema:"wait up to this many seconds, from 0 to 3600, for the work to end; the default is 45"`
	Log     bool `json:"log,omitempty" jsonschema:"also return the lines about each resource that was read, which can be very many"`
}

// A Status names an earlier plan or apply.
type Status struct {
	Followup
	ID int `json:"id,omitempty" jsonschema:"the number of the plan or apply, counted from 1; omit for the running or the latest one"`
}

// A Progress is the result of a plan or an apply, or its state so far.
type Progress struct {
	ID          int    `json:"id,omitempty" jsonschema:"the number of the plan, for plan_status, or of the apply, for apply_status"`
	Stack       string `json:"stack,omitempty" jsonschema:"the key of the stack; absent for several stacks"`
	Status      string `json:"status" jsonschema:"running: the work continues, so call plan_status or apply_status. finished: exit_code says whether it succeeded"`
	Seconds     int    `json:"seconds" jsonschema:"the duration so far"`
	Interrupted bool   `json:"interrupted,omitempty" jsonschema:"whether plan_interrupt or apply_interrupt has asked the work to stop"`
	ExitCode    *int   `json:"exit_code,omitempty" jsonschema:"absent while the work is running. 0 success; 1 error; 2 the drift tool found drift; 3 refused; 5 policy violation; 6 invalid specification"`
	Output      string `json:"output" jsonschema:"standard output of the command, with sensitive values masked; while the work is running, only its latest lines"`
	Messages    string `json:"messages,omitempty" jsonschema:"errors and hints"`
	Omitted     int    `json:"omitted_lines,omitempty" jsonschema:"the number of lines that output leaves out; for those, call plan_status or apply_status with log"`
}

func (p Progress) hasFailed() bool { return p.ExitCode != nil && *p.ExitCode != 0 }

func finishedWith(o Outcome) Progress {
	return Progress{Status: "finished", ExitCode: &o.ExitCode, Output: o.Output, Messages: o.Messages}
}

// A runKind is the start of the names of the tools that follow a run.
type runKind string

const (
	planRun  runKind = "plan" // also a drift check
	applyRun runKind = "apply"
)

// A run is a plan or an apply that the assistant has asked for.
type run struct {
	kind    runKind
	id      int
	stack   string // "" for several stacks
	process *process
	stop    context.CancelFunc // interrupts the process; a repeated call sends no second signal, which would kill the tool

	// describe completes the result of a finished plan. It is nil for an apply.
	describe func(*Planned, []shownPlan)

	interrupted atomic.Bool
	callEnded   atomic.Bool // the call that started the run has returned or was cancelled
}

func checkWait(seconds *int) error {
	if seconds != nil && (*seconds < 0 || *seconds > waitMax) {
		return problem.New(api.Invalid, "invalid wait_seconds %d: must be from 0 to %d", *seconds, waitMax)
	}
	return nil
}

// takeTurn waits until no other plan or apply is running, because a plan must not change during an apply. If the
// call is cancelled first, its run never starts. The cancellation is stored as the run's result, so that a status call
// does not return the result of an earlier run. After a nil error, call [server.endTurn].
func (s *server) takeTurn(ctx context.Context, kind runKind, stack string) error {
	err := s.awaitTurn(ctx)
	if err != nil && ctx.Err() != nil {
		refusal := problem.New(api.Refused, "the call ended before the %s could start; nothing was changed", kind).WithHint("repeat the call")
		p := &process{done: make(chan struct{}), outcome: s.describeFailure(refusal)}
		close(p.done)
		s.addRun(&run{kind: kind, stack: stack, process: p})
	}
	return err
}

func (s *server) awaitTurn(ctx context.Context) error {
	// A call during a run whose own call has ended is usually a retry after a time-out, and would only time out too.
	if r := s.findRunning(); r != nil && r.callEnded.Load() {
		return problem.New(api.Locked, "%s %d is still running", r.kind, r.id).WithHint("call %s_status for its result, or %[1]s_interrupt to stop it", r.kind)
	}
	select {
	case s.turn <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}

	// A run can outlive the MCP call that started it, so also wait for any that is still running.
	if r := s.findRunning(); r != nil {
		select {
		case <-r.process.done:
		case <-ctx.Done():
		}
	}
	if err := ctx.Err(); err != nil {
		s.endTurn()
		return err
	}
	return nil
}

func (s *server) endTurn() { <-s.turn }

// startRun starts a run, which the end of its call does not stop, and waits for it. The caller must have the turn.
func (s *server) startRun(ctx context.Context, req *mcp.CallToolRequest, r *run, c command, wait Wait) (Planned, error) {
	runCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	c.dir = s.options.Dir
	c.detached = r.kind == applyRun
	p, err := s.startProcess(runCtx, c)
	if err != nil {
		stop()
		return Planned{}, err
	}
	r.process = p
	r.stop = stop
	defer r.callEnded.Store(true)
	s.addRun(r)
	return s.awaitRun(ctx, req, r, wait, 0)
}

// awaitRun returns the result of a run, or its progress when the wait is over. skip is as in [server.followProcess].
func (s *server) awaitRun(ctx context.Context, req *mcp.CallToolRequest, r *run, wait Wait, skip int) (Planned, error) {
	waitCtx := ctx
	if wait.Seconds != nil {
		var cancel context.CancelFunc
		waitCtx, cancel = context.WithTimeout(ctx, time.Duration(*wait.Seconds)*time.Second)
		defer cancel()
	}
	p := r.process
	s.followProcess(waitCtx, req, p, skip)
	if err := ctx.Err(); err != nil {
		return Planned{}, err
	}

	var result Planned
	if p.hasEnded() {
		result = s.deliverResult(r, wait.Log)
	} else {
		lines, _ := p.lines.readAfter(0)
		latest := strings.Join(lines[max(0, len(lines)-latestLines):], "\n")
		result.Progress = Progress{Status: "running", Seconds: int(time.Since(p.started).Seconds()), Output: s.policies.restorePaths(latest),
			Messages: fmt.Sprintf("the %s is still running; call %[1]s_status for its result", r.kind)}
	}
	result.ID = r.id
	result.Stack = r.stack
	result.Interrupted = r.interrupted.Load()
	return result, nil
}

// deliverResult returns the result of a finished run. Its plans count as shown only now, when the assistant gets their output.
func (s *server) deliverResult(r *run, withLog bool) Planned {
	p := r.process
	s.noteShown(p.shown)
	result := Planned{Progress: finishedWith(p.outcome)}
	result.Seconds = int(p.ended.Sub(p.started).Seconds())
	if !withLog && p.omitted > 0 {
		result.Output = p.brief
		result.Omitted = p.omitted
	}
	if r.describe != nil {
		r.describe(&result, p.shown)
	}
	return result
}

// rejoinRun waits for a run that an earlier call has started, and reports only new output as progress.
func (s *server) rejoinRun(ctx context.Context, req *mcp.CallToolRequest, kind runKind, in Status, interrupt bool) (Planned, error) {
	r, err := s.findRun(kind, in.ID)
	if err := cmp.Or(checkWait(in.Seconds), err); err != nil {
		return Planned{}, err
	}
	if interrupt && !r.process.hasEnded() {
		r.interrupted.Store(true)
		r.stop()
	}
	_, skip := r.process.lines.readAfter(0)
	return s.awaitRun(ctx, req, r, Wait{Seconds: cmp.Or(in.Seconds, new(waitDefault)), Log: in.Log}, skip)
}

// addRun numbers a run and stores it. It forgets the oldest run of that kind that has ended, if there are too many.
func (s *server) addRun(r *run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	runs := s.runs[r.kind]
	r.id = 1
	if len(runs) > 0 {
		r.id = runs[len(runs)-1].id + 1
	}
	if len(runs) == runsMax {
		oldest := slices.IndexFunc(runs, func(r *run) bool { return r.process.hasEnded() })
		runs = slices.Delete(runs, oldest, oldest+1)
	}
	s.runs[r.kind] = append(runs, r)
}

// findRunning returns the run that has not ended, or nil.
func (s *server) findRunning() *run {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range slices.Concat(s.runs[planRun], s.runs[applyRun]) {
		if !r.process.hasEnded() {
			return r
		}
	}
	return nil
}

// findRun returns the run with the given number. For 0, it returns the running one, or else the latest.
func (s *server) findRun(kind runKind, id int) (*run, error) {
	if r := s.findRunning(); r != nil && r.kind == kind && id == 0 {
		return r, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	runs := s.runs[kind]
	if len(runs) == 0 {
		hint := "call plan, plan_rollout or drift"
		if kind == applyRun {
			hint = "an apply of an earlier server runs to its end; a person can read its result with assize log STACK, and plan shows the remaining changes"
		}
		return nil, problem.New(api.NotFound, "this server has started no %s", kind).WithHint("%s", hint)
	}
	for _, r := range slices.Backward(runs) {
		if id == 0 || id == r.id {
			return r, nil
		}
	}
	return nil, problem.New(api.NotFound, "%s %d not found: the latest is %d, and the server keeps %d", kind, id, runs[len(runs)-1].id, runsMax).
		WithHint("omit id for the latest %s", kind)
}

// finishRun waits for the running process after the client has gone. The process needs the copies of the policies,
// and would be killed if the server is the main process of a container. A plan is interrupted, because nobody can read it.
func (s *server) finishRun() {
	r := s.findRunning()
	switch {
	case r == nil:
		return
	case r.kind == planRun:
		r.stop()
	default:
		fmt.Fprintf(s.options.Err, "assize: the client has disconnected, and the apply continues as process %d\n", r.process.pid)
	}
	<-r.process.done
}
