package run

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/policy/composition"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Outcome is how an attempt ended.
type Outcome string

// The outcomes of a runner's attempt. After an apply has started, OutcomeFailed and OutcomeCanceled promise that the
// tool exited by itself and saved its state.
const (
	OutcomeSucceeded Outcome = "succeeded"
	OutcomeFailed    Outcome = "failed"
	OutcomeCanceled  Outcome = "canceled"
	OutcomeUncertain Outcome = "uncertain" // the result is unknown, for example because the runner disappeared
)

const retriesMax = 3

// BeginPlan records the state that the plan starts from.
func (r *Remote) BeginPlan(by Actor, before Snapshot) {
	r.Before, r.PlanRunning = before, true
	r.enterStage(StagePlanning, by)
}

// RecordFlags replaces the request's options with the options that the plan was really made with, because the stack's
// settings and TF_CLI_ARGS can add options. If they add -destroy, the stack's settings must allow a destroy.
func (r *Remote) RecordFlags(f plan.Flags, stack Settings) error {
	q := r.Request
	if f.Destroy && !q.Destroy {
		if err := stack.Admit(Request{Destroy: true}); err != nil {
			return err
		}
		q.Destroy = true
	}
	q.RefreshOnly, q.SkipRefresh, q.Targets, q.Replace, q.Exclude, q.Options = f.RefreshOnly, f.SkipRefresh, f.Targets, f.Replace, f.Exclude, f.Options
	q.Unrefreshed, q.Moves = max(f.Unrefreshed, 0), f.Moves
	q.Reads = secret.Declarations{Sensitive: f.Reads.Sensitive, Passed: f.Reads.Passed, Presumed: f.Reads.Presumed}.Limit(secret.DeclarationsMax)
	for _, m := range q.Moves {
		if r.Rollout == nil || !slices.ContainsFunc(r.Rollout.Moved, func(e statemove.Entry) bool { return e.Bare() == statemove.EntryOf(m, "") }) {
			return problem.New(api.Invalid, "the runner reports a move that the commit does not declare")
		}
	}
	if err := q.Validate(); err != nil {
		return err
	}
	r.Request = q
	return nil
}

// EndPlan completes the plan phase, and binds the stored plan to the server's own record of the plan's inputs. It does
// not trust what the sandbox that made the plan says about those inputs.
func (r *Remote) EndPlan(by Actor) error {
	if err := r.requireStage("record the plan of", StagePlanning); err != nil {
		return err
	}
	if r.CancelRequested() { // the plan finished before the cancel could interrupt it, so end the run now
		r.endStopped(by, problem.Notice{})
		return nil
	}
	if r.Files[FilePlan] == "" || r.Files[FileDependencies] == "" {
		return problem.New(api.Invalid, "the runner did not upload the plan and its dependencies")
	}
	r.PlanRunning = false
	r.enterStage(StageChecking, by)
	return r.RecordPlan(r.buildBinding(r.Before), api.Summary{})
}

func (r *Remote) buildBinding(state Snapshot) api.Binding {
	return api.Binding{Plan: r.Files[FilePlan], Document: r.Files[FilePlanJSON], Configuration: r.Files[FileConfiguration],
		LockFile: r.Files[FileDependencies], Variables: r.Files[FileInputs], Settings: r.Files[FileInputs],
		Backend: r.Provenance.Subject.ID, Mode: "plan", Workspace: "default", Tool: r.Tool, Commit: r.Request.Commit,
		Options: r.Request.Options, Unrefreshed: r.Request.Unrefreshed, Moves: r.Request.Moves, State: state.State, StateDigest: state.Digest, Provenance: r.Provenance}
}

// EndChecks records one verdict per policy of the snapshot. A plan that can be applied
// goes to review; url is where reviewers find it.
func (r *Remote) EndChecks(by Actor, p *plan.Plan, verdicts []api.Verdict, now Conditions, url string) error {
	if err := r.requireStage("record policy results for", StageChecking); err != nil {
		return err
	}
	if len(verdicts) != len(r.Policies) {
		return problem.New(api.Invalid, "%d policies apply to the run, but %d were evaluated", len(r.Policies), len(verdicts))
	}
	r.recordPlanSummary(p)
	r.Report = r.Report.Redact(p.Redact) // mask the plan's secrets, because the tool's messages can quote copies that are not marked sensitive
	standing := api.StandsPassed
	if len(verdicts) > 0 {
		c, err := composition.New(verdicts)
		if err != nil {
			return err
		}
		r.Composition, standing = &c, c.Outcome
	}
	if r.OfRepositoryStack() && !r.Request.PlanOnly && !r.HasChanges && r.ChecksNeedOverride() {
		// A check denies the code although the plan has no changes. Send the run on to an apply anyway, because only
		// such a run can be overridden.
		r.UpdatesState = true
	}
	if r.Request.PlanOnly || !r.HasChanges && !r.UpdatesState && !r.Request.AllowEmptyApply {
		r.Status, r.Warrant.Verdicts = Conditional, verdicts
	} else if err := r.RecordVerdicts(".", verdicts); err != nil {
		return err
	}
	switch {
	case r.Status == Ready:
		r.beginReview(by, now, url)
	case standing == api.StandsPassed:
		r.endRun(StageFinished, by, problem.Notice{})
	default:
		r.endRun(StageDenied, by, problem.Notice{})
	}
	return nil
}

func (r *Remote) recordPlanSummary(p *plan.Plan) {
	r.Warrant.Binding.Document, r.Warrant.Summary, r.Drifted = p.Digest, p.Summary(), len(p.OutsideChanges())
	r.HasChanges = r.HasChanges || r.Warrant.Summary.BlastRadius > 0
	if r.Request.Source == FromDrift && p.OnlyReads() {
		r.HasChanges = false
	}
	if r.Rollout != nil && r.Rollout.RecordsDrift && r.Drifted > 0 && !r.HasChanges {
		r.UpdatesState = true
	}
	r.UpdatesState = r.UpdatesState || !r.HasChanges && r.MovesObjects()
	// Only a create or a delete guarantees that the apply writes a new state. Updates, replacements and the repair of
	// drift can leave the state as it was.
	r.MustWriteState = len(p.Drifted) == 0 && !r.OwnBackend() && slices.ContainsFunc(p.Changes, func(c plan.Change) bool {
		return c.Mode == "managed" && (c.Action == plan.Create || c.Action == plan.Delete)
	})
}

// EndAttempt handles the end of an attempt: any outcome of an apply, and any outcome but success of an earlier phase. A
// lost attempt is retried unless the apply had been granted.
func (r *Remote) EndAttempt(by Actor, outcome Outcome, reason problem.Notice) {
	messageLength := len(cleanReason(reason.Message))
	r.endAttempt(by, outcome, problem.SplitAt(cleanReason(reason.Line()), messageLength))
}

// LoseAttempt is [Remote.EndAttempt] for a runner that was killed or has disappeared.
func (r *Remote) LoseAttempt(by Actor, outcome Outcome, reason string) {
	reason = cleanReason(reason)
	if r.PlanRunning && r.Rollout != nil {
		reason += r.backendLockAdvice()
	}
	r.endAttempt(by, outcome, problem.Notice{Message: reason})
}

// cleanReason makes one line of a text that can come from user code.
func cleanReason(reason string) string {
	return fmt.Sprintf("%.2000s", strings.Join(strings.FieldsFunc(cmp.Or(reason, "the runner gave no reason"), unicode.IsControl), " "))
}

func (r *Remote) endAttempt(by Actor, outcome Outcome, reason problem.Notice) {
	r.PlanRunning = false
	switch {
	case r.Stage.Final():
	case r.Status == Applying:
		r.endApply(by, outcome, reason)
	case r.CancelRequested() && (outcome == OutcomeCanceled || r.Rollout == nil):
		r.endStopped(by, problem.Notice{})
	case r.CancelRequested(): // keep the reason, because it may warn that the state in the stack's own backend is still locked
		r.endStopped(by, reason)
	case outcome == OutcomeUncertain && r.Retries < retriesMax:
		r.Retries++
		r.recordEvent("retried", by, reason.Line())
	default:
		r.endRun(StageFailed, by, reason)
	}
}

func (r *Remote) endApply(by Actor, outcome Outcome, reason problem.Notice) {
	switch {
	case r.Quarantined != "":
		outcome = OutcomeUncertain
		reason = problem.Notice{Message: "the tool could not save its state"}
	case outcome == OutcomeSucceeded && r.MustWriteState && r.After.ID == r.Before.ID:
		outcome = OutcomeUncertain
		reason = problem.Notice{Message: "the tool reported success but saved no state"}
	}
	switch {
	case outcome == OutcomeSucceeded:
		r.Status = Applied
		r.endRun(StageApplied, by, problem.Notice{})
	case outcome == OutcomeCanceled && r.CancelRequested():
		r.Status = Failed
		r.endRun(StageCanceled, by, problem.Notice{})
	case outcome == OutcomeFailed || outcome == OutcomeCanceled:
		r.Status = Failed
		r.endRun(StageFailed, by, reason)
	default:
		cause := reason.Line()
		if r.OwnBackend() {
			cause += r.backendLockAdvice()
		}
		r.endRun(StageUncertain, by, r.newUncertainFailure(cause))
	}
}
