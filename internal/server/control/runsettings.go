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

// CreateStack creates a stack in a project, by ID, or in the organisation's default
// project. If it inherits no execution mode, it gets the server's default.
func (c *Control) CreateStack(ctx context.Context, who identity.Principal, organisation, project, name string) (created postgres.Stack, err error) {
	err = c.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, organisation)
		if err != nil {
			return err
		}
		created, err = c.AddStack(ctx, u, who, postgres.Stack{Organisation: o.ID, Project: cmp.Or(project, o.Project), Name: name})
		if err != nil || c.DefaultExecutionMode() == run.ModeLocal {
			return err
		}
		return u.DefaultExecutionMode(ctx, who, created, c.DefaultExecutionMode())
	})
	return created, err
}

// AddStack validates and stores a new stack of s.Organisation, for every protocol.
func (c *Control) AddStack(ctx context.Context, u *postgres.Update, who identity.Principal, s postgres.Stack) (postgres.Stack, error) {
	if err := validateStack(ctx, u, who, s, run.DefaultSettings()); err != nil {
		return s, err
	}
	created, err := u.CreateStack(ctx, who, s)
	if err == nil && created.Organisation != s.Organisation {
		return created, problem.New(api.NotFound, "the project belongs to another organisation").WithAction(problem.ListProjects.Action())
	}
	return created, err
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
