package run

import (
	"slices"

	"github.com/assize-iac/assize/api"
)

// A PolicyKind determines how the artifact of a [Policy] is read.
type PolicyKind string

// The kinds of policy. OPA and Sentinel policies are created through the Terraform Cloud API (/api/v2).
const (
	PolicyPublished PolicyKind = "published"
	PolicyOPA       PolicyKind = "opa"
	PolicySentinel  PolicyKind = "sentinel"
)

// A Policy is one entry of a run's policy snapshot. It yields exactly one verdict.
type Policy struct {
	Name        string          `json:"name"`  // the policy's path, as its verdict reports it; unique among the run's policies
	Scope       string          `json:"scope"` // where the policy is attached: organisation, project or stack
	Enforcement api.Enforcement `json:"enforcement"`
	// ForbidAutoOverride is only reported by the API: -auto-approve overrides no policy.
	ForbidAutoOverride bool `json:"forbid_auto_override,omitempty"`

	Kind       PolicyKind `json:"kind"`
	Set        string     `json:"set"` // the ID of the policy set
	SetName    string     `json:"set_name"`
	Attachment string     `json:"attachment,omitempty"`
	Version    string     `json:"version"` // ID of the set's version, or of a single /api/v2 policy
	Number     int        `json:"number,omitempty"`
	Digest     string     `json:"digest"`          // the digest of the policy's artifact; "" if nothing was uploaded
	Path       string     `json:"path,omitempty"`  // the policy's path within its policy set; "" for a whole version uploaded through /api/v2
	Query      string     `json:"query,omitempty"` // the Rego query to evaluate; set only for a single OPA policy

	CheckStage string `json:"check_stage,omitempty"` // the stage of the run at which a check runs; "" if this is a policy and not a check
}

// The results that [Remote.PolicyStatus] can return in addition to the outcomes of an [api.Composition].
const (
	PolicyNone       api.Standing = "none"
	PolicyPending    api.Standing = "pending"
	PolicyOverridden api.Standing = "overridden"
)

// ChecksNeedOverride reports whether a soft-mandatory check denies a plan that nothing stronger denies.
func (r *Remote) ChecksNeedOverride() bool {
	if r.Composition == nil || r.Composition.Outcome != api.StandsSoftFailed {
		return false
	}
	for _, result := range r.Composition.Results {
		if result.Engine == api.Checks && result.Outcome == api.Failed && result.Enforcement == api.SoftMandatory {
			return true
		}
	}
	return false
}

// PolicyStatus summarises the run's policy results for display. A run that ended
// before its evaluation is errored, so that clients stop polling.
func (r *Remote) PolicyStatus() api.Standing {
	switch {
	case len(r.Policies) == 0:
		return PolicyNone
	case r.Composition == nil && r.Stage.Final():
		return api.StandsErrored
	case r.Composition == nil:
		return PolicyPending
	case r.Composition.Outcome != api.StandsSoftFailed || r.Stage == StageNeedsOverride:
		return r.Composition.Outcome
	}
	for _, result := range r.Composition.Results {
		overridden := slices.ContainsFunc(r.Overrides, func(o api.Override) bool { return o.Result == result.Digest })
		if result.Outcome == api.Failed && result.Enforcement == api.SoftMandatory && !overridden {
			return api.StandsSoftFailed
		}
	}
	return PolicyOverridden
}
