package control

import (
	"context"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// inheritedSecrets returns the sensitive variables of the earlier applies whose values can reach a run: through its own
// stack's state, or through the outputs of its dependencies. The run's runner must not receive these values, so the
// server masks them itself.
func (c *Control) inheritedSecrets(ctx context.Context, r *postgres.Run) (secrets secret.Catalog, _ error) {
	ids, err := c.store.SourceRuns(ctx, r)
	if err != nil {
		return secrets, err
	}
	var current attempt.Inputs
	if len(ids) > 0 && !r.Expired {
		if current, err = c.runInputs(ctx, r); err != nil {
			return secrets, err
		}
	}
	for _, id := range ids {
		source, err := c.Run(ctx, postgres.Server(), id)
		if err != nil {
			return secrets, err
		}
		if source.Expired {
			continue
		}
		inputs, err := c.runInputs(ctx, source)
		if err != nil {
			return secrets, err
		}
		if source.Stack.ID == r.Stack.ID {
			inputs = inputs.WithoutPublished(current)
		}
		secrets = secrets.With(inputs.Secrets().Distinctive())
	}
	return secrets, nil
}

// inheritedCredentials returns the inherited secrets to mask in a run's log and report, except the run's own secrets.
// It caches the result for a minute, because a live log is read many times.
func (c *Control) inheritedCredentials(ctx context.Context, id string) (secret.Catalog, error) {
	if known, ok := c.inherited.Load(id); ok {
		return known.(secret.Catalog), nil
	}
	r, err := c.Run(ctx, postgres.Server(), id)
	if err != nil {
		return secret.Catalog{}, err
	}
	secrets, err := c.inheritedSecrets(ctx, r)
	if err != nil {
		return secret.Catalog{}, err
	}

	if secrets = credentialsOf(secrets); len(secrets.Texts()) > 0 && !r.Expired {
		inputs, err := c.runInputs(ctx, r)
		if err != nil {
			return secret.Catalog{}, err
		}
		own := inputs.ForManifest().Secrets().Texts()
		secrets = secrets.Except(func(text string) bool { return slices.Contains(own, text) })
	}
	c.inherited.Store(id, secrets)
	time.AfterFunc(time.Minute, func() { c.inherited.Delete(id) })
	return secrets, nil
}
