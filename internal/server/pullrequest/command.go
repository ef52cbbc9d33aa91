package pullrequest

import (
	"context"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// fetchCommands returns the permitted commands that are new.
func (p *pass) fetchCommands(ctx context.Context, lastRead time.Time) ([]flow.Command, error) {
	comments, err := p.publisher.readComments(ctx, p.state.PullRequest.Number)
	if err != nil {
		return nil, err
	}
	commands := p.state.ReadCommands(comments, p.newPeople(ctx), lastRead)
	if len(commands) > 0 {
		forgehttp.ExpireReads(ctx) // a command is judged by what the forge has said since
	}
	for _, c := range p.state.Audit {
		p.engine.Metrics.commands.WithLabelValues(c.Verb, strconv.FormatBool(c.Accepted)).Inc()
	}
	return commands, nil
}

// findAliases resolves the stack aliases in commands, using the default branch's settings. A pull request's own aliases
// could point a reviewer's command at another stack.
func (p *pass) findAliases(ctx context.Context, commands []flow.Command) (err error) {
	for i, c := range commands {
		if c.Project.Name == "" {
			continue
		}
		if _, err := p.fetchRefs(ctx); err != nil {
			return err
		}
		if commands[i].Aliased, err = p.source.FindAlias(ctx, p.state.FetchedTip, c.Project.Name, p.state.KnownKeys()); isTemporary(ctx, err) {
			return err
		}
	}
	return nil
}

// runCommands carries out all commands but applies, which it returns.
func (p *pass) runCommands(ctx context.Context, commands []flow.Command) (applies []flow.Command, err error) {
	for _, c := range commands {
		switch e := p.state.RunCommand(c); {
		case e.Apply != nil:
			applies = append(applies, *e.Apply)
		case e.Cancel != nil:
			applies, err = p.state.DecideCancel(*e.Cancel, applies, p.newPeople(ctx))
		case e.Skip != nil:
			err = p.state.DecideSkip(*e.Skip, p.newPeople(ctx))
		case e.Unlock != nil:
			if err = p.stacks.unlockStacks(ctx, e.Unlock.Keys); err == nil {
				p.state.ConfirmUnlock(e.Unlock)
			}
		case len(e.Override) > 0:
			err = p.overrideRuns(ctx, c, e.Override)
		case e.ForceUnlock != nil:
			var live string
			if live, err = p.Store.LiveRun(ctx, e.ForceUnlock.Stack, ""); err == nil {
				err = p.state.DecideForceUnlock(c, e.ForceUnlock, live, p.newPeople(ctx))
			}
		}
		if err != nil {
			return nil, err
		}
	}

	// A pass reads runs before comments, so it can see an apply command but miss an override made just before it. The
	// blocked runs are therefore read again.
	if len(applies) > 0 {
		err = p.readRuns(ctx, p.state.BlockedStacks()...)
	}
	return applies, err
}

// overrideRuns stops at the first stack that the commenter may not override.
func (p *pass) overrideRuns(ctx context.Context, c flow.Command, members []*hosted.Member) error {
	var runs []*run.Remote
	for _, m := range members {
		x, err := p.Control.Run(ctx, postgres.Server(), m.Run)
		if err != nil {
			return err
		}
		runs = append(runs, &x.Remote)
	}
	owners, err := p.readPolicyOwners(ctx)
	if err != nil {
		return err
	}
	user, signIn, err := p.Control.Commenter(ctx, p.state.Repository, c.Account)
	if err != nil {
		return err
	}

	facts := flow.OverrideFacts{Owners: owners, SignIn: signIn, HasUser: user.ID != ""}
	overrides := p.state.SelectOverrides(c, runs, facts, p.newPeople(ctx))
	for i, o := range overrides {
		who := user
		if o.Owner != "" {
			who = postgres.ForgeUser(o.Owner)
		}
		if err := p.overrideRun(ctx, who, o, c.Override.Reason); isTemporary(ctx, err) {
			return err
		} else if err != nil {
			p.state.ReportOverrides(c, overrides, i, err)
			return nil
		}
	}
	if len(overrides) > 0 {
		p.state.ReportOverrides(c, overrides, len(overrides), nil)
	}
	return nil
}

// readPolicyOwners returns the policy owners at the default branch's tip, whatever the pull request's base is.
func (p *pass) readPolicyOwners(ctx context.Context) (hosted.PolicyOwners, error) {
	rules, err := p.readRules(ctx)
	if err == nil && p.state.Kind == v1.RolloutPullRequest && !p.state.PullRequest.Merged {
		err = p.confirmUnmerged(ctx)
	}
	return rules.PolicyOwners, err
}

func (p *pass) overrideRun(ctx context.Context, who identity.Principal, o flow.Override, reason string) error {
	for _, soft := range o.Results {
		_, err := p.Control.OverrideRun(ctx, who, o.Member.Run, soft.Digest, reason, o.Expires)
		if problem.Code(err) == api.NotFound { // the user cannot even see the stack
			return problem.New(api.Forbidden, "permission denied: requires %s", identity.PolicyOverrideSoft).WithHint("ask a maintainer of the stack")
		} else if err != nil {
			return err
		}
	}
	return p.readRuns(ctx, o.Member)
}

// acknowledgeCommand adds a reaction to each comment with an accepted plan or apply command. Such a command may get no
// reply, and a change to the sticky comment is easily missed. A failure is only logged.
func (p *pass) acknowledgeCommand(ctx context.Context) {
	reactions, ok := p.client.(forge.Reactions)
	for i := 0; ok && i < len(p.state.Accepted); i++ {
		if err := reactions.Acknowledge(ctx, p.state.PullRequest.Number, p.state.Accepted[i]); err != nil && ctx.Err() == nil {
			p.engine.Log.Warn("cannot react to a comment", "repository", p.state.Repository.Name, "error", err)
		}
	}
}
