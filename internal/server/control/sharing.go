package control

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// StateSharing returns the stacks whose runs may read a stack's state.
func (c *Control) StateSharing(ctx context.Context, who identity.Principal, stack string) (v1.StateSharing, error) {
	return viewResult(ctx, c, func(v *postgres.View) (v1.StateSharing, error) { return ReadStateSharing(ctx, v, who, stack) })
}

// ReadStateSharing is [Control.StateSharing] within a transaction.
func ReadStateSharing(ctx context.Context, v *postgres.View, who identity.Principal, stack string) (v1.StateSharing, error) {
	s, err := v.Stack(ctx, who, stack)
	if err != nil {
		return v1.StateSharing{}, err
	}
	settings, err := s.RunSettings()
	if err != nil {
		return v1.StateSharing{}, err
	}
	sharing := v1.StateSharing{Organisation: settings.GlobalRemoteState, Project: settings.ProjectRemoteState, Consumers: []v1.Consumer{}}
	hidden, err := v.HiddenConsumers(ctx, who, stack)
	if err != nil {
		return v1.StateSharing{}, err
	}
	sharing.HiddenConsumers = len(hidden)
	consumers, err := v.Consumers(ctx, who, stack)
	for _, k := range consumers {
		sharing.Consumers = append(sharing.Consumers, v1.Consumer{ID: k.ID, Name: k.Name})
	}
	return sharing, err
}

// ChangeStateSharing changes which stacks may read a stack's state. It makes all the changes or none.
func (c *Control) ChangeStateSharing(ctx context.Context, who identity.Principal, in v1.ChangeStateSharing) error {
	return c.UpdateStack(ctx, in.Stack, func(u *postgres.Update) error {
		s, err := u.Stack(ctx, who, in.Stack)
		if err != nil {
			return err
		}
		if slices.Contains(in.Add, s.ID) {
			return problem.New(api.Invalid, "stack %s can already read its own state", s.Name).WithHint("name the stacks that read it")
		}
		if len(in.Remove) > 0 {
			if err := u.DeleteConsumers(ctx, who, s.ID, in.Remove); err != nil {
				return err
			}
		}
		if len(in.Add) > 0 {
			if err := u.PutConsumers(ctx, who, s.ID, in.Add, false); err != nil {
				return err
			}
		}
		if in.Organisation == nil && in.Project == nil {
			return nil
		}
		s.Settings, err = run.EditSettings(s.Settings, func(x *run.Settings) {
			if in.Organisation != nil {
				x.GlobalRemoteState = *in.Organisation
			}
			if in.Project != nil {
				x.ProjectRemoteState = *in.Project
			}
		})
		if err == nil {
			_, err = c.SaveStack(ctx, u, who, s)
		}
		return err
	})
}
