package daemon

import (
	"context"
	"errors"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/support/problem"
)

// checkStore refuses an artifact store that is not the database's, or is an outdated or
// partial copy of it. New writes would split the data between two stores.
func (s *Server) checkStore(ctx context.Context, installation string) error {
	initialised, err := s.store.Initialised(ctx)
	if err != nil {
		return err
	}
	if s.settings.AllowMissingArtifacts {
		s.log.Warn("--allow-missing-artifacts disables the check for an empty or outdated artifact store")
	}
	if !initialised || s.settings.AllowMissingArtifacts {
		return s.artifacts.Bind(ctx, installation)
	}
	if err := s.artifacts.CheckInstallation(ctx, installation); err != nil {
		return err
	}
	recent, err := s.store.RecentStates(ctx)
	if err != nil {
		return err
	}
	for _, reference := range recent {
		name := artifact.Name(reference)
		switch found, err := s.artifacts.Has(ctx, name); {
		case errors.Is(err, artifact.ErrDamaged):
			s.log.Error("damaged state; run assize server verify", "error", err)
		case err != nil:
			return err
		case !found:
			return problem.New(api.Refused, "the artifact store is incomplete or older than the database: %s is missing", name).
				WithHint("check --artifacts, and run assize server verify; see docs/operations/backup.md#missing-artifacts")
		}
	}
	return nil
}

// holdOutdatedStacks renews the database's claim on the artifact store. At the start of a pause after a restore, it
// searches the store for states that the database lacks, and blocks their stacks. It first runs before the server
// accepts any work.
func (s *Server) holdOutdatedStacks(ctx context.Context) error {
	held, err := s.control.ClaimStore(ctx)
	if held {
		s.searched = false
		if err != nil && ctx.Err() == nil { // a server with a full disk must start, so that it can free space
			s.log.Warn("cannot renew the claim on the artifact store", "error", withCause(err))
		}
		return nil
	}
	if err != nil || s.searched {
		return withCause(err)
	}
	s.log.Warn("paused: the database was restored, or another database uses the artifact store; see assize run resume --dry-run")
	found, err := s.control.FindSurvivingStates(ctx)
	for _, x := range found {
		s.log.Warn("a state is newer than the restored database; see assize state surviving list", "stack", x.Name, "serial", x.Serial)
	}
	s.searched = err == nil
	return err
}
