package artifact

import (
	"bytes"
	"context"
	"errors"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Kinds that belong to the store itself rather than to the database's content.
const (
	KindMarker = "installation"
	KindProbe  = "probe"
)

// markerArtifact returns the artifact that ties a store to a database. Its text is a stored format.
func markerArtifact(installation string) (Name, []byte) {
	text := []byte("the artifacts of the database whose administrator is " + installation + "\n")
	return Name{Kind: KindMarker, Owner: "database", Digest: Digest(text)}, text
}

// ErrEmpty is the cause of CheckInstallation's error for a store without artifacts.
var ErrEmpty = errors.New("the artifact store is empty")

// CheckInstallation returns an error unless the store has the marker of the given installation, which ties the store to
// that installation's database.
func (s *Store) CheckInstallation(ctx context.Context, installation string) error {
	name, _ := markerArtifact(installation)
	if found, err := s.Has(ctx, name); found || err != nil {
		return err
	}
	for _, err := range s.List(ctx) {
		if err != nil {
			return err
		}
		// Another replica may have written the marker since the first check.
		if found, err := s.Has(ctx, name); found || err != nil {
			return err
		}
		return problem.New(api.Refused, "the artifact store belongs to another database").
			WithHint("check that DATABASE_URL and ASSIZE_ARTIFACTS belong to the same installation; a new database needs an empty artifact store")
	}
	return problem.New(api.Refused, "%w and does not belong to this database", ErrEmpty).
		WithHint("check --artifacts and that its volume is mounted; if the store is lost, see docs/operations/backup.md#missing-artifacts")
}

// Bind is like [Store.CheckInstallation], but writes the installation's marker to an empty store instead of failing.
func (s *Store) Bind(ctx context.Context, installation string) error {
	err := s.CheckInstallation(ctx, installation)
	if errors.Is(err, ErrEmpty) {
		name, text := markerArtifact(installation)
		_, err = s.Put(ctx, name, bytes.NewReader(text))
	}
	return err
}
