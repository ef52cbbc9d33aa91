package pullrequest

import (
	"slices"

	"github.com/assize-iac/assize/internal/repo"
)

// checkPatterns refuses a commit whose policies or exceptions miss the stacks below a
// folder. If only the default branch has such a policy pattern, it is widened instead:
// the pull request that corrects it must be both checked and mergeable.
func (r *selector) checkPatterns() error {
	if r.Drift {
		return nil
	}
	warnings, err := repo.CheckPatterns(r.head.Misfits())
	if err != nil {
		return err
	}
	for _, m := range r.head.MisfitsUnder(r.base.Config.Settings) {
		if m.Err() != nil {
			r.out.Widened[m.Pattern] = m.Fixed()
			warnings = append(warnings, "on the default branch, "+m.String()+"; the policy is applied to those stacks")
		}
	}
	r.out.Warnings = append(r.out.Warnings, warnings...)
	return nil
}

// widen returns a copy of cfg whose policies also have the fixed form of each pattern.
func widen(cfg repo.Config, fixed map[string]string) repo.Config {
	settings := *cfg.Settings
	settings.Policies = slices.Clone(settings.Policies)
	for i, p := range settings.Policies {
		for _, pattern := range p.Stacks {
			if wider, ok := fixed[pattern]; ok {
				settings.Policies[i].Stacks = append(slices.Clip(settings.Policies[i].Stacks), wider)
			}
		}
	}
	cfg.Settings = &settings
	return cfg
}
