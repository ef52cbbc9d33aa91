package control

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// SurvivingStates returns the states that are newer than the restored database and still await a decision, as far as
// the caller may see them.
func (c *Control) SurvivingStates(ctx context.Context, who identity.Principal) ([]v1.SurvivingState, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]v1.SurvivingState, error) { return v.SurvivingStates(ctx, who) })
}

// OpenSurvivingState opens a surviving state for reading.
func (c *Control) OpenSurvivingState(ctx context.Context, who identity.Principal, id string) (postgres.Survivor, *artifact.Reader, error) {
	var x postgres.Survivor
	err := c.Update(ctx, func(u *postgres.Update) (err error) {
		x, err = u.ReadSurvivor(ctx, who, id)
		return err
	})
	if err != nil {
		return x, nil, err
	}
	r, err := c.openArtifact(ctx, artifact.Name{Kind: stateKind, Owner: x.Owner, Digest: x.Artifact})
	return x, r, err
}

// AdoptSurvivingState makes a surviving state (a state that is newer than the restored database) the current state of
// its stack, and ends the hold that the restore put on that stack.
func (c *Control) AdoptSurvivingState(ctx context.Context, who identity.Principal, in v1.AdoptSurvivingState) (postgres.StateVersion, error) {
	x, body, err := c.OpenSurvivingState(ctx, who, in.State)
	if err != nil {
		return postgres.StateVersion{}, err
	}
	defer body.Close()
	if err := x.CheckName(); err != nil && !in.Force {
		return postgres.StateVersion{}, err
	}
	stack, err := chooseAdopter(x, in.Stack)
	if err != nil {
		return postgres.StateVersion{}, err
	}
	w, kept, err := c.receiveImport(ctx, who, stack, Import{Force: in.Force}, body)
	if err == nil {
		err = c.store.RecordSurvivorCopy(ctx, x.ID, stack)
	}
	if err != nil {
		return postgres.StateVersion{}, err
	}

	var v postgres.StateVersion
	err = c.UpdateStack(ctx, stack, func(u *postgres.Update) (err error) {
		v, err = u.AdoptSurvivor(ctx, who, x.ID, stack, w, kept)
		return err
	})
	return v, err
}

// chooseAdopter returns the ID of the stack that gets the surviving state x. The state can go to another stack only if
// its own stack is missing from the restored database.
func chooseAdopter(x postgres.Survivor, wanted string) (string, error) {
	ownerExists := x.Project != ""
	switch {
	case ownerExists && wanted != "" && wanted != x.Owner:
		return "", problem.New(api.Refused, "the state belongs to stack %s, which still exists", x.Name()).WithHint("adopt it without --stack")
	case ownerExists:
		return x.Owner, nil
	case wanted == "" && x.Held == "":
		return "", problem.New(api.Refused, "the stack that wrote this state, %s, is not in the restored database", x.Name()).
			WithHint("if no stack has replaced it, create one with assize stack create, or let its repository do so after the resume; then run: assize state surviving adopt %s --stack %s",
				x.ID, cmp.Or(x.StackName, "NAME"))
	}
	return cmp.Or(wanted, x.Held), nil
}
