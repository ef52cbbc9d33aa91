package run

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CheckToolOverride refuses an override that tofu or terraform may have sent without prompting, if it would waive a
// policy created through /api/v2. HCP Terraform reports such policies as a task stage, at which the tools always
// prompt. Assize reports them as a policy check, which -auto-approve overrides silently.
func (r *Remote) CheckToolOverride() error {
	if auto := r.Request.AutoApply; auto != nil && !*auto {
		return nil
	}
	for _, soft := range r.SoftFailures() {
		for _, p := range r.Policies {
			if p.Name == soft.Policy && p.Kind != PolicyPublished {
				return problem.New(api.Refused, "the mandatory policy %s cannot be overridden by -auto-approve or the remote backend", p.Name).
					WithAction(problem.OverrideRun.For(r.ID, "--justification", "TEXT"))
			}
		}
	}
	return nil
}
