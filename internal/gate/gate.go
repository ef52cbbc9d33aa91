package gate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Facts is everything a decision depends on.
type Facts struct {
	Warrant  api.Warrant   `json:"Sealed"` // the runner protocol still uses this older JSON name
	Now      api.Binding   // the plan's inputs as observed now; Now.Document is the evaluated plan's
	Policies int           // how many policies the applier named
	Verdicts []api.Verdict // the applier's verdicts on the plan about to be applied
	StackDir string        `json:"Place"` // the stack's path, relative to the base directory of policy paths

	Overrides []api.Override // all available overrides, applicable or not
	At        time.Time      // the moment of the decision

	// Review is set on a server. A server does not evaluate the policies again: Policies is the size of the run's
	// policy snapshot, and Verdicts are the verdicts in Warrant.
	Review *Review
}

// A Decision says whether a plan may be applied. Only [Decide] creates one that allows; the zero value
// refuses.
type Decision struct {
	allowed   bool
	warrant   api.Warrant
	refusals  []problem.Notice
	overrides []api.Override
}

// Allowed reports whether the apply may start.
func (d Decision) Allowed() bool { return d.allowed && len(d.refusals) == 0 }

// Warrant returns the warrant that was decided on.
func (d Decision) Warrant() api.Warrant { return d.warrant }

// Refusals lists every reason to refuse the apply. It is non-empty unless the apply is allowed.
func (d Decision) Refusals() []problem.Notice {
	if !d.allowed && len(d.refusals) == 0 {
		return []problem.Notice{newRefusal("warrant", "the gate made no decision", replan())}
	}
	return d.refusals
}

// Overrides lists the overrides that waived soft failures, in the order of the verdicts.
func (d Decision) Overrides() []api.Override { return d.overrides }

// Violation reports whether failed policies and missing overrides are the only reasons to refuse the apply. This
// distinguishes a policy denial from a stale plan.
func (d Decision) Violation() bool {
	for _, r := range d.Refusals() {
		if r.What != "policy" && r.What != "override" {
			return false
		}
	}
	return !d.Allowed()
}

// The codes of the refusals that callers tell apart.
const (
	HeldByRollout   problem.NoticeCode = "held_by_rollout"
	OverrideMissing problem.NoticeCode = "override_missing" // its subject is a [PolicyID]
)

// PolicyID identifies the policy or check of a verdict among those of a run.
func PolicyID(v api.Verdict) string { return string(v.Engine) + " " + v.Path }

func replan() problem.Action { return problem.Plan.Action() }

// Decide evaluates all facts and collects every reason to refuse the apply, in the documented order.
func Decide(f Facts) Decision {
	var refusals []problem.Notice
	if err := verifyChecksum(f.Warrant); err != nil {
		refusals = append(refusals, newRefusal("warrant", err.Error(), replan()))
	}
	// A plan made against upstream stacks' planned outputs cannot be applied, because those outputs do not exist yet.
	if up := f.Warrant.Upstream; len(up) > 0 {
		refusals = append(refusals, newRefusal("upstream",
			"the plan is conditional on the planned outputs of "+strings.Join(up, " and "), replan()))
	}
	refusals = slices.Concat(refusals, Compare(f.Warrant.Binding, f.Now), CompareOutputs(f.Warrant.Binding.Outputs, f.Now.Outputs))
	if was := f.Warrant.Binding.Document; was == "" || was != f.Now.Document {
		refusals = append(refusals, newRefusal("document", "the plan's JSON does not match its warrant", replan()))
	}
	reasons, overrides := verdictRefusals(f)
	refusals = append(refusals, reasons...)
	if f.Review != nil {
		refusals = append(refusals, f.Review.approvalRefusals(f.Warrant)...)
	}
	return Decision{allowed: len(refusals) == 0, warrant: f.Warrant, refusals: refusals, overrides: overrides}
}

// verdictRefusals returns the refusals that the verdicts cause, and the overrides used. Having no policies
// is not a refusal: only those that the applier names are enforced
// (docs/concepts/warrant.md#apply-steps).
func verdictRefusals(f Facts) (refusals []problem.Notice, overrides []api.Override) {
	if f.Policies != len(f.Verdicts) {
		refusals = append(refusals, newRefusal("policy",
			fmt.Sprintf("%d policies were selected but %d evaluated", f.Policies, len(f.Verdicts)), problem.Apply.Action()))
	}
	for i, v := range f.Verdicts {
		if r, ok := verdictRefusal(v, f.Now.Document); ok {
			refusals = append(refusals, r)
		} else if policy.Stand(v) == api.StandsSoftFailed {
			o, missing := f.findOverride(i)
			refusals = append(refusals, missing...)
			if len(missing) == 0 {
				overrides = append(overrides, o)
			}
		}
	}
	return append(refusals, omittedPolicyRefusals(f)...), overrides
}

// omittedPolicyRefusals refuses an apply that omits a policy that soft-failed at plan time: naming other
// policies, or others of the same name, must not take the place of an override
// (docs/concepts/warrant.md#overrides). Such a policy comes from assize.yaml, whose policies apply
// when none is named.
func omittedPolicyRefusals(f Facts) []problem.Notice {
	var refusals []problem.Notice
	for _, r := range Soft(f.Warrant) {
		evaluated := slices.ContainsFunc(f.Verdicts, func(v api.Verdict) bool { return v.Path == r.Policy && v.Engine == r.Engine })
		elsewhere := hasChanged(f.Warrant.Place, f.StackDir)
		if evaluated && !elsewhere {
			continue
		}
		message := fmt.Sprintf("the %s %s, which the plan violates, was not evaluated again", r.Engine.Noun(), r.Policy)
		if evaluated {
			message += ": a different file with that name was"
		}
		refusals = append(refusals, newRefusal("override", message, problem.Apply.Action()))
	}
	return refusals
}

// verdictRefusal returns the refusal for one verdict, except for a soft failure. It checks the input
// digest first, since a pass for another plan is worthless.
func verdictRefusal(v api.Verdict, document string) (problem.Notice, bool) {
	if v.Input != document || document == "" {
		return newRefusal("policy", "the "+policyLabel(v)+" evaluated a different plan", replan()), true
	}
	switch policy.Stand(v) {
	case api.StandsPassed, api.StandsSoftFailed: // overrides are checked separately
		return problem.Notice{}, false
	case api.StandsHardFailed:
		return newRefusal("policy", "the plan violates the "+policyLabel(v), replan().Between("change the configuration and run ", "")), true
	}
	why := v.Error
	if why == "" {
		why = "it returned no outcome"
	}
	return problem.Notice{What: "policy", Message: fmt.Sprintf("the %s could not be evaluated: %s", policyLabel(v), why), Hint: v.Hint}, true
}

func policyLabel(v api.Verdict) string {
	return fmt.Sprintf("%s %s (sha256:%s)", v.Engine.Noun(), v.Path, policy.Short(v.Digest))
}

func newRefusal(what, message string, next problem.Action) problem.Notice {
	return problem.Notice{What: what, Message: message}.WithAction(next)
}
