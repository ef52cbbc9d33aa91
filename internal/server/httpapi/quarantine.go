package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) quarantineEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List a stack's quarantined state uploads, newest first", identity.StateRecover, s.listQuarantine),
		newEndpoint("Get a quarantined upload's metadata", identity.StateRecover, s.showQuarantined),
		newEndpoint("Download a quarantined upload", identity.StateRecover, s.downloadQuarantined),
		newCreateEndpoint("Import a quarantined upload as the current state; the caller must hold the lock", identity.StateRecover, s.importQuarantined),
	}
}

func quarantinedDocument(q postgres.Quarantined) v1.Quarantined {
	doc := v1.Quarantined{ID: q.ID, Stack: q.Stack, Reason: string(q.Reason), Lineage: q.Lineage, Size: q.Size, Writer: principalDocument(q.Writer), At: q.At}
	if q.Serial != nil {
		doc.Serial = *q.Serial
	}
	return doc
}

func (s *server) listQuarantine(ctx context.Context, who identity.Principal, in v1.ListQuarantine) (v1.Page[v1.Quarantined], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Quarantined]{}, err
	}
	var all []postgres.Quarantined
	err = s.control.View(ctx, func(v *postgres.View) (err error) {
		all, err = v.QuarantinedOf(ctx, who, in.Stack)
		return err
	})
	key := func(q postgres.Quarantined) string { return q.At.Format(fixedTime) + " " + q.ID }
	return buildPage(c, itemsBefore(c, all, key), key, quarantinedDocument), err
}

func (s *server) showQuarantined(ctx context.Context, who identity.Principal, in v1.ShowQuarantined) (v1.Quarantined, error) {
	var found postgres.Quarantined
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		found, err = v.Quarantined(ctx, who, in.Quarantined)
		return err
	})
	return quarantinedDocument(found), err
}

func (s *server) downloadQuarantined(ctx context.Context, who identity.Principal, in v1.DownloadQuarantined) (stream, error) {
	q, body, err := s.control.OpenQuarantined(ctx, who, in.Quarantined)
	if err != nil {
		return stream{}, err
	}
	return artifactStream(body, q.Size), nil
}

func (s *server) importQuarantined(ctx context.Context, who identity.Principal, in v1.ImportQuarantined) (v1.StateVersion, error) {
	created, err := s.control.ImportQuarantined(ctx, who, in.Quarantined, in.Key)
	return stateVersion(created), err
}
