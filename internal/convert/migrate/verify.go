package migrate

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The outcomes of planning a moved stack.
const (
	PlanEmpty      = "empty"
	PlanChanges    = "changes"
	PlanFailed     = "failed"
	PlanNotStarted = "not planned"
	PlanUnused     = "unused" // the stack has neither a state nor a configuration
)

// A Check is the outcome of planning one moved stack.
type Check struct {
	Stack   string       `json:"stack"`
	Outcome string       `json:"outcome"`
	Detail  string       `json:"detail,omitempty"`
	Run     string       `json:"run,omitempty"`
	Summary *api.Summary `json:"summary,omitempty"`
	Local   bool         `json:"local,omitempty"` // the stack was not planned, because its execution mode is local
}

// Passed reports whether the stack is known to need no change.
func (c Check) Passed() bool { return c.Outcome == PlanEmpty || c.Outcome == PlanUnused }

// Verify plans the named stacks, or every migrated one, on the server. It applies nothing.
// timeout limits each plan, including its wait in the queue.
func (d Destination) Verify(ctx context.Context, names []string, timeout time.Duration, o Options) ([]Check, error) {
	all, err := d.listResources(ctx, d.organisationPath("workspaces"))
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(r origin.Resource) bool { return r.Text(attributeOrigin) == "" })
	for _, name := range names {
		if !slices.ContainsFunc(all, matchName(name)) {
			return nil, problem.New(api.NotFound, "%s has no migrated stack %.100q", d.Organisation, name).WithHint("assize stack list")
		}
	}
	if len(names) > 0 {
		all = slices.DeleteFunc(all, func(r origin.Resource) bool {
			return !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, r.Name()) })
		})
	}
	if len(all) == 0 {
		return nil, problem.New(api.NotFound, "%s has no migrated stacks", d.Organisation).WithHint("assize migrate tfe://app.terraform.io/ORGANISATION")
	}
	results := make(chan Check, len(all))
	forEach(ctx, o, "planning stacks", all, func(stack origin.Resource) {
		check := d.planStack(ctx, stack, timeout, func(reason string) {
			if o.Waiting != nil {
				o.Waiting(stack.Name(), reason)
			}
		})
		check.Stack = stack.Name()
		results <- check
	})
	close(results)
	if ctx.Err() != nil {
		return nil, problem.New(api.Limited, "the command was interrupted, and its plans were cancelled")
	}
	var checks []Check
	for check := range results {
		checks = append(checks, check)
	}
	slices.SortFunc(checks, func(a, b Check) int { return strings.Compare(a.Stack, b.Stack) })
	return checks, nil
}

func (d Destination) planStack(ctx context.Context, listed origin.Resource, timeout time.Duration, explain func(reason string)) Check {
	// Read the stack again, because the list of stacks omits the configuration version.
	stack, err := d.getResource(ctx, joinPath("workspaces", listed.ID))
	hasConfiguration := stack.One(currentConfiguration).ID != ""
	switch {
	case err != nil:
		return Check{Outcome: PlanNotStarted, Detail: problem.Line(err)}
	case stack.Flag(attributePending): // the stack is on hold; request the plan anyway, so that the server gives the reason
	case !hasConfiguration && stack.One("current-state-version").ID == "":
		return Check{Outcome: PlanUnused, Detail: "it has no state and no configuration"}
	case stack.Text("execution-mode") == "local":
		return Check{Outcome: PlanNotStarted, Local: true, Detail: "it runs locally; run terraform plan in its directory"}
	case !hasConfiguration:
		return Check{Outcome: PlanNotStarted, Detail: "it has no configuration yet; run terraform plan in its directory"}
	}
	var run v1.Run
	if err := d.Ask(ctx, v1.CreateRun{Stack: stack.ID, PlanOnly: true, Message: "Verify the migration"}, &run); err != nil {
		return Check{Outcome: PlanNotStarted, Detail: problem.Line(err)}
	}
	run, err = d.awaitRun(ctx, run, timeout, explain)
	check := Check{Outcome: PlanFailed, Run: run.ID, Summary: run.Summary}
	switch {
	case err != nil:
		check.Detail = problem.Line(err)
	case run.HasChanges:
		check.Outcome = PlanChanges
	case run.Status == "finished":
		check.Outcome = PlanEmpty
	default:
		var policy v1.RunPolicy
		if run.Policy != nil {
			// If the policy results cannot be read, the detail is just the run's status.
			_ = d.Ask(ctx, v1.ShowRunPolicy{Run: run.ID}, &policy)
		}
		check.Detail = describeFailure(run, policy.Results)
	}
	return check
}

// describeFailure returns why a run did not finish. A warning is never the reason.
func describeFailure(run v1.Run, results []v1.PolicyResult) string {
	for _, diagnostic := range run.Diagnostics {
		if diagnostic.Severity == api.SeverityError {
			if strings.Contains(diagnostic.Summary, "module registry") {
				return diagnostic.Summary + "; if a module source names the old host, change it and run terraform plan in its directory"
			}
			detail := strings.Join(strings.Fields(diagnostic.Detail), " ")
			return strings.TrimSuffix(fmt.Sprintf("%s: %.300s", diagnostic.Summary, detail), ": ")
		}
	}
	var reasons []string
	for _, result := range results {
		switch v := result.Verdict; {
		case v == nil:
		case v.Outcome == api.Errored:
			reasons = append(reasons, v.Engine.Noun()+" "+v.Path+": "+v.Error, v.Hint)
		case v.Outcome == api.Failed && v.Enforcement != api.Advisory:
			reasons = append(reasons, v.Engine.Noun()+" "+v.Path+" failed")
		}
	}
	reasons = slices.DeleteFunc(append(reasons, run.Error), func(reason string) bool { return reason == "" })
	return strings.TrimSuffix(run.Status+": "+strings.Join(reasons, "; "), ": ")
}

// awaitRun returns a run once it has ended. It cancels a run that it stops waiting for.
func (d Destination) awaitRun(ctx context.Context, run v1.Run, timeout time.Duration, explain func(reason string)) (v1.Run, error) {
	waiting, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	for explained := ""; !run.Final; {
		if run.Waiting != "" && run.Waiting != explained {
			explained = run.Waiting
			explain(explained)
		}
		var next v1.Run
		err := d.Ask(waiting, v1.ShowRun{Run: run.ID, While: run.Status}, &next)
		if err == nil {
			run = next
			continue
		}
		if waiting.Err() != nil {
			err = problem.New(api.Limited, "it was still %s after %s", run.Status, timeout).WithHint("%s", run.Waiting)
		}
		cleanup, stopCleanup := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		// Ignore a failure to cancel, because a plan that keeps running changes nothing.
		_ = d.Ask(cleanup, v1.CancelRun{Run: run.ID}, nil)
		stopCleanup()
		return run, err
	}
	return run, nil
}
