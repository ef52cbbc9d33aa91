package gate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/composition"
	"github.com/assize-iac/assize/internal/support/canonical"
	"github.com/assize-iac/assize/internal/support/problem"
)

// OverrideMax is how long an override may last.
const OverrideMax = 24 * time.Hour

const (
	justificationMax = 2_000 // in characters
	actorMax         = 200
)

// A Grant is a user's permission for soft failures to pass.
type Grant struct {
	Results       []string // digests of the results to override; empty means all that need it
	Actor         string
	Justification string
	Expires       time.Time
}

// Soft lists a warrant's soft failures, each of which needs its own override.
func Soft(w api.Warrant) []api.Result {
	var soft []api.Result
	if w.Composition == nil {
		return nil
	}
	for _, r := range w.Composition.Results {
		if policy.Stand(api.Verdict{Outcome: r.Outcome, Enforcement: r.Enforcement}) == api.StandsSoftFailed {
			soft = append(soft, r)
		}
	}
	return soft
}

// Override creates a grant's overrides at the time now. It rejects results that need no override
// (docs/concepts/warrant.md#overrides).
func Override(w api.Warrant, g Grant, now time.Time) (api.Overrides, error) {
	soft, err := selectSoftResults(Soft(w), g.Results)
	if err != nil {
		return api.Overrides{}, err
	}
	now = now.UTC().Truncate(time.Second) // the precision with which an override stores times
	doc := api.Overrides{Format: api.OverrideFormat}
	for _, r := range soft {
		o := api.Override{
			Run: w.Run, Plan: w.Binding.Plan, Policy: r.Policy, PolicyDigest: r.PolicyDigest, Result: r.Digest,
			Actor: strings.TrimSpace(g.Actor), Justification: strings.TrimSpace(g.Justification),
			Created: now.Format(time.RFC3339), Expires: g.Expires.UTC().Format(time.RFC3339),
		}
		if why := overrideFault(o, now); why != "" {
			return api.Overrides{}, problem.New(api.Invalid, "invalid override: it %s", why).
				WithHint("%s", overrideFaultHint(o))
		}
		doc.Overrides = append(doc.Overrides, o)
	}
	doc.Seal, err = overridesChecksum(doc)
	return doc, err
}

// selectSoftResults returns the failed soft-mandatory results that have the given digests, or all of them if digests is
// empty.
func selectSoftResults(soft []api.Result, digests []string) ([]api.Result, error) {
	if len(soft) == 0 {
		return nil, problem.New(api.Refused, "the plan needs no override: no soft-mandatory policy failed").WithAction(problem.Apply.Action())
	}
	if len(digests) == 0 {
		return soft, nil
	}
	byDigest := map[string]api.Result{}
	var all []string
	for _, r := range soft {
		byDigest[r.Digest] = r
		all = append(all, r.Digest)
	}
	var out []api.Result
	for _, d := range digests {
		r, ok := byDigest[d]
		if !ok {
			return nil, problem.New(api.Refused, "the plan has no result %q that needs an override", d).
				WithHint("the results that need one: %s", strings.Join(all, ", "))
		}
		out = append(out, r)
	}
	return out, nil
}

// EncodeOverrides serialises an overrides document.
func EncodeOverrides(doc api.Overrides) ([]byte, error) { return encodeJSON("the override", doc) }

// OpenOverrides parses an overrides document strictly: in RFC 8785 form it must equal this build's
// encoding, so that no field is missing, duplicated, misspelt, or meant for a later version.
// [Decide] determines whether an override applies.
func OpenOverrides(data []byte) ([]api.Override, error) {
	var doc api.Overrides
	if err := decodeStrict(data, &doc); err != nil {
		return nil, noOverride("it cannot be read: %w", err)
	}
	if doc.Format != api.OverrideFormat {
		return nil, noOverride("it has format %d; this version reads %d", doc.Format, api.OverrideFormat)
	}
	if len(doc.Overrides) == 0 {
		return nil, noOverride("it contains no overrides")
	}
	if !matchesJSON(data, doc) {
		return nil, noOverride("a field is missing, duplicated or misspelt")
	}
	if checksum, err := overridesChecksum(doc); err != nil || doc.Seal != checksum {
		return nil, noOverride("checksum mismatch; it has been edited or damaged")
	}
	return doc.Overrides, nil
}

// overridesChecksum returns the digest of a document without its checksum.
func overridesChecksum(doc api.Overrides) (string, error) {
	return canonical.Digest(struct {
		api.Overrides
		Seal string `json:"seal,omitempty"` // shadows the embedded Seal field, so that the checksum omits it
	}{Overrides: doc})
}

func noOverride(format string, args ...any) *problem.Error {
	return problem.New(api.Invalid, "invalid override file: "+format, args...).WithAction(problem.Override.Action())
}

// matchesJSON reports whether data encodes exactly v.
func matchesJSON(data []byte, v any) bool {
	encoded, err := json.Marshal(v)
	if err != nil {
		return false
	}
	want, got := jsontext.Value(encoded), jsontext.Value(data).Clone()
	return want.Canonicalize() == nil && got.Canonicalize() == nil && bytes.Equal(got, want)
}

// findOverride finds the override for a soft-failed verdict, or returns refusals
// (docs/concepts/warrant.md#overrides).
func (f Facts) findOverride(i int) (api.Override, []problem.Notice) {
	v := f.Verdicts[i]
	digest, err := composition.ResultDigest(v)
	if err != nil {
		return api.Override{}, []problem.Notice{newRefusal("policy", err.Error(), replan())}
	}
	if c := f.Warrant.Composition; f.Review != nil && c != nil && i < len(c.Results) {
		digest = c.Results[i].Digest // use the recorded digest: a stored warrant has no findings to hash
	}
	r := composition.Result(v, digest)
	why := "there is none"
	summary := fmt.Sprintf("the %s %s needs an override", v.Engine.Noun(), v.Path) // without digests, for comments
	for _, o := range f.Overrides {
		unfit := bindingMismatch(o, f.Warrant, r)
		if unfit == "" {
			unfit = overrideFault(o, f.At)
		}
		if unfit == "" {
			return o, nil
		}
		if o.Policy == r.Policy {
			why = "the existing one " + unfit
			summary = fmt.Sprintf("the %s %s needs an override, because the earlier one no longer holds", v.Engine.Noun(), v.Path)
		}
	}
	missing := newRefusal("override", fmt.Sprintf("the %s needs an override: %s", policyLabel(v), why), f.overrideHint(r))
	missing.Code, missing.Subject = OverrideMissing, PolicyID(v)
	missing.Summary = summary
	return api.Override{}, []problem.Notice{missing}
}

// overrideHint returns the next step for a failed policy result without an override: override the result if the warrant
// records it, and otherwise plan again first.
func (f Facts) overrideHint(r api.Result) problem.Action {
	for _, recorded := range Soft(f.Warrant) {
		if recorded == r {
			return problem.Override.Action()
		}
	}
	return replan()
}

// bindingMismatch names the part of a result that an override does not match, or returns "".
func bindingMismatch(o api.Override, w api.Warrant, r api.Result) string {
	switch {
	case hasChanged(o.Run, w.Run) || hasChanged(o.Plan, w.Binding.Plan):
		return "is for another plan"
	case hasChanged(o.Policy, r.Policy):
		return "is for another policy"
	case hasChanged(o.PolicyDigest, r.PolicyDigest):
		return "is for another version of the policy"
	case hasChanged(o.Result, r.Digest):
		return "is for different findings"
	}
	return ""
}

// overrideFault describes why an override is invalid in itself at the given time, or returns "".
func overrideFault(o api.Override, at time.Time) string {
	created, errCreated := time.Parse(time.RFC3339, o.Created)
	expires, errExpires := time.Parse(time.RFC3339, o.Expires)
	switch {
	case errCreated != nil || errExpires != nil:
		return "has an invalid creation or expiry time"
	case created.After(at):
		return "was made in the future, at " + o.Created
	case !at.Before(expires):
		return "expired at " + o.Expires
	case expires.Sub(created) > OverrideMax:
		return "lasts more than 24 hours"
	case !isValidText(o.Justification, justificationMax):
		return "has no justification of 1 to 2,000 characters"
	case !isValidText(o.Actor, actorMax):
		return "has no actor of 1 to 200 characters"
	}
	return ""
}

// overrideFaultHint returns the hint for an override that is invalid when created.
func overrideFaultHint(o api.Override) string {
	switch {
	case !isValidText(o.Justification, justificationMax):
		return "give a reason with --justification TEXT"
	case !isValidText(o.Actor, actorMax):
		return "set the USER environment variable"
	}
	return "set the expiry with --for 4h or --expires; the maximum is 24 hours"
}

// Ended reports whether an override has expired.
func Ended(o api.Override, at time.Time) bool {
	expires, err := time.Parse(time.RFC3339, o.Expires)
	return err != nil || !at.Before(expires)
}

// isValidText reports whether text is trimmed, non-empty and within the length limit.
func isValidText(text string, most int) bool {
	return text != "" && text == strings.TrimSpace(text) && utf8.ValidString(text) && utf8.RuneCountInString(text) <= most
}
