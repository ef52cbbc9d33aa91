package policyset

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/except"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Evaluation checks the plan of one run.
type Evaluation struct {
	Engines    []policy.Engine
	Plan       *plan.Plan
	Provenance api.Provenance
	Stack      policy.Stack
	Facts      []byte         // JSON object that supplies input.run
	Secrets    secret.Catalog // sensitive values that the plan may not mark
	Now        time.Time
	Checks     set.CheckResults // by the names in the run's snapshot

	// Policy exceptions in the stack's own repository match StackKey. Those in a published policy set match StackName.
	StackKey, StackName string

	Read func(run.Policy) ([]byte, error) // returns a policy's artifact
}

// Verdicts returns one verdict per policy, in order. It fails only if Read fails or
// ctx ends; every other failure is an errored verdict.
func (e Evaluation) Verdicts(ctx context.Context, policies []run.Policy) (out []api.Verdict, err error) {
	e.Plan = set.Set{}.WithChecks(e.Checks).WithCost(e.Plan.WithSecrets(e.Secrets))
	var published []api.Verdict
	for i, p := range policies {
		sameBundle := i > 0 && p.Kind == run.PolicyPublished && p.Version == policies[i-1].Version
		var content []byte
		if p.Digest != "" && !sameBundle {
			if content, err = e.Read(p); err != nil {
				return nil, err
			}
		}
		if p.Kind != run.PolicyPublished {
			out = append(out, e.finishVerdict(p, e.evaluateUploaded(ctx, p, content)))
			continue
		}
		if !sameBundle {
			published = e.evaluatePublished(ctx, policies[i:], content)
		}
		v := erroredVerdict(problem.New(api.Invalid, "cannot read the policy's bundle").WithHint("publish the policy set again"))
		if at := slices.IndexFunc(published, func(v api.Verdict) bool { return v.Path == p.Path }); at >= 0 {
			v = published[at]
		}
		out = append(out, e.finishVerdict(p, v))
	}
	return out, ctx.Err()
}

func erroredVerdict(err error) api.Verdict { return policy.Errored(policy.Source{}, err) }

// evaluatePublished evaluates the policies that are in the same bundle as policies[0]. It returns nil if the bundle's
// format is unknown.
func (e Evaluation) evaluatePublished(ctx context.Context, policies []run.Policy, content []byte) []api.Verdict {
	p, wanted := policies[0], map[string]run.Policy{}
	for _, other := range slices.Backward(policies) {
		if other.Version == p.Version {
			wanted[other.Path] = other
		}
	}
	b, ok := readBundle(content)
	b.Policies = slices.DeleteFunc(b.Policies, func(m member) bool { return wanted[m.Path].Name == "" })
	if !ok || len(b.Policies) == 0 {
		return nil
	}
	checks := e.Checks
	checks.ByName = map[string]checkspec.Result{}
	stack := e.StackName
	if strings.HasPrefix(p.Name, repositoryPrefix) {
		stack = e.StackKey
	}
	var s set.Set
	for _, f := range b.Exceptions {
		loaded := except.Load(f.Name, f.Data)
		loaded.Stack, loaded.Instance, _ = strings.Cut(stack, ":")
		s.Exceptions = append(s.Exceptions, loaded)
	}
	for i, m := range b.Policies {
		src := m.policySource()
		if m.Language == api.Rego && !m.Decision {
			src = e.withFacts(src)
		}
		if m.Language == api.Checks { // a check's enforcement level decides whether its failure is an error
			src.Enforcement, checks.ByName[m.Path] = wanted[m.Path].Enforcement, e.Checks.ByName[wanted[m.Path].Name]
		}
		// The policies are not linked here, because the build has already linked them.
		s.Policies = append(s.Policies, set.Policy{Source: src, Exceptions: s.Exceptions, Origin: i})
	}
	verdicts := e.evaluateSet(ctx, s.WithChecks(checks))
	for i, m := range b.Policies {
		// the digest of the policy as stored, without the input.run facts added for this run
		verdicts[i].Digest = m.policySource().Digest()
	}
	for _, exceptions := range verdicts[len(b.Policies):] {
		verdicts[0].Findings = append(verdicts[0].Findings, exceptions.Findings...) // warnings about expired policy exceptions
	}
	return verdicts[:len(b.Policies)]
}

var mentionsRun = lazy.Regexp(`\.run\b|["\x60]run["\x60]`)

// withFacts supplies input.run to a policy that mentions it. Other policies stay the
// same from run to run, so that the engine can reuse their compiled form.
func (e Evaluation) withFacts(src policy.Source) policy.Source {
	if slices.ContainsFunc(src.Files, func(f policy.File) bool { return mentionsRun().Match(f.Data) }) {
		src.Rego.Facts = []policy.File{{Name: "run.json", Data: e.Facts}}
	}
	return src
}

func (e Evaluation) evaluateSet(ctx context.Context, s set.Set) []api.Verdict {
	s.Engines, s.Now = e.Engines, func() time.Time { return e.Now }
	from := input.Provenance{Kind: e.Provenance.Kind, Source: e.Provenance.Source, Subject: e.Provenance.Subject}
	return s.WithRun(policy.Run{From: from, Stack: e.Stack}).EvaluatePlan(ctx, e.Plan)
}

// finishVerdict binds a verdict to its policy's entry in the run's snapshot. Secrets are masked even in the policy's
// own text, and a verdict that contains an encoded secret is withheld.
func (e Evaluation) finishVerdict(p run.Policy, v api.Verdict) api.Verdict {
	v.Path, v.Enforcement, v.Input, v.Bundle = p.Name, p.Enforcement, e.Plan.Digest, p.Digest
	for i := range v.Findings {
		v.Findings[i].Policy = p.Name
	}
	var canaries input.Canaries
	for _, s := range e.Secrets.Texts() {
		// Do not search for secrets that are short or plain words, because they would match ordinary text.
		if n := len(strings.TrimSpace(s)); utf8.ValidString(s) && (n >= 16 || n >= 8 && strings.ContainsFunc(s, unicode.IsDigit)) {
			canaries = append(canaries, input.Canary{Name: "of a sensitive variable", Value: s})
		}
	}
	if len(canaries) == 0 {
		return v
	}
	return policy.Withhold(policy.Scrub(v, e.Plan), canaries)
}
