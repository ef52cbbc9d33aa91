package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// runDocumentFor is runDocument with the names of the stacks that share objects with the run,
// as far as the caller can see them.
func (s *server) runDocumentFor(ctx context.Context, who identity.Principal, r *postgres.Run) (v1.Run, error) {
	if err := s.control.MaskReports(ctx, r); err != nil {
		return v1.Run{}, err
	}
	visible, err := s.control.SharingStacks(ctx, who, r)
	if err != nil {
		return v1.Run{}, err
	}
	names := map[string]string{}
	for id, stack := range visible {
		names[id] = stack.Label()
	}
	doc := s.runDocument(r)
	doc.Diagnostics = r.Diagnostics(names)
	return doc, nil
}
