package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
)

// This file is what plan and apply share: the stack, its policies, judging.

// retyped completes a hint to plan again: what it says to type next must work
// where it is typed, on the same stack, with the same policies and place. flags
// are those of [again].
func retyped(flags string, err error) error {
	const command = "assize plan"
	var e *problem.Error
	if flags == "" || !errors.As(err, &e) {
		return err
	}
	full := command + flags
	if strings.TrimSpace(strings.Replace(e.Hint, command, "", 1)) != "" {
		full = "`" + full + "`" // prose follows, which is not to be typed
	}
	e.Hint = strings.ReplaceAll(strings.ReplaceAll(e.Hint, "`"+command+"`", command), command, full)
	return err
}

// typed completes a hint that is command and nothing else.
func typed(command, full string, err error) error {
	var e *problem.Error
	if errors.As(err, &e) && e.Hint == command {
		e.Hint = full
	}
	return err
}

// A reading is a policy set that was loaded in advance.
type reading struct {
	policies set.Set
	err      error
}

// usable loads the policy set, unless read holds it, and compiles it.
func (g *Globals) usable(ctx context.Context, dir string, flags policyFlags, read *reading) (set.Set, error) {
	if read == nil {
		read = &reading{}
		read.policies, read.err = g.loadPolicies(dir, flags)
	}
	err := read.err
	if err == nil {
		err = read.policies.Validate(ctx)
	}
	if err != nil {
		return read.policies, &Exit{ExitPolicy, err}
	}
	return read.policies, nil
}

func (w *work) evaluate(ctx context.Context, policies set.Set, p *plan.Plan) []api.Verdict {
	w.progress.step("judging")
	defer w.progress.step("")
	return policies.EvaluatePlan(ctx, p)
}

// blocks reports whether one verdict alone stops an apply.
func blocks(v api.Verdict) bool { return policy.Stand(v) != api.StandsPassed }

// printVerdicts says what every policy came to. What blocks goes to why, in
// the form of seed 003, after the rest; what granted lets pass is not among it.
func printVerdicts(out, why io.Writer, verdicts []api.Verdict, granted []api.Override, o report.Options) error {
	var rest []api.Verdict
	var against bytes.Buffer
	for _, v := range verdicts {
		var err error
		_, passes := overridden(v, granted)
		switch {
		case passes || !blocks(v):
			rest = append(rest, v)
		case v.Outcome == api.Failed:
			err = report.Violation(&against, v, v.Findings)
		default:
			err = report.Satisfied(&against, v) // which it is not: it says why it could not judge
		}
		if err != nil {
			return err
		}
	}
	if err := printRest(out, rest, against.Len() > 0 || len(granted) > 0, o); err != nil {
		return err
	}
	if err := report.Overridden(out, granted); err != nil {
		return err
	}
	_, err := why.Write(against.Bytes())
	return err
}

// printRest leaves out the closing line when something blocks or would block:
// it would say of the rest that policy has passed, or has not.
func printRest(out io.Writer, verdicts []api.Verdict, partial bool, o report.Options) error {
	check := policy.Collect([]policy.Judged{{Verdicts: verdicts}})
	if len(check.Findings) > 0 {
		write := report.Text
		if partial {
			write = report.Findings
		}
		fmt.Fprintln(out) // what the tool says ends where it likes
		return write(out, check, o)
	}
	for _, v := range verdicts {
		if err := report.Satisfied(out, v); err != nil {
			return err
		}
	}
	return nil
}

// judges counts the verdicts of policies, without those of exceptions.
func judges(verdicts []api.Verdict) (n int) {
	for _, v := range verdicts {
		if v.Engine != api.Exceptions {
			n++
		}
	}
	return n
}
