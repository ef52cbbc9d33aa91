package web

import (
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// Takeovers returns the pending requests of repositories to take over this stack.
func (k stackPage) Takeovers() ([]v1.Takeover, error) {
	if k.InRepository {
		return nil, nil
	}

	all, err := control.Read(k.r.ctx, k.control, k.r.who, (*postgres.View).Takeovers, k.Organisation)
	return slices.DeleteFunc(all, func(t v1.Takeover) bool { return t.Stack != k.ID }), err
}

func (s *server) repositoryTakeovers(r *request, name string) ([]v1.Takeover, error) {
	all, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Takeovers, r.org.ID)
	return slices.DeleteFunc(all, func(t v1.Takeover) bool { return t.Repository != name }), err
}

func (s *server) allowTakeover(r *request, k stackPage) error {
	err := control.Change(r.ctx, s.control, r.who, (*postgres.Update).AllowTakeover, k.ID, r.formField("repository"))
	return k.finishForm(err, "/settings", "Takeover allowed. Waiting pull requests are planned again.")
}

func (s *server) denyTakeover(r *request, k stackPage) error {
	err := control.Change(r.ctx, s.control, r.who, (*postgres.Update).DenyTakeover, k.ID, r.formField("repository"))
	return k.finishForm(err, "/settings", "Takeover denied.")
}
