package postgres

import (
	"context"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlDefaultBranch = `
	SELECT coalesce((SELECT record->>'tip' FROM rollout_subjects WHERE repository = @repository AND name = ''), ''),
		coalesce((SELECT rollout FROM rollout_subjects WHERE repository = @repository AND name = @name), '')`

// RequestStackPlan queues a plan of a repository's stack at the tip of the default branch. It
// returns the IDs of the repository and of the rollout that is superseded, if any. A replace
// or destroy needs the same permission as any other apply without a pull request.
func (u *Update) RequestStackPlan(ctx context.Context, who identity.Principal, stack string, o api.Operation) (repository, previous string, _ error) {
	s, err := u.Stack(ctx, who, stack)
	if err != nil {
		return "", "", err
	}
	sources, err := u.StackSources(ctx, who, s.Organisation, s.ID)
	if err != nil {
		return "", "", err
	}
	if len(sources) == 0 {
		return "", "", problem.New(api.NotFound, "stack %s belongs to no repository that you can see", s.Name)
	}
	source := sources[0]
	c := rolloutCall(who, "rollout:plan", identity.RunPlan, source.Repository, s.ID)
	c.detail["stacks"] = source.Key
	if o.HasOptions() {
		c.needs, c.detail["operation"] = identity.StackAdmin, strings.Join(o.Parts(), " ")
	}
	err = u.guardChange(ctx, c, func() error {
		// the stack can be in another project than its repository
		if err := u.permitCall(ctx, stackCall(who, "run:create", c.needs, s)); err != nil {
			return err
		}
		if err := checkRequestedOperation(s, o); err != nil {
			return err
		}
		if source.Repository.PlanOnly {
			return problem.New(api.Conflict, "only the pull requests of %s are planned", source.Repository.Name).WithHint("to turn applies on: assize repo connect %s --apply", source.Repository.Name)
		}
		var tip string
		if err := u.tx.QueryRow(ctx, sqlDefaultBranch, pgx.NamedArgs{"repository": source.Repository.ID, "name": v1.RolloutPush}).Scan(&tip, &previous); err != nil {
			return err
		}
		if tip == "" {
			return problem.New(api.Conflict, "the default branch of %s has not been read yet", source.Repository.Name).WithHint("try again in a moment")
		}
		if err := u.checkNotApplying(ctx, who, previous); err != nil {
			return err
		}
		// The first of the two commands records the branch's tip as the baseline for detecting pushes, in case the
		// server has seen no push yet.
		return u.queueCommands(ctx, source.Repository.ID, v1.RolloutPush, hosted.Command{Push: &hosted.PushRequest{Since: tip}},
			hosted.Command{Verb: hosted.VerbPlan, Stacks: []string{source.Key}, By: u.starter(who), Push: &hosted.PushRequest{Operation: &o}})
	})
	return source.Repository.ID, previous, err
}

func checkRequestedOperation(s Stack, o api.Operation) error {
	if len(o.Targets) > 0 || o.EditsState() || o.ForceUnlock != "" {
		return problem.New(api.Invalid, "a plan of the default branch can only replace resources or destroy the stack").WithHint("for other options, open a pull request")
	}
	if err := run.ValidateOperation(o); err != nil {
		return err
	}
	settings, err := s.RunSettings()
	if err != nil {
		return err
	}
	return settings.Admit(run.Request{}.WithOperation(o))
}

func (v *View) checkNotApplying(ctx context.Context, who identity.Principal, id string) error {
	if id == "" {
		return nil
	}
	r, _, err := v.Rollout(ctx, who, id)
	if err == nil && r.Status == v1.RolloutApplying {
		return problem.New(api.Conflict, "an apply of the default branch is in progress").WithHint("wait for it to end")
	}
	return err
}
