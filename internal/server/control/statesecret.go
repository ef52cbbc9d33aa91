package control

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A state can hold a secret without a mark: the value of a sensitive variable that the code does not declare as
// sensitive, or a copy that a provider has computed. The variable can change while its value stays deployed, so the
// server searches each state once and records the texts that it finds (docs/reference/state.md#outputs).
//
// The search never delays an apply or fails a write. A run keeps its variables, so the state that it writes is searched
// by the Explorer's indexer, or by the first read if that comes earlier. Any other state is searched as it is written.

// stateSecrets returns the texts to hide in a state version. The caller has checked the permission.
func (c *Control) stateSecrets(ctx context.Context, v postgres.StateVersion) (secret.Collector, error) {
	stored, err := c.store.StoredInputs(ctx, v.Stack)
	if err != nil {
		return nil, err
	}
	secrets, err := c.currentSecrets(ctx, stored)
	if err != nil {
		return nil, err
	}
	copies, isSearched, err := c.recordedCopies(ctx, v)
	if err == nil && !isSearched {
		copies, err = c.recordCopies(ctx, v, secrets)
	}
	if err != nil {
		return nil, err
	}
	lasting, err := c.withoutPublished(ctx, copies.Lasting, stored.Variables)
	for _, text := range slices.Concat(lasting, copies.Marked) {
		secrets.Found(text)
	}
	return secrets, err
}

// searchState records the secrets of a state version, including variables that have become sensitive since an earlier
// search.
func (c *Control) searchState(ctx context.Context, v postgres.StateVersion) error {
	stored, err := c.store.StoredInputs(ctx, v.Stack)
	if err != nil {
		return err
	}
	secrets, err := c.currentSecrets(ctx, stored)
	if err != nil {
		return err
	}
	_, err = c.recordCopies(ctx, v, secrets)
	return err
}

// searchWrittenState searches a state that has just been written outside a run, if the stack has a sensitive variable.
// It ignores errors, because the write has succeeded, and the indexer repeats the search.
func (c *Control) searchWrittenState(ctx context.Context, v postgres.StateVersion) {
	if v.Writer.Kind == identity.Runner || v.Intermediate {
		return
	}
	if has, _ := c.store.HasSensitiveVariables(ctx, v.Stack); has {
		_ = c.searchState(ctx, v)
	}
}

// recordCopies searches a state version for its own secrets, the current ones, and those of the apply behind it. It
// returns all that is then recorded for the version.
func (c *Control) recordCopies(ctx context.Context, v postgres.StateVersion, current secret.Collector) (statediff.Copies, error) {
	if v.Encrypted {
		return statediff.Copies{}, nil
	}
	applied, err := c.appliedSecrets(ctx, v)
	if err != nil {
		return statediff.Copies{}, err
	}
	found, err := c.findCopies(ctx, v, current.With(applied))
	if err != nil {
		return found, err
	}
	recorded, isSearched, err := c.recordedCopies(ctx, v)
	if err != nil {
		return found, err
	}

	// The version's own list is stored last, because it says that the search is complete.
	added := slices.DeleteFunc(found.Lasting, func(text string) bool { return slices.Contains(recorded.Lasting, text) })
	if len(added) > 0 {
		err = c.storeSecretTexts(ctx, v.Stack, postgres.StateSecrets{}, added)
	}
	if err == nil && !isSearched {
		err = c.storeSecretTexts(ctx, v.Stack, postgres.StateSecrets{Version: v.ID}, found.Marked)
	}
	return statediff.Copies{Lasting: append(recorded.Lasting, added...), Marked: found.Marked}, err
}

func (c *Control) findCopies(ctx context.Context, v postgres.StateVersion, variables secret.Collector) (statediff.Copies, error) {
	d, err := c.detailsOf(ctx, v)
	if err != nil {
		return statediff.Copies{}, err
	}
	body, err := c.openArtifact(ctx, artifact.Name{Kind: stateKind, Owner: v.Stack, Digest: v.Artifact})
	if err != nil {
		return statediff.Copies{}, err
	}
	defer body.Close()
	return statediff.FindCopies(body, d.Outputs, variables)
}

func (c *Control) storeSecretTexts(ctx context.Context, stack string, x postgres.StateSecrets, texts []string) error {
	x.ID = postgres.NewStateSecretsID()
	if len(texts) > 0 {
		list, err := json.Marshal(texts)
		if err != nil {
			return err
		}
		if x.Value, err = sealed.Encrypt(ctx, c.keys, sealed.Location{ID: x.ID, Field: postgres.StateSecretValue}, list); err != nil {
			return err
		}
	}
	return c.store.AddStateSecrets(ctx, stack, x)
}

func (c *Control) openSecretTexts(ctx context.Context, x postgres.StateSecrets) (texts []string, _ error) {
	if x.Value == nil {
		return nil, nil
	}
	list, err := sealed.Open(ctx, c.keys, sealed.Location{ID: x.ID, Field: postgres.StateSecretValue}, x.Value)
	if err != nil {
		return nil, err
	}
	if json.Unmarshal(list, &texts) != nil {
		return nil, problem.New(api.Internal, "cannot decode the recorded secrets of a state")
	}
	return texts, nil
}

func (c *Control) recordedCopies(ctx context.Context, v postgres.StateVersion) (copies statediff.Copies, isSearched bool, _ error) {
	lists, err := c.store.StateSecrets(ctx, v)
	if err != nil {
		return copies, false, err
	}
	for _, x := range lists {
		if x.Input != "" {
			continue
		}
		texts, err := c.openSecretTexts(ctx, x)
		if err != nil {
			return copies, false, err
		}
		if x.Version == "" {
			copies.Lasting = append(copies.Lasting, texts...)
		} else {
			copies.Marked, isSearched = texts, true
		}
	}
	return copies, isSearched, nil
}

func (c *Control) currentSecrets(ctx context.Context, stored postgres.RunInputs) (secret.Collector, error) {
	sensitive := slices.DeleteFunc(slices.Clone(stored.Variables), func(x postgres.Variable) bool { return !x.Sensitive })
	inputs, err := c.openSecrets(ctx, sensitive)
	if err == nil && stored.SSHKey.ID != "" {
		var key []byte
		key, err = sealed.Open(ctx, c.keys, sealed.Location{ID: stored.SSHKey.ID, Field: postgres.SSHKeyValue}, stored.SSHKey.Value)
		inputs.SSHKey = string(key)
	}
	return collectVariables(inputs.Secrets()), err
}

// appliedSecrets returns the secrets of the run that wrote a state version, or else of the last apply before it, as far
// as the server still has them.
func (c *Control) appliedSecrets(ctx context.Context, v postgres.StateVersion) (secret.Collector, error) {
	if v.CopyOf != "" {
		original, found, err := c.store.StateOfCopy(ctx, v)
		if err != nil || !found {
			return nil, err
		}
		return c.appliedSecrets(ctx, original)
	}
	id, err := v.Writer.ID, error(nil)
	if v.Writer.Kind != identity.Runner {
		id, err = c.store.ApplyBefore(ctx, v.Stack, v.Created)
	}
	if err != nil || id == "" {
		return nil, err
	}
	r, err := c.Run(ctx, postgres.Server(), id)
	if err != nil && problem.Code(err) != api.NotFound {
		return nil, err
	}
	if err != nil || r.Expired {
		return nil, nil
	}

	inputs, err := c.runInputs(ctx, r)
	if err != nil {
		return nil, err
	}
	inherited, err := c.inheritedSecrets(ctx, r)
	return collectVariables(inputs.Secrets().With(inherited)), err
}

// collectVariables leaves out the common values that are no credentials, such as a region in a sensitive environment
// variable, or the port in a sensitive object.
func collectVariables(secrets secret.Catalog) secret.Collector {
	collected, credentials := secrets.Collect(), credentialsOf(secrets).Texts()
	for text := range collected {
		if secret.IsCommon(text) && !collected.IsPlain(text) && !slices.Contains(credentials, text) {
			delete(collected, text)
		}
	}
	return collected
}

// withoutPublished drops the texts that a variable now holds without being sensitive. Otherwise a value that was
// stored as sensitive by mistake could never be shown again.
func (c *Control) withoutPublished(ctx context.Context, texts []string, variables []postgres.Variable) ([]string, error) {
	if len(texts) == 0 {
		return nil, nil
	}
	plain, err := c.openSecrets(ctx, slices.DeleteFunc(slices.Clone(variables), func(x postgres.Variable) bool { return x.Sensitive }))
	published := plain.Secrets().Collect()
	return slices.DeleteFunc(texts, func(text string) bool {
		_, isPublished := published[text]
		return isPublished
	}), err
}
