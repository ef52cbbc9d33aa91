package web

import (
	"io"
	"net/http"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) stateRoutes() []route {
	version, quarantine := s.onStack(s.showState), s.onStack(s.listQuarantine)
	return []route{
		getRoute(stackRoute+"/resources", s.onStack(s.listResources)),
		getRoute(stackRoute+"/outputs", s.onStack(s.listOutputs)),
		getRoute(stackRoute+"/states", s.onStack(s.listStates)),
		getRoute(stackRoute+"/states/{state}", version),
		getRoute(stackRoute+"/states/{state}/download", s.onStack(s.downloadState)),
		postRoute(stackRoute+"/states/{state}/rollback", s.onStack(s.rollbackState), version),
		getRoute(stackRoute+"/quarantine", quarantine),
		getRoute(stackRoute+"/quarantine/{quarantined}/download", s.onStack(s.downloadQuarantined)),
		postRoute(stackRoute+"/quarantine/{quarantined}/import", s.onStack(s.importQuarantined), quarantine),
	}
}

func (s *server) listOutputs(r *request, k stackPage) error {
	all, err := s.control.MaskedOutputs(r.ctx, r.who, k.ID)
	if err != nil && problem.Code(err) != api.NotFound {
		return err
	}
	return k.renderTab("outputs", "Outputs", searchRows(r, all, func(o state.Output) string { return o.Name }))
}

func (s *server) listStates(r *request, k stackPage) error {
	all, err := s.control.StatesBefore(r.ctx, r.who, k.ID, r.formField("after"), rowsPerPage+1)
	if err != nil {
		return err
	}
	return k.renderTab("states", "State", paginateRows(r, all, func(v postgres.StateVersion) any { return v.ID }))
}

// showState compares a version with the previous one, or with the current one to preview a rollback.
// With ?from=empty it shows the whole version.
func (s *server) showState(r *request, k stackPage) (err error) {
	var d struct {
		listing[statediff.Change]
		Version, From postgres.StateVersion
		Rollback      bool
		Unavailable   *problem.Error
	}
	if d.Version, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).State, r.PathValue("state")); err != nil {
		return err
	}
	if d.Version.Stack != k.ID || d.Version.Status != state.Finalized || k.State == nil {
		return notFound()
	}
	earlier, err := s.control.StatesBefore(r.ctx, r.who, k.ID, d.Version.ID, rowsPerPage)
	if err != nil {
		return err
	}
	if d.Rollback = r.formField("from") == "current"; d.Rollback {
		d.From = *k.State
	} else if i := slices.IndexFunc(earlier, func(v postgres.StateVersion) bool { return v.Status == state.Finalized }); i >= 0 && r.formField("from") != "empty" {
		d.From = earlier[i]
	}
	if k.Can(identity.StateRead) {
		changes, err := s.control.DiffStates(r.ctx, r.who, k.ID, d.From.ID, d.Version.ID)
		if err != nil { // a damaged current state must not prevent its rollback
			s.Failed(r.Request, err)
			d.Unavailable = publicError(err)
		}
		d.listing = searchRows(r, changes, func(c statediff.Change) string { return c.Address })
	}
	return k.renderTab("state", "State", d)
}

func (s *server) rollbackState(r *request, k stackPage) error {
	err := s.control.RestoreState(r.ctx, r.who, k.ID, r.formField("current"), r.PathValue("state"), s.control.RollbackState)
	return k.finishForm(err, "/states", "State rolled back. Run a plan to compare it with your infrastructure.")
}

func (s *server) listQuarantine(r *request, k stackPage) error {
	all, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).QuarantinedOf, k.ID)
	if err != nil {
		return err
	}
	return k.renderTab("quarantine", "Quarantine", all)
}

func (s *server) importQuarantined(r *request, k stackPage) error {
	err := s.control.RestoreState(r.ctx, r.who, k.ID, r.formField("current"), r.PathValue("quarantined"), s.control.ImportQuarantined)
	return k.finishForm(err, "/states", "The quarantined upload is now the current state.")
}

func (s *server) downloadState(r *request, k stackPage) error {
	v, body, err := s.control.OpenState(r.ctx, r.who, r.PathValue("state"))
	if err != nil {
		return err
	}
	return s.sendState(k, v.Stack, v.ID, body)
}

func (s *server) downloadQuarantined(r *request, k stackPage) error {
	q, body, err := s.control.OpenQuarantined(r.ctx, r.who, r.PathValue("quarantined"))
	if err != nil {
		return err
	}
	return s.sendState(k, q.Stack, q.ID, body)
}

func (s *server) sendState(k stackPage, stack, id string, body io.ReadCloser) error {
	defer body.Close()
	if stack != k.ID {
		return notFound()
	}
	k.r.setAttachment(k.Name+"-"+id+".tfstate", "application/octet-stream")
	if _, err := io.Copy(k.r.w, body); err != nil {
		s.Failed(k.r.Request, err)
		panic(http.ErrAbortHandler) // a truncated file must not look complete
	}
	return nil
}
