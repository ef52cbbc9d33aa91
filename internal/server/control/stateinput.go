package control

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A state can keep the value of a sensitive input variable after the variable is changed, deleted or detached. The server
// records which of these values a stack's current state holds, so that the plans of unapproved pull requests go on
// waiting (docs/reference/secrets.md#keeping-secrets-from-unreviewed-code).

// An inputValue is a secret text in the value of an input variable.
type inputValue struct{ name, text string }

type heldInputs map[inputValue]postgres.HeldInput

// add records the secret texts of a stored input variable.
func (h heldInputs) add(x attempt.Variable, as postgres.HeldInput) {
	if as.Input = postgres.InputName(x.Key, x.Env); as.Input == "" || !x.Sensitive || x.OfRun {
		return
	}
	secrets := collectVariables(attempt.Inputs{Variables: []attempt.Variable{x}}.Secrets())
	for text := range secrets {
		if !secrets.IsPlain(text) {
			h[inputValue{as.Input, text}] = as
		}
	}
}

// recordHeldInputs updates a stack's record of the values that its state holds.
func (c *Control) recordHeldInputs(ctx context.Context, stack string, from postgres.IndexSources) error {
	recorded, ids, err := c.readHeldInputs(ctx, stack)
	if err != nil {
		return err
	}
	held, err := c.findHeldInputs(ctx, from, recorded)
	if err != nil || maps.Equal(held, recorded) {
		return err
	}

	lists := map[postgres.HeldInput][]string{}
	for value, as := range held {
		lists[as] = append(lists[as], value.text)
	}
	// The old lists go last, so that no plan starts in between.
	for as, texts := range lists {
		if err := c.storeSecretTexts(ctx, stack, postgres.StateSecrets{HeldInput: as}, texts); err != nil {
			return err
		}
	}
	return c.store.DeleteStateSecrets(ctx, ids)
}

// readHeldInputs returns a stack's record, and the IDs of its lists.
func (c *Control) readHeldInputs(ctx context.Context, stack string) (recorded heldInputs, ids []string, _ error) {
	lists, err := c.store.StateSecrets(ctx, postgres.StateVersion{Stack: stack})
	if err != nil {
		return nil, nil, err
	}
	recorded = heldInputs{}
	for _, x := range slices.DeleteFunc(lists, func(x postgres.StateSecrets) bool { return x.Input == "" }) {
		texts, err := c.openSecretTexts(ctx, x)
		if err != nil {
			return nil, nil, err
		}
		ids = append(ids, x.ID)
		for _, text := range texts {
			if value := (inputValue{x.Input, text}); !recorded[value].Withheld {
				recorded[value] = x.HeldInput
			}
		}
	}
	return recorded, ids, nil
}

// findHeldInputs returns the values that a stack's state holds, each with the latest choice that was made for it. A state
// that is encrypted or in another backend cannot be searched, and counts as holding every withheld value that was applied.
func (c *Control) findHeldInputs(ctx context.Context, from postgres.IndexSources, recorded heldInputs) (heldInputs, error) {
	applied, err := c.listAppliedInputs(ctx, from.Applied)
	if err != nil {
		return nil, err
	}
	current, err := c.listCurrentInputs(ctx, from.Secrets)
	if err != nil {
		return nil, err
	}
	held := maps.Clone(applied)
	maps.Copy(held, recorded)
	maps.Copy(held, current)

	if !usesState(from) || from.State.Encrypted {
		maps.DeleteFunc(held, func(value inputValue, as postgres.HeldInput) bool {
			return applied[value].Input == "" && (recorded[value].Input == "" || !as.Withheld)
		})
		return held, nil
	}
	if len(held) == 0 {
		return held, nil
	}
	wanted := secret.Collector{}
	for value := range held {
		wanted.Found(value.text)
	}
	found, err := c.findCopies(ctx, *from.State, wanted)
	maps.DeleteFunc(held, func(value inputValue, _ postgres.HeldInput) bool { return !slices.Contains(found.Lasting, value.text) })
	return held, err
}

// listAppliedInputs returns the values that a run got. r may be nil.
func (c *Control) listAppliedInputs(ctx context.Context, r *postgres.Run) (heldInputs, error) {
	applied := heldInputs{}
	if r == nil || r.Expired {
		return applied, nil
	}
	inputs, err := c.runInputs(ctx, r)
	for _, x := range inputs.Variables {
		applied.add(x, postgres.HeldInput{Withheld: !slices.Contains(inputs.ForPullRequests, postgres.InputName(x.Key, x.Env))})
	}
	return applied, err
}

func (c *Control) listCurrentInputs(ctx context.Context, secrets []postgres.Variable) (heldInputs, error) {
	secrets = slices.DeleteFunc(slices.Clone(secrets), func(x postgres.Variable) bool { return x.Input() == "" })
	inputs, err := c.openSecrets(ctx, secrets)
	current, ofPlans := heldInputs{}, heldInputs{}
	for i, x := range inputs.Variables {
		if secrets[i].ApplyOnly {
			current.add(x, postgres.HeldInput{Withheld: true})
		} else {
			ofPlans.add(x, postgres.HeldInput{Withheld: !secrets[i].PullRequests, Source: secrets[i].NameValue()})
		}
	}
	maps.Copy(current, ofPlans)
	return current, err
}
