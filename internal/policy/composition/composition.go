// Package composition joins the verdicts on one plan into a result with a digest, to which warrants and overrides are bound.
package composition

import (
	"encoding/json"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/canonical"
	"github.com/assize-iac/assize/internal/support/problem"
)

// New joins the verdicts on one plan into its composition (docs/concepts/policy.md#digests). Their
// order is preserved and is part of the digest.
func New(verdicts []api.Verdict) (api.Composition, error) {
	c := api.Composition{Results: []api.Result{}, Outcome: policy.Strongest(verdicts)}
	for _, v := range verdicts {
		digest, err := ResultDigest(v)
		if err != nil {
			return api.Composition{}, err
		}
		c.Results = append(c.Results, Result(v, digest))
	}
	var err error
	c.Digest, err = digestOf(c)
	return c, err
}

// Result returns the entry of a verdict in a composition. digest is its [ResultDigest].
func Result(v api.Verdict, digest string) api.Result {
	return api.Result{Policy: v.Path, Engine: v.Engine, PolicyDigest: v.Digest, Enforcement: v.Enforcement, Outcome: v.Outcome, Digest: digest}
}

// digestOf returns the digest of a composition, excluding its own digest field.
func digestOf(c api.Composition) (string, error) {
	c.Digest = ""
	return canonical.Digest(c)
}

// Matches reports whether a composition matches these verdicts. Their findings may be absent,
// since a warrant keeps only the results' digests.
func Matches(c api.Composition, verdicts []api.Verdict) bool {
	if len(c.Results) != len(verdicts) || c.Outcome != policy.Strongest(verdicts) {
		return false
	}
	for i, v := range verdicts {
		if c.Results[i].Digest == "" || c.Results[i] != Result(v, c.Results[i].Digest) {
			return false
		}
	}
	digest, err := digestOf(c)
	return err == nil && digest == c.Digest
}

// ResultDigest identifies a policy's result on a plan: the whole verdict and every finding, with
// any exception. The plan's name is excluded, since renaming does not change the plan.
func ResultDigest(v api.Verdict) (string, error) {
	v.Plan = ""
	r := struct {
		api.Verdict
		Findings []finding `json:"findings"`
	}{Verdict: v, Findings: []finding{}}
	for _, f := range v.Findings {
		f.Plan = ""
		if f.RuleID != "" && len(f.Positions) > 0 {
			// Leave the rule's ID and the position of its definition out of the digest, so that overrides from earlier
			// releases still match. The policy's digest already determines both.
			f.RuleID, f.Positions = "", f.Positions[:len(f.Positions)-1]
		}
		details, err := json.Marshal(f.Details)
		if err != nil {
			return "", problem.New(api.Internal, "cannot hash the findings of %s: %w", v.Path, err)
		}
		r.Findings = append(r.Findings, finding{f, string(details)})
	}
	return canonical.Digest(r)
}

// A finding is an api.Finding prepared for hashing, with its details as a JSON string. RFC 8785 reads every number as a
// float64, in which 9007199254740993 and 9007199254740992 are equal. A string, with its keys sorted, loses nothing.
type finding struct {
	api.Finding
	Details string `json:"details"`
}
