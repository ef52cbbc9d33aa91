package mcp

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file runs applies, which outlive their calls (docs/reference/mcp.md#long-applies).

const (
	waitDefault = 45   // seconds; less than the 60 after which the official TypeScript client gives up
	waitMax     = 3600 // seconds
	appliesMax  = 20   // the number of applies whose results are kept
	latestLines = 20   // the number of output lines in the result of a running apply
)

// A Wait limits the duration of a call that starts an apply.
type Wait struct {
	Seconds *int `json:"wait_seconds,omitempty" jsonschema:"return after this many seconds, from 0 to 3600, while the apply continues. Pass 45, because many clients end a call after 60. Omit to wait until the apply ends"`
}

// An Apply names the saved plan to apply.
type Apply struct {
	Plan
	Wait
	Digest string `json:"digest,omitempty" jsonschema:"the digest that plan or show_plan returned; only that plan is applied. Required for a plan that was shown before this server started"`
}

// A Followup limits the duration of a call about an earlier apply.
type Followup struct {
	Seconds *int `json:"wait_seconds,omitempty" jsonschema:"wait up to this many seconds, from 0 to 3600, for the apply to end; the default is 45"`
}

// A Status names an earlier apply.
type Status struct {
	Followup
	ID int `json:"id,omitempty" jsonschema:"the number of an apply, counted from 1; omit for the running or the latest apply"`
}

// An Applied is the result of an apply, or its progress.
type Applied struct {
	ID          int    `json:"id,omitempty" jsonschema:"the number of the apply, for apply_status"`
	Stack       string `json:"stack,omitempty" jsonschema:"the key of the stack; absent for a rollout"`
	Status      string `json:"status" jsonschema:"running: the apply continues, so call apply_status. finished: exit_code says whether it succeeded"`
	Seconds     int    `json:"seconds" jsonschema:"the duration of the apply so far"`
	Interrupted bool   `json:"interrupted,omitempty" jsonschema:"whether apply_interrupt has asked the apply to stop"`
	ExitCode    *int   `json:"exit_code,omitempty" jsonschema:"absent while the apply is running. 0 success; 1 error; 3 refused; 5 policy violation; 6 invalid specification"`
	Output      string `json:"output" jsonschema:"standard output of the command, with sensitive values masked; while the apply is running, only its latest lines"`
	Messages    string `json:"messages,omitempty" jsonschema:"errors and hints"`
}

func (a Applied) hasFailed() bool { return a.ExitCode != nil && *a.ExitCode != 0 }

func finishedWith(o Outcome) Applied {
	return Applied{Status: "finished", ExitCode: &o.ExitCode, Output: o.Output, Messages: o.Messages}
}

// An applyRun is an apply that the assistant has asked for.
type applyRun struct {
	id      int
	stack   string // "" for a rollout
	process *process
	stop    context.CancelFunc // interrupts the process; a repeated call sends no second signal, which would kill the tool

	interrupted atomic.Bool
	callEnded   atomic.Bool // the call that started the apply has returned or was cancelled
}

var digestForm = lazy.Regexp(`^sha256:[0-9a-f]{64}$`)

func (s *server) handleApply(ctx context.Context, req *mcp.CallToolRequest, in Apply) (*mcp.CallToolResult, Applied, error) {
	if err := cmp.Or(in.validate(), checkWait(in.Seconds)); err != nil {
		return nil, Applied{}, err
	}
	if in.Digest != "" && !digestForm().MatchString(in.Digest) {
		return nil, Applied{}, problem.New(api.Invalid, "invalid digest %.80q: must be sha256: and 64 hexadecimal digits", in.Digest).
			WithHint("pass the digest from the result of plan or show_plan")
	}
	if err := s.takeApplyTurn(ctx, cmp.Or(in.Stack, ".")); err != nil {
		return nil, Applied{}, err
	}
	defer s.endTurn()

	at, err := s.locatePlan(in.Plan)
	if err != nil {
		return nil, finishedWith(s.describeFailure(err)), nil
	}
	if err := cmp.Or(at.checkExists(), s.policies.verifyCopies()); err != nil {
		return nil, Applied{}, err
	}
	exchange := &Exchange{Stack: at.key, Allowed: s.listShown()}
	if in.Digest != "" {
		exchange.Allowed = []string{in.Digest}
	}
	args := append([]string{"apply", "--unnamed"}, s.policies.policyFlags()...)
	if in.Name != "" {
		args = append(args, at.file)
	}
	result, err := s.runApply(ctx, req, in.appendKey(args), exchange, in.Wait)
	return nil, result, err
}

func checkWait(seconds *int) error {
	if seconds != nil && (*seconds < 0 || *seconds > waitMax) {
		return problem.New(api.Invalid, "invalid wait_seconds %d: must be from 0 to %d", *seconds, waitMax)
	}
	return nil
}

// takeTurn waits until no other plan or apply is running, because a plan must not change during an apply.
// After a nil error, call [server.endTurn].
func (s *server) takeTurn(ctx context.Context) error {
	if err := s.refuseDuringApply(); err != nil {
		return err
	}
	select {
	case s.turn <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}

	// An apply can outlive the MCP call that started it, so also wait for any apply that is still running.
	if a := s.findRunningApply(); a != nil {
		select {
		case <-a.process.done:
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

// refuseDuringApply refuses a call while an apply runs whose own call has ended. The new call is usually a
// retry after a time-out, and would only time out too.
func (s *server) refuseDuringApply() error {
	if a := s.findRunningApply(); a != nil && a.callEnded.Load() {
		return problem.New(api.Locked, "apply %d is still running", a.id).WithHint("call apply_status for its result, or apply_interrupt to stop it")
	}
	return nil
}

// takeApplyTurn waits, like takeTurn, until no other call plans or applies. If the call is cancelled first, the apply
// never starts. The cancellation is stored as the apply's result, so that apply_status does not return the result of an
// earlier apply.
func (s *server) takeApplyTurn(ctx context.Context, stack string) error {
	err := s.takeTurn(ctx)
	if err != nil && ctx.Err() != nil {
		refusal := problem.New(api.Refused, "the call ended before the apply could start; nothing was applied").WithHint("repeat the call")
		p := &process{done: make(chan struct{}), outcome: s.describeFailure(refusal)}
		close(p.done)
		s.addApply(&applyRun{stack: stack, process: p})
	}
	return err
}

// runApply starts an apply, which only apply_interrupt stops, and waits for it. The caller must have the turn.
func (s *server) runApply(ctx context.Context, req *mcp.CallToolRequest, args []string, exchange *Exchange, wait Wait) (Applied, error) {
	applyCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	p, err := s.startProcess(applyCtx, command{dir: s.options.Dir, args: args, exchange: exchange, detached: true})
	if err != nil {
		stop()
		return Applied{}, err
	}
	a := &applyRun{stack: exchange.Stack, process: p, stop: stop}
	defer a.callEnded.Store(true)
	s.addApply(a)
	return s.awaitApply(ctx, req, a, wait.Seconds, 0)
}

// awaitApply returns the result of an apply, or its progress after the given number of seconds, which may be
// nil. skip is as in [server.followProcess].
func (s *server) awaitApply(ctx context.Context, req *mcp.CallToolRequest, a *applyRun, seconds *int, skip int) (Applied, error) {
	waitCtx := ctx
	if seconds != nil {
		var cancel context.CancelFunc
		waitCtx, cancel = context.WithTimeout(ctx, time.Duration(*seconds)*time.Second)
		defer cancel()
	}
	p := a.process
	s.followProcess(waitCtx, req, p, skip)
	if err := ctx.Err(); err != nil {
		return Applied{}, err
	}

	var result Applied
	if p.hasEnded() {
		// A rollout can stop to show a new plan. Record that plan as shown only here, where the AI assistant receives
		// the apply's output.
		s.noteShown(p.shown)
		result = finishedWith(p.outcome)
		result.Seconds = int(p.ended.Sub(p.started).Seconds())
	} else {
		lines, _ := p.lines.readAfter(0)
		latest := strings.Join(lines[max(0, len(lines)-latestLines):], "\n")
		result = Applied{Status: "running", Seconds: int(time.Since(p.started).Seconds()), Output: s.policies.restorePaths(latest),
			Messages: "the apply is still running; call apply_status for its result"}
	}
	result.ID, result.Stack, result.Interrupted = a.id, a.stack, a.interrupted.Load()
	return result, nil
}

func (s *server) applyStatus(ctx context.Context, req *mcp.CallToolRequest, in Status) (*mcp.CallToolResult, Applied, error) {
	a, err := s.findApply(in.ID)
	if err := cmp.Or(checkWait(in.Seconds), err); err != nil {
		return nil, Applied{}, err
	}
	result, err := s.rejoinApply(ctx, req, a, in.Seconds)
	return nil, result, err
}

func (s *server) interruptApply(ctx context.Context, req *mcp.CallToolRequest, in Followup) (*mcp.CallToolResult, Applied, error) {
	a, err := s.findApply(0)
	if err := cmp.Or(checkWait(in.Seconds), err); err != nil {
		return nil, Applied{}, err
	}
	if !a.process.hasEnded() {
		a.interrupted.Store(true)
		a.stop()
	}
	result, err := s.rejoinApply(ctx, req, a, in.Seconds)
	return nil, result, err
}

// rejoinApply waits for an apply that an earlier call has started, and reports only new output as progress.
func (s *server) rejoinApply(ctx context.Context, req *mcp.CallToolRequest, a *applyRun, seconds *int) (Applied, error) {
	_, skip := a.process.lines.readAfter(0)
	return s.awaitApply(ctx, req, a, cmp.Or(seconds, new(waitDefault)), skip)
}

// addApply numbers an apply and stores it. It forgets the oldest apply that has ended, if there are too many.
func (s *server) addApply(a *applyRun) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.applyCount++
	a.id = s.applyCount
	if len(s.applies) == appliesMax {
		oldest := slices.IndexFunc(s.applies, func(a *applyRun) bool { return a.process.hasEnded() })
		s.applies = slices.Delete(s.applies, oldest, oldest+1)
	}
	s.applies = append(s.applies, a)
}

// findRunningApply returns the apply that has not ended, or nil.
func (s *server) findRunningApply() *applyRun {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range s.applies {
		if !a.process.hasEnded() {
			return a
		}
	}
	return nil
}

// findApply returns the apply with the given number. For 0, it returns the running apply, or else the latest.
func (s *server) findApply(id int) (*applyRun, error) {
	if a := s.findRunningApply(); a != nil && id == 0 {
		return a, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.applies) == 0 {
		return nil, problem.New(api.NotFound, "this server has started no apply").
			WithHint("an apply of an earlier server runs to its end; a person can read its result with assize log STACK, and plan shows the remaining changes")
	}
	for _, a := range slices.Backward(s.applies) {
		if id == 0 || id == a.id {
			return a, nil
		}
	}
	return nil, problem.New(api.NotFound, "apply %d not found: the latest is %d, and the server keeps %d", id, s.applyCount, appliesMax).WithHint("omit id for the latest apply")
}

// finishApply waits for a running apply after the client has gone. The apply needs the copies of the policies,
// and would be killed if the server is the main process of a container.
func (s *server) finishApply() {
	if a := s.findRunningApply(); a != nil {
		fmt.Fprintf(s.options.Err, "assize: the client has disconnected, and the apply continues as process %d\n", a.process.pid)
		<-a.process.done
	}
}

// noteShown records that the assistant gets the output of these plans, and so may apply them.
func (s *server) noteShown(plans []shownPlan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range plans {
		s.shown[p.Digest] = true
	}
}

func (s *server) listShown() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.shown))
}
