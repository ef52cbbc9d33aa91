package control

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// RunSettings returns a stack's settings, with its effective execution mode, and its approval rule.
func (c *Control) RunSettings(ctx context.Context, who identity.Principal, stack string) (x run.Settings, rule gate.ApprovalRequirement, err error) {
	err = c.View(ctx, func(v *postgres.View) (err error) {
		x, rule, err = ReadRunSettings(ctx, v, who, stack)
		return err
	})
	return x, rule, err
}

// ReadRunSettings is [Control.RunSettings] within a transaction.
func ReadRunSettings(ctx context.Context, v *postgres.View, who identity.Principal, stack string) (x run.Settings, rule gate.ApprovalRequirement, err error) {
	s, err := v.Stack(ctx, who, stack)
	if err != nil {
		return x, rule, err
	}
	if x, err = s.RunSettings(); err != nil {
		return x, rule, err
	}
	if x.AgentPool, err = v.StackAgentPool(ctx, who, stack); err != nil {
		return x, rule, err
	}
	if x.ExecutionMode, err = v.ExecutionMode(ctx, who, stack); err != nil {
		return x, rule, err
	}
	rule, err = v.ApprovalRule(ctx, who, stack)
	return x, rule, err
}

// ChangeRunSettings edits a stack's settings and, unless rule is nil, replaces its approval rule.
func (c *Control) ChangeRunSettings(ctx context.Context, who identity.Principal, stack string, rule *gate.ApprovalRequirement, edit func(*run.Settings)) error {
	return c.UpdateStack(ctx, stack, func(u *postgres.Update) error {
		s, err := u.Stack(ctx, who, stack)
		if err != nil {
			return err
		}
		stored := s.Settings
		var was, pool string
		s.Settings, err = run.EditSettings(s.Settings, func(x *run.Settings) {
			was = x.AgentPool
			edit(x)
			pool = x.AgentPool
		})
		if err != nil {
			return err
		}
		if pool != was && pool != "" {
			p, err := u.AgentPool(ctx, who, pool)
			if err := cmp.Or(err, p.Admit(s)); err != nil {
				return err
			}
		}
		current, err := u.ApprovalRule(ctx, who, stack)
		if err != nil {
			return err
		}
		// Each write adds an audit entry, so an unchanged part is not written. At least one write is always made,
		// because the write checks the caller's permission.
		sameRule := rule == nil || rule.Equal(current)
		if sameRule || len(postgres.ChangedSettings(stored, s.Settings)) > 0 {
			if _, err := c.SaveStack(ctx, u, who, s); err != nil || sameRule {
				return err
			}
		}
		return u.SetApprovalRule(ctx, who, stack, *rule)
	})
}

// CreateStack creates a stack in a project, by ID, or in the organisation's default project. mode is its execution
// mode, or "" for the default.
func (c *Control) CreateStack(ctx context.Context, who identity.Principal, organisation, project, name, mode string) (created postgres.Stack, err error) {
	s := postgres.Stack{Name: name}
	if mode != "" {
		s.Settings, _ = run.EditSettings([]byte("{}"), func(x *run.Settings) { x.ChooseMode(mode) }) // cannot fail for these settings
	}
	err = c.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, organisation)
		if err == nil {
			s.Organisation, s.Project = o.ID, cmp.Or(project, o.Project)
			created, err = c.AddStack(ctx, u, who, s)
		}
		return err
	})
	return created, err
}

// AddStack validates and stores a new stack of s.Organisation, for every protocol. Unless it has or inherits an
// execution mode, it is remote if that is the server's default or if a mandatory policy covers it.
func (c *Control) AddStack(ctx context.Context, u *postgres.Update, who identity.Principal, s postgres.Stack) (postgres.Stack, error) {
	if err := validateStack(ctx, u, who, s, run.DefaultSettings()); err != nil {
		return s, err
	}
	created, err := u.CreateStack(ctx, who, s)
	if err != nil {
		return s, err
	}
	if created.Organisation != s.Organisation {
		return created, problem.New(api.NotFound, "the project belongs to another organisation").WithAction(problem.ListProjects.Action())
	}
	if c.DefaultExecutionMode() == run.ModeLocal {
		protection, err := u.EscapedProtection(ctx, who, created)
		if err != nil || protection == "" {
			return created, err
		}
		if err := c.checkExecutor(ctx); err != nil {
			return created, problem.New(api.Invalid, "cannot create stack %s: %s needs remote runs, which this server cannot execute: %s", s.Name, protection, err.Error()).
				WithHint("ask the operator to enable runs, or exempt the stack with: assize stack create %s --execution-mode local", s.Name)
		}
	}
	return created, u.DefaultExecutionMode(ctx, who, created, run.ModeRemote)
}

// SaveStack validates and stores a stack's new name, project and settings, for every protocol.
func (c *Control) SaveStack(ctx context.Context, u *postgres.Update, who identity.Principal, s postgres.Stack) (postgres.Stack, error) {
	stored, err := u.Stack(ctx, who, s.ID)
	if err != nil {
		return s, err
	}
	was, err := stored.RunSettings()
	if err != nil {
		return s, err
	}
	if err := validateStack(ctx, u, who, s, was); err != nil {
		return s, err
	}
	return u.ChangeStack(ctx, who, s)
}

// validateStack checks a stack's changed settings, and that a newly chosen agent pool exists. The pool need not allow
// the stack yet, because a client of the Terraform Cloud API can add a workspace to a pool only after it has the
// workspace's ID.
func validateStack(ctx context.Context, u *postgres.Update, who identity.Principal, s postgres.Stack, was run.Settings) error {
	if len(s.Settings) == 0 {
		return nil
	}
	now, err := s.RunSettings()
	if err != nil {
		return err
	}
	if now.SSHKey != was.SSHKey {
		if err := checkSSHKey(ctx, &u.View, who, s, now.SSHKey); err != nil {
			return err
		}
	}
	if err := now.Validate(was); err != nil || now.AgentPool == "" || now.AgentPool == was.AgentPool {
		return err
	}
	return CheckExecution(ctx, &u.View, who, s.Organisation, now.ExecutionMode, now.AgentPool)
}
