package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// parallel is the number of artifacts that are transferred at once. It bounds memory, because each upload to S3 can
// buffer 40 MB.
const parallel = 8

// listArtifacts returns the artifacts that are stored or referenced, each mapped to whether it must exist. Unreferenced
// artifacts are included, because they hold the history of deleted stacks.
func listArtifacts(ctx context.Context, store *artifact.Store, references []postgres.Reference, r *Report) (map[artifact.Name]bool, error) {
	required := map[artifact.Name]bool{}
	for entry, err := range store.List(ctx) {
		switch {
		case problem.Code(err) == api.Unavailable:
			return nil, err
		case err != nil: // a file in the store that is not an artifact
			r.Warnings = append(r.Warnings, err.Error())
		case entry.Name.Kind != artifact.KindMarker && entry.Name.Kind != artifact.KindProbe:
			required[entry.Name] = false
		}
	}
	for _, reference := range references {
		required[artifact.Name(reference)] = true
	}
	return required, nil
}

// transferArtifacts reads artifacts completely, and copies them to the store to unless that is nil. It returns the
// intact artifacts, and records the missing and damaged artifacts in r. Any other error, such as an outage, stops the
// transfer.
func (in Installation) transferArtifacts(ctx context.Context, from, to *artifact.Store, required map[artifact.Name]bool, r *Report) ([]artifact.Name, error) {
	var intact []artifact.Name
	var mu sync.Mutex
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for name := range required {
		if running.Err() != nil {
			break
		}
		group.Go(func() error {
			size, err := copyArtifact(running, from, to, name)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				intact, r.Bytes = append(intact, name), r.Bytes+size
			case problem.Code(err) != api.NotFound && !errors.Is(err, artifact.ErrDamaged) && !errors.Is(err, artifact.ErrNoKey):
				return err
			case required[name]:
				r.Problems = append(r.Problems, describeError(name, err))
			default:
				r.Warnings = append(r.Warnings, describeError(name, err))
			}
			if in.Progress != nil {
				in.Progress(len(intact), len(required))
			}
			return nil
		})
	}
	err := cmp.Or(group.Wait(), ctx.Err())
	r.Artifacts = len(intact)
	slices.Sort(r.Problems)
	slices.Sort(r.Warnings)
	return intact, err
}

func describeError(name artifact.Name, err error) string {
	if errors.Is(err, artifact.ErrNoKey) {
		return fmt.Sprintf("artifact %s: %v", name, err)
	}
	return err.Error()
}

func copyArtifact(ctx context.Context, from, to *artifact.Store, name artifact.Name) (int64, error) {
	// A state that is already intact in the destination is not copied again. It thus keeps its modification time, by
	// which a restore orders the surviving states.
	if to != nil && name.Kind == "state" {
		if size, err := copyArtifact(ctx, to, nil, name); err == nil {
			return size, nil
		}
	}
	r, err := from.Open(ctx, name)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	if to == nil {
		return io.Copy(io.Discard, r)
	}
	return to.Put(ctx, name, r)
}
