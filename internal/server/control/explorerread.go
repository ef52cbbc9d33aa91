package control

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// indexedStateMax is the size in bytes of the largest state that is indexed. States are indexed in memory.
const indexedStateMax = 64 << 20

// admitIndexing limits how many large plans and states are in memory at once. r and each of the versions may be nil.
func (c *Control) admitIndexing(ctx context.Context, r *postgres.Run, versions ...*postgres.StateVersion) (release func(), err error) {
	for _, v := range versions {
		if v != nil && v.Size >= 4<<20 {
			return c.Heavy(ctx)
		}
	}
	if r == nil || r.Expired {
		return func() {}, nil
	}
	return c.admitPlan(ctx, r)
}

// variableFilter returns a filter that knows the values of sensitive variables.
func (c *Control) variableFilter(ctx context.Context, variables []postgres.Variable) (inventory.Filter, error) {
	inputs, err := c.openSecrets(ctx, variables)
	return inventory.Filter{}.With(inputs.Secrets()), err
}

// planFilter returns a run's plan, and a filter that also knows its secrets. Unlike the states of
// older tools, a plan marks the attributes that a provider's schema declares sensitive.
func (c *Control) planFilter(ctx context.Context, r *postgres.Run, filter inventory.Filter) (*plan.Plan, inventory.Filter, error) {
	p, err := c.reviewablePlan(ctx, r)
	if err != nil {
		return nil, filter, err
	}
	return p, filter.With(p.Secrets()), nil
}

// readArtifactUpTo reads an artifact unless it has more than limit bytes.
func (c *Control) readArtifactUpTo(ctx context.Context, name artifact.Name, limit int64) (data []byte, tooLarge bool, err error) {
	body, err := c.openArtifact(ctx, name)
	if err != nil {
		return nil, false, err
	}
	defer body.Close()
	if body.Size() > limit {
		return nil, true, nil
	}
	data, err = io.ReadAll(body)
	return data, false, err
}

// A decodedState is a state version, or why it cannot be indexed.
type decodedState struct {
	inventory.State
	shown secret.Catalog // the values that the state's JSON form marks as sensitive
	gap   string
}

// decodeState reads and decodes a state version for the index. It returns an empty state if v is nil.
func (c *Control) decodeState(ctx context.Context, v *postgres.StateVersion) (d decodedState, err error) {
	if v == nil {
		return d, nil
	}
	if v.Encrypted {
		return decodedState{gap: "the state is encrypted"}, nil
	}
	oversized := decodedState{gap: fmt.Sprintf("the state is larger than %d MiB", indexedStateMax>>20)}
	data, tooLarge, err := c.readArtifactUpTo(ctx, artifact.Name{Kind: stateKind, Owner: v.Stack, Digest: v.Artifact}, indexedStateMax)
	if err != nil || tooLarge {
		return oversized, err
	}
	if d.State, err = inventory.ReadState(data); err != nil {
		return decodedState{gap: Describe(err)}, nil
	}
	if v.JSON == "" {
		return d, nil
	}
	data, tooLarge, err = c.readArtifactUpTo(ctx, artifact.Name{Kind: jsonKind, Owner: v.Stack, Digest: v.JSON}, 2*indexedStateMax)
	if err != nil || tooLarge {
		return oversized, err
	}
	if d.shown, err = inventory.ReadShownSecrets(data); err != nil {
		return decodedState{gap: Describe(err)}, nil
	}
	return d, nil
}

func (c *Control) resourcesOfState(ctx context.Context, from postgres.IndexSources, filter inventory.Filter) (postgres.StackIndex, error) {
	release, err := c.admitIndexing(ctx, from.Applied, from.State)
	if err != nil {
		return postgres.StackIndex{}, err
	}
	defer release()
	d, err := c.decodeState(ctx, from.State)
	if err != nil {
		return postgres.StackIndex{}, err
	}
	secrets, err := c.stateSecrets(ctx, *from.State)
	if err != nil {
		return postgres.StackIndex{}, err
	}
	filter = filter.With(secrets.Catalog())
	if from.Applied != nil && !from.Applied.Expired {
		if _, filter, err = c.planFilter(ctx, from.Applied, filter); err != nil {
			return postgres.StackIndex{}, err
		}
	}
	return postgres.StackIndex{Resources: d.Resources(filter.With(d.shown)), Observed: observeState(from.State), Gap: d.gap}, nil
}

// resourcesOfRun returns the resources in a stack's own backend, as the run r saw them. It returns the resources that
// are already indexed if r is nil, is older than the index, or has lost its plan.
func (c *Control) resourcesOfRun(ctx context.Context, stack string, r *postgres.Run, filter inventory.Filter) (postgres.StackIndex, error) {
	indexed, observed, err := c.store.IndexedResources(ctx, stack)
	if err != nil {
		return postgres.StackIndex{}, err
	}
	if r == nil || r.Expired || observeRun(r).At.Before(observed.At) {
		kept := postgres.StackIndex{Resources: filter.Resources(indexed), Observed: observed}
		if r != nil && observed.ID == "" {
			kept.Gap = "the state is in the stack's own backend and the last plan has expired; start a run"
		}
		return kept, nil
	}
	release, err := c.admitPlan(ctx, r)
	if err != nil {
		return postgres.StackIndex{}, err
	}
	defer release()
	p, filter, err := c.planFilter(ctx, r, filter)
	if err != nil {
		return postgres.StackIndex{}, err
	}
	var apply *inventory.Apply
	if applyEnded(r) {
		if apply, err = c.readApply(ctx, r); err != nil {
			return postgres.StackIndex{}, err
		}
	}
	s, err := inventory.StateOfPlan(p, apply)
	if err != nil {
		return postgres.StackIndex{Observed: observeRun(r), Gap: Describe(err)}, nil
	}
	return postgres.StackIndex{Resources: s.Resources(filter), Observed: observeRun(r)}, nil
}

func (c *Control) readApply(ctx context.Context, r *postgres.Run) (*inventory.Apply, error) {
	var text strings.Builder
	for {
		log, err := c.ReadLog(ctx, postgres.Server(), r.ID, LogQuery{Phase: run.PhaseApply, Offset: int64(text.Len())})
		if err != nil {
			return nil, err
		}
		text.Write(log.Text)
		if len(log.Text) == 0 || int64(text.Len()) >= log.Size {
			return &inventory.Apply{Succeeded: r.Stage == run.StageApplied, Result: r.Report.Apply, IDs: inventory.CreatedIDs(text.String())}, nil
		}
	}
}

// versionsOfRun returns the versions of the tool and the dependencies that a run used. It returns nil if the run's
// stored dependencies have expired or are damaged.
func (c *Control) versionsOfRun(ctx context.Context, r *postgres.Run) ([]inventory.Version, error) {
	if r.Expired {
		return nil, nil
	}
	inputs, err := c.runInputs(ctx, r)
	if err != nil {
		return nil, err
	}
	bundle, err := c.openRunFile(ctx, r, run.FileDependencies)
	if err != nil {
		return nil, err
	}
	defer bundle.Close()
	source := &errorRecorder{Reader: bundle}
	versions, err := inventory.ReadDependencies(source)
	if err != nil {
		return nil, source.err
	}
	return inventory.Filter{}.With(inputs.Secrets()).Versions(append(versions, toolOf(r))), nil
}
