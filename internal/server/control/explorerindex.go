package control

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// indexedResourcesMax is the maximum number of resources of one stack, or of changes of one event, that the Explorer's
// index holds.
const indexedResourcesMax = 50_000

// An IndexPass is the result of [Control.IndexNext].
type IndexPass struct {
	Stack string // the ID of the indexed stack; "" if no stack was waiting
	Busy  bool   // many writes are competing with the indexer
}

// IndexNext updates the Explorer's entries of one stack that changed at least delay ago. Any
// number of replicas may call it. After an error the stack stays queued.
func (c *Control) IndexNext(ctx context.Context, delay time.Duration) (IndexPass, error) {
	claim, err := c.store.ClaimIndex(ctx, delay)
	if err != nil || claim == nil {
		return IndexPass{}, err
	}
	pass := IndexPass{Stack: claim.Stack, Busy: claim.Busy}
	leased, cancel := context.WithTimeout(ctx, postgres.IndexLease)
	defer cancel()
	more, err := c.indexStack(leased, claim)
	if err != nil {
		return pass, errors.Join(err, c.store.AbandonIndex(ctx, claim, ctx.Err() == nil))
	}
	if err := c.store.FinishIndex(ctx, claim, more); err != nil {
		return pass, errors.Join(err, c.store.AbandonIndex(ctx, claim, false))
	}
	return pass, nil
}

// indexStack updates a stack's entries in the Explorer's index, and reports whether older events remain to be indexed.
func (c *Control) indexStack(ctx context.Context, claim *postgres.IndexClaim) (more bool, err error) {
	from, err := c.store.IndexSources(ctx, claim.Stack)
	if err != nil {
		return false, err
	}
	filter, err := c.variableFilter(ctx, from.Secrets)
	if err != nil {
		return false, err
	}
	if inputs := digestSources(from); inputs != claim.Inputs {
		if from.State != nil {
			if err := c.searchState(ctx, *from.State); err != nil {
				return false, err
			}
		}
		if err := c.recordHeldInputs(ctx, claim.Stack, from); err != nil {
			return false, err
		}
		index, err := c.buildIndex(ctx, claim.Stack, from, filter)
		if err != nil {
			return false, err
		}
		index.Inputs = inputs
		if err := c.store.SaveIndex(ctx, claim, index); err != nil {
			return false, err
		}
	}
	return c.indexEvents(ctx, claim, filter)
}

// digestSources returns a digest of the data from which a stack's index is built. It changes when the index must be
// built again. Secrets are hashed only in their encrypted form.
func digestSources(from postgres.IndexSources) string {
	h := sha256.New()
	if from.State != nil {
		fmt.Fprintln(h, from.State.ID, from.State.JSON)
	}
	for _, r := range []*postgres.Run{from.OwnBackend, from.Applied, from.Current} {
		if r != nil {
			fmt.Fprint(h, r.ID, r.Stage)
		}
		fmt.Fprintln(h)
	}
	for _, x := range from.Secrets {
		fmt.Fprintf(h, "%s %x %t\n", x.NameValue(), x.Value, x.PullRequests)
	}
	return fmt.Sprintf("%x", h.Sum(nil))
}

// usesState reports whether the state that the server stores is the one that the stack really uses, as opposed to a
// state in the stack's own backend. Only an applied run can switch backends, so a pull request that proposes another
// backend does not count.
func usesState(from postgres.IndexSources) bool {
	if from.State == nil {
		return false
	}
	return from.Applied == nil || !from.Applied.OwnBackend() || observeRun(from.Applied).At.Before(from.State.Finalized)
}

func observeState(v *postgres.StateVersion) v1.Observation {
	return v1.Observation{Source: v1.SourceState, ID: v.ID, At: v.Finalized}
}

// observeRun dates a run by the end of its apply, or else by the start of its plan.
func observeRun(r *postgres.Run) v1.Observation {
	at := r.Time(string(run.StagePlanning))
	if applyEnded(r) {
		at = r.Time(string(r.Stage))
	}
	return v1.Observation{Source: v1.SourceRun, ID: r.ID, At: at}
}

func applyEnded(r *postgres.Run) bool {
	return r.Granted != nil && (r.Stage.Final() || r.Stage == run.StageUncertain)
}

func (c *Control) buildIndex(ctx context.Context, stack string, from postgres.IndexSources, filter inventory.Filter) (x postgres.StackIndex, err error) {
	if usesState(from) {
		x, err = c.resourcesOfState(ctx, from, filter)
	} else {
		x, err = c.resourcesOfRun(ctx, stack, from.OwnBackend, filter)
	}
	if err != nil {
		return x, err
	}
	if len(x.Resources) > indexedResourcesMax {
		x.Resources = x.Resources[:indexedResourcesMax]
		x.Gap = fmt.Sprintf("only the first %d resources are indexed", indexedResourcesMax)
	}
	x.Versions, x.VersionsObserved, err = c.stackVersions(ctx, stack, from)
	x.Versions = filter.Versions(x.Versions)
	return x, err
}

// stackVersions returns the versions that a stack uses, for the Explorer. It takes them from the stack's current run,
// which records exact versions, unless another version of the tool has written the state since that run.
func (c *Control) stackVersions(ctx context.Context, stack string, from postgres.IndexSources) ([]inventory.Version, v1.Observation, error) {
	r, v := from.Current, from.State
	if r != nil && (v == nil || v.Tool == "" || v.Tool == r.Tool.Version || v.Finalized.Before(observeRun(r).At)) {
		versions, err := c.store.IndexedVersions(ctx, stack, r.ID)
		if err == nil && len(versions) == 0 {
			versions, err = c.versionsOfRun(ctx, r)
		}
		if err != nil || len(versions) > 0 {
			return versions, observeRun(r), err
		}
	}
	switch {
	case v != nil:
		d, err := c.detailsOf(ctx, *v)
		return inventory.VersionsOfState(v.Tool, d.Resources), observeState(v), err
	case r != nil:
		return []inventory.Version{toolOf(r)}, observeRun(r), nil
	}
	return nil, v1.Observation{}, nil
}

func toolOf(r *postgres.Run) inventory.Version {
	return inventory.Version{Kind: inventory.Tool, Name: r.Tool.Name, Version: r.Tool.Version}
}
