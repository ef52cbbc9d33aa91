package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) survivingStateEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List the states that are newer than a restored database", "", s.listSurviving),
		newEndpoint("Download a surviving state", identity.StateRecover, s.downloadSurviving),
		newCreateEndpoint("Make a surviving state current", identity.StateRecover, s.adoptSurviving),
		newEndpoint("Discard a surviving state", identity.StateRecover, s.discardSurviving),
	}
}

func (s *server) listSurviving(ctx context.Context, who identity.Principal, in v1.ListSurvivingStates) (v1.Page[v1.SurvivingState], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.SurvivingState]{}, err
	}
	all, err := s.control.SurvivingStates(ctx, who)
	key := func(x v1.SurvivingState) string { return x.Name + " " + x.Written.Format(fixedTime) + x.ID }
	return buildPage(c, itemsAfter(c, all, key), key, func(x v1.SurvivingState) v1.SurvivingState { return x }), err
}

func (s *server) downloadSurviving(ctx context.Context, who identity.Principal, in v1.DownloadSurvivingState) (stream, error) {
	_, body, err := s.control.OpenSurvivingState(ctx, who, in.State)
	if err != nil {
		return stream{}, err
	}
	return artifactStream(body, body.Size()), nil
}

func (s *server) adoptSurviving(ctx context.Context, who identity.Principal, in v1.AdoptSurvivingState) (v1.StateVersion, error) {
	created, err := s.control.AdoptSurvivingState(ctx, who, in)
	return stateVersion(created), err
}

func (s *server) discardSurviving(ctx context.Context, who identity.Principal, in v1.DiscardSurvivingState) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.DiscardSurvivor(ctx, who, in.State) })
}
