package daemon

import (
	"context"
	"log/slog"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Rotation is the result of a key rotation.
type Rotation struct {
	Key       string   `json:"key"`      // id of the key that everything is wrapped with now
	Unneeded  []string `json:"unneeded"` // ids of the keys that are no longer used
	Secrets   int      `json:"secrets"`  // number rewrapped
	Artifacts int      `json:"artifacts"`
}

// Rotate rewraps all data of a server with these settings under its first key
// (docs/reference/secrets.md#key-rotation). The server may be running, unless it has a private
// Postgres, which only one process can use. Rotate creates and migrates nothing, and rejects
// storage that is not the server's, since finding nothing there would prove nothing.
func Rotate(ctx context.Context, settings Settings, progress func(scanned, rewrapped int)) (Rotation, error) {
	if err := settings.checkExisting(); err != nil {
		return Rotation{}, err
	}
	s := &Server{settings: settings, log: slog.New(slog.DiscardHandler)}
	defer s.releaseResources()
	url, err := s.databaseURL(ctx)
	if err != nil {
		return Rotation{}, err
	}
	if err := s.connectStores(ctx, url); err != nil {
		return Rotation{}, err
	}
	if err := s.checkArtifactOwner(ctx); err != nil {
		return Rotation{}, err
	}
	done, err := s.control.Rotate(ctx, progress)
	return s.rotationResult(done, err), rotationError(err)
}

// checkArtifactOwner refuses an artifact store that does not belong to the database.
func (s *Server) checkArtifactOwner(ctx context.Context) error {
	administrator, err := s.store.Installed(ctx)
	if err != nil {
		return err
	}
	return withCause(s.artifacts.CheckInstallation(ctx, administrator))
}

func (s *Server) rotationResult(done control.Rotated, err error) Rotation {
	ids := s.keys.IDs()
	r := Rotation{Key: ids[0], Unneeded: []string{}, Secrets: done.Secrets, Artifacts: done.Artifacts}
	if err == nil {
		r.Unneeded = ids[1:]
	}
	return r
}

// rotationError adds to err that the operator must keep the old key.
func rotationError(err error) error {
	if err == nil || problem.Code(err) == api.Conflict {
		return err
	}
	return problem.New(problem.Code(err), "key rotation is incomplete: %w", withCause(err)).
		WithHint("keep all keys, and run the command again to resume")
}
