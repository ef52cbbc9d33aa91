package cli

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	drawing "github.com/assize-iac/assize/internal/report/board"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A closing collects what a rollout prints only at its end, where the output of other stacks
// cannot bury it. Its zero value is empty.
type closing struct {
	mu     sync.Mutex
	stacks map[string]*stackOutput
}

// A stackOutput passes on a stack's output, but holds back the text of a policy denial. The stack's log is written
// before this filter, so the log is complete.
type stackOutput struct {
	out       io.Writer
	capturing bool
	captured  bytes.Buffer

	denial     string // the captured text of the policy denial, set when the job has ended
	onlyDenied bool   // the stack's error would repeat the denial
	hint       string // the job's own hint, without the additions of the rollout check
}

func (s *stackOutput) Write(data []byte) (int, error) {
	if s.capturing {
		return s.captured.Write(data)
	}
	return s.out.Write(data)
}

// captureDenial keeps what write prints, in place of the denial of an earlier evaluation.
func (s *stackOutput) captureDenial(write func() error) error {
	s.captured.Reset()
	s.capturing = true
	defer func() { s.capturing = false }()
	return write()
}

// endJob records how the stack's job ended.
func (s *stackOutput) endJob(j *checkout.Job, err error) {
	s.denial = s.captured.String()
	if s.denial != "" {
		s.denial = j.MaskOutput(s.denial)
	}
	s.onlyDenied = s.denial != "" && isDenial(err)
}

// isDenial reports whether err is only a policy denial, so that the printed verdicts explain it completely.
func isDenial(err error) bool {
	violation, ok := errors.AsType[*run.PolicyError](err)
	return ok && violation.Err == nil
}

// outputOf returns the output of a stack, which it creates if necessary.
func (c *closing) outputOf(key string) *stackOutput {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stacks == nil {
		c.stacks = map[string]*stackOutput{}
	}
	if c.stacks[key] == nil {
		c.stacks[key] = &stackOutput{}
	}
	return c.stacks[key]
}

// printClosing prints the results, without the errors and hints that other lines make redundant.
func (r *rolloutCommand) printClosing(result api.Rollout) error {
	result.Stacks = slices.Clone(result.Stacks)
	for i, s := range result.Stacks {
		result.Stacks[i] = r.g.withOwnerFlags(s)
	}
	if r.json {
		return r.board.printResult(result, drawing.Details{})
	}

	details := drawing.Details{Denials: map[string]string{}}
	if r.printsNext {
		details.Notes = append(explainStatuses(result.Counts), checkout.DescribeHolds(result)...)
	}
	for i := range result.Stacks {
		s := &result.Stacks[i]
		output := r.closing.outputOf(s.Stack)
		details.Denials[s.Stack] = output.denial
		if r.Driver.InPipeline && s.Status == api.StackFailed { // the log file is lost when the CI job ends
			s.Log = ""
		}
		if output.onlyDenied {
			s.Error = ""
		}
		if r.printsNext && len(result.FailedPreviews[s.Stack]) > 0 {
			s.Hint = r.g.addOwnerFlag(output.hint)
		}
	}
	return r.board.printResult(result, details)
}

// explainStatuses says what an apply does with previewed and deferred stacks.
func explainStatuses(n api.RolloutCounts) (notes []string) {
	if n.Conditional > 0 {
		subject := problem.Count(n.Conditional, "previewed stack is", "previewed stacks are")
		notes = append(notes, subject+" based on planned upstream outputs, and will be replanned during the apply.")
	}
	if n.Deferred > 0 {
		subject := problem.Count(n.Deferred, "deferred stack has", "deferred stacks have")
		notes = append(notes, subject+" not been planned or checked against policy. assize apply does that after the upstream stacks, and stops for confirmation.")
	}
	return notes
}

const (
	declareMoveHint = "Next: declare the move as the plan's warning says, then plan again. Applying these plans would destroy the objects and create new ones."

	// fixErrorsHint does not spell the command out, because its --var flags may hold secrets.
	fixErrorsHint = "Next: fix the errors above, then run this command again."
)

func suspectsMove(r api.Rollout) bool {
	return slices.ContainsFunc(r.Stacks, func(s api.StackResult) bool { return len(s.MayMoveTo) > 0 && rollout.Unfinished(s) })
}

// chooseNextStep returns the hint that ends a plan's output. It returns applyStep only if no stack has a problem to
// resolve first.
func chooseNextStep(planned api.Rollout, applyStep string) string {
	hasError := func(s api.StackResult) bool { return !s.Status.Good() && s.Status != api.StackSkipped }
	switch {
	case suspectsMove(planned):
		return declareMoveHint
	case planned.Incomplete || slices.ContainsFunc(planned.Stacks, hasError):
		return fixErrorsHint
	case rollout.Exit(planned.Stacks) != 0:
		return "Next: run this command again, because it did not plan every stack."
	case slices.ContainsFunc(planned.Stacks, rollout.Unfinished):
		return applyStep
	}
	return "There is nothing to apply."
}
