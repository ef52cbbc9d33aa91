package pullrequest

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const overrideLifetime = time.Hour // as with assize run override

// A softFailure is a stack whose run waits for overrides of these results.
type softFailure struct {
	member  *rollout.Member
	results []api.Result
}

// overrideCommand overrides as the commenter's own user on the server, so that write access
// to the repository gives no authority that assize run override would refuse.
func (p *pass) overrideCommand(ctx context.Context, c command) error {
	keys, ok := p.currentStacks(c)
	if !ok {
		return nil
	}
	if c.predatesPlans(keys) {
		p.refuseCommand(c, "it was written before the plans were ready. Review them, then comment again.")
		return nil
	}
	failures, err := p.softFailures(ctx, keys, c.Override.Policy)
	if err != nil {
		return err
	}
	if len(failures) == 0 {
		p.refuseCommand(c, "no matching plan waits for an override. A hard-mandatory failure cannot be overridden, and a preview only after its real plan.")
		return nil
	}
	who, err := p.Control.Commenter(ctx, p.repository, c.account)
	if err != nil {
		return err
	}
	if who.ID == "" {
		p.refuseCommand(c, "an override needs the permission `policy:override_soft` on the server, and no user signs in there as "+report.Code(c.login)+
			". Sign in with this account and comment again, or run "+report.Code("assize run override "+failures[0].member.Run+" --justification TEXT")+".")
		return nil
	}
	return p.overrideAll(ctx, c, who, failures)
}

// currentStacks returns the planned stacks that a command names. It refuses the command if
// there is no such stack, or if the plans are about to be replaced.
func (p *pass) currentStacks(c command) (keys []string, ok bool) {
	r := p.rollout
	if r == nil || r.Stale || r.Retired() || r.Head != p.PullRequest.Head {
		p.refuseCommand(c, "the plans are out of date. Comment again when the new ones are ready.")
		return nil, false
	}
	keys, unknown := chooseKeys(r.Keys(), c.Stacks)
	if len(unknown) > 0 {
		p.refuseCommand(c, "no planned stack matches "+report.StackList(unknown)+". To add a stack, comment `assize plan STACK`.")
	}
	return keys, len(unknown) == 0
}

func (p *pass) softFailures(ctx context.Context, keys []string, policy string) (failures []softFailure, err error) {
	for _, key := range keys {
		m := p.rollout.Member(key)
		if !m.Is(api.StackPlanned) || len(m.RunBlockers) == 0 {
			continue
		}
		x, err := p.Control.Run(ctx, postgres.Server(), m.Run)
		if err != nil {
			return nil, err
		}
		results := slices.DeleteFunc(x.SoftFailures(), func(soft api.Result) bool { return policy != "" && path.Clean(soft.Policy) != path.Clean(policy) })
		if x.Stage.Reviewable() && len(results) > 0 { // its stage stays when an override expires
			failures = append(failures, softFailure{m, results})
		}
	}
	return failures, nil
}

// overrideAll stops at the first stack that the caller may not override, and reports both parts.
func (p *pass) overrideAll(ctx context.Context, c command, who identity.Principal, failures []softFailure) error {
	expires := p.System.Now().Add(cmp.Or(c.Override.Lifetime, overrideLifetime))
	var done, policies []string
	var refusal string
	for _, f := range failures {
		err := p.overrideRun(ctx, who, f, c.Override.Reason, expires)
		if err != nil && control.Retryable(err) {
			return err
		}
		if problem.Code(err) == api.NotFound && err != nil { // the user cannot even see the stack
			err = problem.New(api.Forbidden, "permission denied: requires %s", identity.PolicyOverrideSoft).WithHint("ask a maintainer of the stack")
		}
		if err != nil {
			refusal = "cannot override in " + report.Code(f.member.Key) + ": " + explainError(err)
			break
		}
		done = append(done, f.member.Key)
		for _, soft := range f.results {
			policies = append(policies, soft.Policy)
		}
	}
	if len(done) == 0 {
		p.refuseCommand(c, refusal)
		return nil
	}
	slices.Sort(policies)
	text := "**Overridden** by " + report.Code(c.login) + " until " + expires.UTC().Format("2006-01-02 15:04 MST") + ": " +
		report.Code(page.Clip(strings.Join(slices.Compact(policies), ", "), 500)) + " in " + report.StackList(done) +
		". Reason: " + report.Code(c.Override.Reason) + ". A new plan needs a new override."
	if refusal != "" {
		text += "\n\n**Stopped:** " + refusal
	}
	p.queueReply(text)
	return nil
}

func (p *pass) overrideRun(ctx context.Context, who identity.Principal, f softFailure, reason string, expires time.Time) error {
	for _, soft := range f.results {
		if _, err := p.Control.OverrideRun(ctx, who, f.member.Run, soft.Digest, reason, expires); err != nil {
			return err
		}
	}
	return p.observeRun(ctx, f.member)
}
