// Package run is the state machine of one stack's plan, policy evaluation and apply. It is pure: the caller executes
// the phase that [Run.Next] names and reports the result.
package run

import (
	"cmp"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/composition"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Status is the state of a run.
type Status string

// The statuses, in the order in which a run can reach them.
const (
	Pending     Status = "pending"
	Planned     Status = "planned"
	Denied      Status = "denied"      // a policy blocks the plan, and no override can help
	Conditional Status = "conditional" // a preview, which is never applied
	Ready       Status = "ready"       // the plan and its policy results are checksummed, and the run waits for permission to apply
	Applying    Status = "applying"
	Applied     Status = "applied"
	Failed      Status = "failed"
)

// A Phase is one step of a run, such as its plan or its apply, which the caller executes.
type Phase string

// The phases of a run.
const (
	PhasePlan   Phase = "plan"
	PhasePolicy Phase = "policy"
	PhaseApply  Phase = "apply"
)

// A Run holds everything needed to continue after a restart. It can be stored as JSON.
type Run struct {
	Status Status `json:"status"`
	// Warrant is the record of the plan and its policy results. Each phase fills in a part, and [Run.RecordVerdicts]
	// adds the checksum.
	Warrant api.Warrant `json:"warrant"`
}

// New returns a pending run. If upstream names stacks, the run is a preview against
// their planned outputs.
func New(id string, started time.Time, upstream []string) Run {
	return Run{Pending, api.Warrant{Run: id, Created: started.UTC().Format(time.RFC3339), Upstream: upstream}}
}

// Resume returns the run that a stored warrant belongs to.
func Resume(warrant []byte) (Run, error) {
	w, err := gate.Open(warrant)
	if err != nil {
		return Run{}, err
	}
	return runFromWarrant(w), nil
}

func runFromWarrant(w api.Warrant) Run {
	if len(w.Upstream) > 0 {
		return Run{Conditional, w}
	}
	return Run{Ready, w}
}

// Next returns the phase to execute, or "" if there is none. A run that is found
// Applying after a restart has none: an apply is never started twice.
func (r Run) Next() Phase {
	return map[Status]Phase{Pending: PhasePlan, Planned: PhasePolicy, Ready: PhaseApply}[r.Status]
}

func (r Run) expectPhase(phase Phase) error {
	if r.Next() != phase {
		return problem.New(api.Conflict, "run %s is %s and cannot enter the %s phase", r.Warrant.Run, r.Status, phase).WithAction(problem.Plan.Action())
	}
	return nil
}

// RecordPlan completes the plan phase.
func (r *Run) RecordPlan(inputs api.Binding, summary api.Summary) error {
	if err := r.expectPhase(PhasePlan); err != nil {
		return err
	}
	r.Status, r.Warrant.Binding, r.Warrant.Summary = Planned, inputs, summary
	return nil
}

// RecordVerdicts completes the policy phase. It checksums the warrant unless a policy denies the plan outright. A plan
// with only soft failures gets the checksum too, so that they can be overridden (docs/concepts/warrant.md#overrides).
func (r *Run) RecordVerdicts(stackPath string, verdicts []api.Verdict) error {
	if err := r.expectPhase(PhasePolicy); err != nil {
		return err
	}
	r.Warrant.Verdicts = verdicts
	if s := policy.Strongest(verdicts); len(verdicts) > 0 && s != api.StandsPassed && s != api.StandsSoftFailed {
		r.Status = Denied
		return nil
	}
	w := r.Warrant
	started, err := time.Parse(time.RFC3339, w.Created)
	if err != nil {
		return problem.New(api.Invalid, "run %s has an invalid start time: %w", w.Run, err)
	}
	if w, err = gate.Issue(w.Run, w.Binding, stackPath, verdicts, w.Summary, started, w.Upstream...); err != nil {
		return err
	}
	*r = runFromWarrant(w)
	return nil
}

// SoftFailures returns the policy results that each need an override.
func (r Run) SoftFailures() []api.Result { return gate.Soft(r.Warrant) }

// Decide asks the gate whether p may be applied, and adds the verdicts and the
// overrides used, without the plan's secrets, to result. A refusal is returned as a
// [PolicyError] if policies are its only cause, and as a [RefusedError] otherwise.
// The run stays Ready, so it can be decided again after an override.
func (r Run) Decide(f gate.Facts, p *plan.Plan, result *api.Applied) (gate.Decision, error) {
	f.Warrant = r.Warrant
	decision := gate.Decide(f)
	check := policy.Collect([]policy.EvaluatedPlan{{Verdicts: f.Verdicts}})
	result.Policies, result.Findings = check.Policies, check.Findings
	for _, o := range decision.Overrides() {
		o.Actor, o.Justification = p.Redact(o.Actor), p.Redact(o.Justification)
		result.Overrides = append(result.Overrides, o)
	}
	if len(f.Verdicts) > 0 {
		composed, err := composition.New(f.Verdicts)
		if err != nil {
			return gate.Decision{}, err
		}
		result.Composition = &composed
	}
	if decision.Violation() {
		return decision, &PolicyError{Refusals: decision.Refusals()}
	}
	return decision, Refuse(decision.Refusals())
}

// BeginApply starts the apply phase. The decision must allow this run's plan.
func (r *Run) BeginApply(d gate.Decision) error {
	if err := cmp.Or(r.expectPhase(PhaseApply), Authorize(d, r.Warrant.Binding.Plan)); err != nil {
		return err
	}
	r.Status = Applying
	return nil
}

// EndApply completes the apply phase with its result, and returns that result.
func (r *Run) EndApply(result error) error {
	switch {
	case r.Status != Applying:
		return problem.New(api.Conflict, "run %s is %s, not applying", r.Warrant.Run, r.Status)
	case result != nil:
		r.Status = Failed
	default:
		r.Status = Applied
	}
	return result
}

// Authorize returns an error unless d allows the plan file with the given digest.
func Authorize(d gate.Decision, planDigest string) error {
	if d.Allowed() && d.Warrant().Binding.Plan != planDigest {
		refusal := problem.Notice{What: "plan", Message: "the gate decision is for a different plan file"}
		return Refuse([]problem.Notice{refusal.WithAction(problem.Plan.Action())})
	}
	return Refuse(d.Refusals())
}
