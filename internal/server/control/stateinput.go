package control

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A state can keep the value of a sensitive input variable after the variable is deleted or detached. The server records
// which of these values a stack's current state holds, so that the plans of unapproved pull requests go on waiting
// (docs/reference/secrets.md#keeping-secrets-from-unreviewed-code).

// A heldInput is a sensitive input variable whose values a state holds.
type heldInput struct {
	texts    []string // sorted
	withheld bool
}

// recordHeldInputs updates a stack's record of them.
func (c *Control) recordHeldInputs(ctx context.Context, stack string, from postgres.IndexSources) error {
	lists, err := c.store.StateSecrets(ctx, postgres.StateVersion{Stack: stack})
	if err != nil {
		return err
	}
	var ids []string
	recorded := map[string]heldInput{}
	for _, x := range slices.DeleteFunc(lists, func(x postgres.StateSecrets) bool { return x.Input == "" }) {
		texts, err := c.openSecretTexts(ctx, x)
		if err != nil {
			return err
		}
		ids = append(ids, x.ID)
		recorded[x.Input] = heldInput{texts: rollout.Union(recorded[x.Input].texts, texts), withheld: x.Withheld || recorded[x.Input].withheld}
	}

	values, err := c.findHeldValues(ctx, from, recorded)
	if err != nil {
		return err
	}
	held := map[string]heldInput{}
	for name, texts := range values {
		former, isRecorded := recorded[name]
		withheld := former.withheld || !isRecorded
		if i := slices.IndexFunc(from.Secrets, func(x postgres.Variable) bool { return x.Input() == name && !x.ApplyOnly }); i >= 0 {
			withheld = !from.Secrets[i].PullRequests
		}
		held[name] = heldInput{texts: texts, withheld: withheld}
	}
	if reflect.DeepEqual(held, recorded) {
		return nil
	}

	// The old lists go last, so that no plan starts in between.
	for name, x := range held {
		if err := c.storeSecretTexts(ctx, stack, postgres.StateSecrets{Input: name, Withheld: x.withheld}, x.texts); err != nil {
			return err
		}
	}
	return c.store.DeleteStateSecrets(ctx, ids)
}

// findHeldValues returns the values that a stack's state holds, by input variable. A state that is encrypted or in another
// backend cannot be searched, and counts as holding those of the last apply.
func (c *Control) findHeldValues(ctx context.Context, from postgres.IndexSources, recorded map[string]heldInput) (map[string][]string, error) {
	var applied attempt.Inputs
	var err error
	isApplyKnown := from.Applied != nil && !from.Applied.Expired
	if isApplyKnown {
		if applied, err = c.runInputs(ctx, from.Applied); err != nil {
			return nil, err
		}
	}
	values := map[string][]string{}
	addInputValues(values, applied.Variables)
	isSearchable := usesState(from) && !from.State.Encrypted
	if !isSearchable && isApplyKnown {
		return values, nil
	}
	for name, x := range recorded {
		values[name] = rollout.Union(values[name], x.texts)
	}
	if !isSearchable {
		return values, nil
	}

	current, err := c.openSecrets(ctx, from.Secrets)
	if err != nil {
		return nil, err
	}
	if addInputValues(values, current.Variables); len(values) == 0 {
		return values, nil
	}
	wanted := secret.Collector{}
	for _, text := range slices.Concat(slices.Collect(maps.Values(values))...) {
		wanted.Found(text)
	}
	found, err := c.findCopies(ctx, *from.State, wanted)
	for name, texts := range values {
		values[name] = slices.DeleteFunc(texts, func(text string) bool { return !slices.Contains(found.Lasting, text) })
	}
	maps.DeleteFunc(values, func(_ string, texts []string) bool { return len(texts) == 0 })
	return values, err
}

// addInputValues adds the secret texts of the stored input variables.
func addInputValues(values map[string][]string, variables []attempt.Variable) {
	for _, x := range variables {
		name := postgres.InputName(x.Key, x.Env)
		if name == "" || !x.Sensitive || x.OfRun {
			continue
		}
		secrets := collectVariables(attempt.Inputs{Variables: []attempt.Variable{x}}.Secrets())
		texts := slices.DeleteFunc(slices.Collect(maps.Keys(secrets)), secrets.IsPlain)
		if len(texts) > 0 {
			values[name] = rollout.Union(values[name], texts)
		}
	}
}
