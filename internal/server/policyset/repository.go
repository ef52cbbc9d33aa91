package policyset

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// repositoryPrefix starts the names of a repository's own policies.
const repositoryPrefix = "./"

// FromRepository compiles the policies, checks and exceptions that cfg applies to a stack's
// directory. The caller stores the bundle and sets each policy's Digest and Version.
func FromRepository(ctx context.Context, engines []policy.Engine, cfg repo.Config, dir string) (bundle []byte, policies []run.Policy, err error) {
	b, err := compileRepository(ctx, engines, cfg, dir)
	if err != nil {
		return nil, nil, err
	}
	for _, p := range b.linked {
		policies = append(policies, run.Policy{Name: repositoryPrefix + p.Source.Path, Scope: "stack", Enforcement: cmp.Or(p.Source.Enforcement, api.HardMandatory),
			Kind: run.PolicyPublished, SetName: repo.ConfigName, Path: p.Source.Path})
	}
	for i, c := range b.set.Checks {
		policies = append(policies, run.Policy{Name: repositoryPrefix + c.Source.Path, Scope: "stack", Enforcement: c.Source.Enforcement,
			Kind: run.PolicyPublished, SetName: repo.ConfigName, Path: c.Source.Path, CheckStage: b.out.Policies[len(b.linked)+i].CheckStage})
	}
	return b.out.Bundle, policies, nil
}

func compileRepository(ctx context.Context, engines []policy.Engine, cfg repo.Config, dir string) (*builder, error) {
	if len(cfg.Settings.Policies) > policiesMax {
		return nil, problem.New(api.Invalid, "%s lists more than %d policies", repo.ConfigName, policiesMax)
	}
	if err := checkPaths(cfg); err != nil {
		return nil, err
	}
	b := &builder{engines: policy.WithContext(ctx, engines), root: cfg.Root}
	b.set.StackPath = dir
	if err := cfg.AddPolicies(&b.set); err != nil || len(b.set.Policies)+len(b.set.Checks) == 0 {
		return b, err
	}
	b.set.Policies = keepStrictest(b.set.Policies)
	if err := set.ValidateExceptions(b.set.Exceptions); err != nil {
		return nil, err
	}
	return b, b.compilePolicies(ctx)
}

// keepStrictest keeps one entry of a policy that is listed with several enforcements.
func keepStrictest(all []set.Policy) (out []set.Policy) {
	order := []api.Enforcement{api.Advisory, api.SoftMandatory, api.HardMandatory}
	for _, p := range all {
		i := slices.IndexFunc(out, func(q set.Policy) bool {
			return q.Source.Path == p.Source.Path && q.Source.Digest() == p.Source.Digest()
		})
		if i < 0 {
			out = append(out, p)
		} else if slices.Index(order, p.Source.Enforcement) > slices.Index(order, out[i].Source.Enforcement) {
			out[i] = p
		}
	}
	return out
}
