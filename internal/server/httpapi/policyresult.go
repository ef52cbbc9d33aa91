package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) showRunPolicy(ctx context.Context, who identity.Principal, in v1.ShowRunPolicy) (v1.RunPolicy, error) {
	r, err := s.control.Run(ctx, who, in.Run)
	if err != nil {
		return v1.RunPolicy{}, err
	}
	out := v1.RunPolicy{Status: string(r.PolicyStatus()), PlanDigest: r.Warrant.Binding.Plan, Overrides: r.Overrides}
	for _, p := range r.Policies {
		out.Results = append(out.Results, v1.PolicyResult{AppliedPolicy: appliedPolicy(p)})
	}
	verdicts, err := s.control.RunResults(ctx, r)
	for i, v := range verdicts {
		out.CompositionDigest = r.Composition.Digest
		out.Results[i].Verdict, out.Results[i].Findings, out.Results[i].ResultDigest = &v, rawDetails(v.Findings), r.Composition.Results[i].Digest
	}
	return out, err
}

// rawDetails encodes the details of findings in place, because this package's encoder
// would write a json.Number as a string.
func rawDetails(findings []api.Finding) []api.Finding {
	for _, f := range findings {
		for key, value := range f.Details {
			text, _ := json.Marshal(value) // it was decoded from JSON
			f.Details[key] = json.RawMessage(text)
		}
	}
	return findings
}

func (s *server) replayPolicyVersion(ctx context.Context, who identity.Principal, in v1.ReplayPolicyVersion) (out v1.Page[api.ReplayedPlan], err error) {
	q := postgres.RunQuery{Stack: in.Stack, Limit: cmp.Or(in.Limit, pageSize)}
	if q.Before, err = strconv.ParseInt(cmp.Or(in.Cursor, "0"), 10, 64); err != nil {
		return out, problem.New(api.Invalid, "invalid cursor")
	}
	plans, next, err := s.control.ReplayPolicyVersion(ctx, who, in.Version, q)
	for _, p := range plans {
		p.Added, p.Removed = rawDetails(p.Added), rawDetails(p.Removed)
		out.Items = append(out.Items, p)
	}
	if next > 0 {
		out.Next = strconv.FormatInt(next, 10)
	}
	return out, err
}
