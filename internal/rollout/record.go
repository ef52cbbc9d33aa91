package rollout

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Decode reads a stored rollout record.
func Decode(data []byte) (api.Rollout, error) {
	var r api.Rollout
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&r); err != nil || r.Format != api.RolloutFormat {
		return r, problem.New(api.Stale, "the record of the last rollout cannot be read: it was damaged, or another version wrote it").
			WithAction(problem.Plan.Action().Between("", " makes a new one"))
	}
	for i := range r.Stacks { // records from older releases lack the version numbers of applies, so assign them now
		assignVersion(&r, &r.Stacks[i])
	}
	return r, nil
}

// assignVersion gives a stack's newly completed apply the rollout's next version number, which records the order of the
// applies.
func assignVersion(r *api.Rollout, result *api.StackResult) {
	if result.Status == api.StackApplied && result.Version == 0 {
		r.Version++
		result.Version = r.Version
	}
}

// Find returns the recorded result of a stack. It has no status if there is none.
func Find(r *api.Rollout, k stack.Key) api.StackResult {
	if i := indexOf(r, k.String()); i >= 0 {
		return r.Stacks[i]
	}
	return api.StackResult{Stack: k.String()}
}

// Merge records results. A stack that was not started keeps its earlier result.
func Merge(r *api.Rollout, results ...api.StackResult) {
	for _, result := range results {
		i := indexOf(r, result.Stack)
		if i < 0 || !isUnstarted(result.Status) || isUnstarted(r.Stacks[i].Status) {
			Put(r, result)
		}
	}
}

// Put replaces a stack's result. Findings are not stored, and a repeated report of an
// apply keeps its summary and version.
func Put(r *api.Rollout, result api.StackResult) {
	i := indexOf(r, result.Stack)
	if i < 0 {
		i = len(r.Stacks)
		r.Stacks = append(r.Stacks, api.StackResult{})
	}
	result.Findings = nil
	if result.Encrypted {
		result = omitValues(result)
	}
	result.Workspace = cmp.Or(result.Workspace, r.Stacks[i].Workspace)
	if result.Status == api.StackApplied {
		previous := r.Stacks[i]
		result.Summary = cmp.Or(result.Summary, previous.Summary)
		result.Version = cmp.Or(result.Version, previous.Version)
	}
	assignVersion(r, &result)
	r.Stacks[i] = result
}

// omitValues returns a result without the output of the tool and the hooks that may show the state's values.
func omitValues(result api.StackResult) api.StackResult {
	whole := diagnostic.Report{Diagnostics: result.Diagnostics, Apply: result.Apply}
	kept := whole.WithoutValues()
	if quote := whole.Quote(); quote != "" {
		result.Error = strings.ReplaceAll(result.Error, quote, cmp.Or(kept.Quote(), diagnostic.Withheld))
	}
	result.Diagnostics = kept.Diagnostics
	result.Apply = kept.Apply
	result.Sections = nil
	return result
}

func indexOf(r *api.Rollout, key string) int {
	return slices.IndexFunc(r.Stacks, func(s api.StackResult) bool { return s.Stack == key })
}

func isUnstarted(s api.StackStatus) bool { return s == api.StackBlocked || s == api.StackSkipped }

// Unfinished reports whether a recorded stack has work left.
func Unfinished(r api.StackResult) bool {
	return r.Status != api.StackApplied && r.Status != api.StackUnchanged
}

// Applying returns the result to record before an apply starts.
func Applying(r api.StackResult, at string) api.StackResult {
	r.Status = api.StackApplying
	r.At = at
	r.Error = ""
	r.Hint = ""
	r.Exit = 0
	r.Version = 0
	r.Deferred = nil
	r.NeedsOverride = false
	r.Cause = ""
	r.RepeatOptions = nil
	r.RefusalCodes = nil
	return r
}

// Conclude completes a result with the error and exit code that its run ended with.
func Conclude(r api.StackResult, err error, code int) api.StackResult {
	cause, _ := errors.AsType[earlierError](err)
	r.Cause = string(cause)
	r.RepeatOptions = run.OptionsToRepeat(err)
	r.RefusalCodes = run.RefusalCodes(err)
	_, denied := errors.AsType[*run.PolicyError](err)
	r.NeedsOverride = r.NeedsOverride && denied

	if err == nil {
		r.Error = ""
		r.Hint = ""
		return r
	}
	r.Status = api.StackFailed
	r.Exit = code
	r.Hint = cmp.Or(problem.Hint(err), r.Hint)
	r.Error = cmp.Or(err.Error(), r.Error, "a policy denies the plan")
	if code == exitRefused || code == exitPolicy {
		r.Status = api.StackRefused
	}
	return r
}

// AddVerdicts adds findings, their counts and the violated policies to a result.
func AddVerdicts(r *api.StackResult, verdicts []api.Verdict) {
	check := policy.Collect([]policy.EvaluatedPlan{{Verdicts: verdicts}})
	r.Denied = check.Counts.Deny
	r.Warned = check.Counts.Warn
	r.Findings = check.Findings
	r.Cost = api.CostOf(verdicts)
	var violated, failed []string
	for _, v := range verdicts {
		switch policy.Stand(v) {
		case api.StandsPassed:
		case api.StandsSoftFailed:
			violated = append(violated, v.Path+" (soft-mandatory)")
		case api.StandsHardFailed:
			violated = append(violated, v.Path)
		default:
			failed = append(failed, v.Path)
		}
	}
	var reasons []string
	if len(violated) > 0 {
		reasons = append(reasons, "the plan violates "+strings.Join(violated, " and "))
	}
	if len(failed) > 0 {
		reasons = append(reasons, strings.Join(failed, " and ")+" could not be evaluated")
	}
	r.Error = cmp.Or(strings.Join(reasons, "; "), r.Error)
}
