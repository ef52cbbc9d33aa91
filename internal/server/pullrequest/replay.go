package pullrequest

import (
	"cmp"
	"context"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/settings"
)

// ReplayRules returns what rules would have decided about a pull request's rollout, if only its author had pushed. It stores nothing.
func (e *Engine) ReplayRules(ctx context.Context, r *hosted.Rollout, rules []settings.ApprovalRule) (none v1.RuleDecision, _ error) {
	p := e.newPass(postgres.Subject{})
	p.state.Rollout = r
	if err := p.openRepository(ctx, r.Repository); err != nil {
		return none, err
	}
	pr, err := p.client.PullRequest(ctx, r.PullRequest.Number)
	if err != nil {
		return none, err
	}
	remote, err := p.client.Remote(ctx)
	if err != nil {
		return none, err
	}
	users := p.newPeople(ctx)
	isWriter := users.CanPush(pr.Author)
	decide := func() approvalrule.Decision {
		c := r.DescribeChange()
		c.AuthorIsWriter = isWriter
		c.Fork = pr.Fork
		if target := cmp.Or(r.Target, pr.Base); target != r.BaseBranch(remote.DefaultBranch) {
			c.OtherBase = target
		}
		c.WithoutBase = true
		c.WithholdsSecrets = p.state.Repository.WithholdsSecrets
		c.Pushers = approvalrule.Pushers{Logins: []string{pr.Author}, Complete: true}
		return approvalrule.Decide(rules, c)
	}
	r.SetCode(approvalrule.Code{}, "")
	change := r.DescribeChange()
	change.AuthorIsWriter = isWriter
	isConcerned := slices.ContainsFunc(rules, func(rule settings.ApprovalRule) bool { return approvalrule.Concerns(rule, change) })
	if d := decide(); !isConcerned || pr.Fork || users.Err() != nil {
		return d.Document(""), users.Err()
	}
	if err := p.readPastFacts(ctx, r, pr); err != nil {
		return none, err
	}
	return decide().Document(""), nil
}

func (p *pass) readPastFacts(ctx context.Context, r *hosted.Rollout, pr forge.PullRequest) error {
	base := cmp.Or(r.MergedWith, r.EnvBranch.Base, r.BaseCommit)
	if _, absent := p.source.SameFiles(ctx, base, r.Commit); absent != nil {
		// if the fetch fails, the replayed decision reports the missing files
		_, _, _ = p.source.Fetch(ctx, p.client.HeadRef(pr), "refs/heads/"+pr.Base)
	}
	if err := p.readCode(ctx, r, base); err != nil {
		return err
	}
	if err := p.outlinePlans(ctx, r, r.Members); err != nil {
		return err
	}
	r.PrepareReplay()
	return nil
}
