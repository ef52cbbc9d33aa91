package web

import (
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) sharingRoutes() []route {
	show := s.onStack(s.showSharing)
	return []route{
		getRoute(stackRoute+"/sharing", show),
		postRoute(stackRoute+"/sharing", s.onStack(s.saveSharing), show),
		postRoute(stackRoute+"/triggers", s.onStack(s.createRunTrigger), show),
		postRoute(stackRoute+"/triggers/{trigger}/delete", s.onStack(s.deleteRunTrigger), show),
	}
}

func sharingEditor(r *request, stack string) editor {
	return editor{action: "/sharing",
		fields: []editField{{name: "organisation", label: "The organisation"}, {name: "project", label: "The project"}, {name: "stacks", label: "Stacks", list: nameList}},
		read: func(v *postgres.View) (url.Values, error) {
			x, err := control.ReadStateSharing(r.ctx, v, r.who, stack)
			var names []string
			for _, c := range x.Consumers {
				names = append(names, c.Name)
			}
			return withChecks(url.Values{"stacks": {strings.Join(names, ", ")}}, map[string]bool{"organisation": x.Organisation, "project": x.Project}), err
		}}
}

func (s *server) showSharing(r *request, k stackPage) error {
	var d struct {
		Form              editForm
		Inbound, Outbound []postgres.RunTrigger
		Hidden            int // consumers that the user cannot see
	}
	err := s.control.View(r.ctx, func(v *postgres.View) error {
		hidden, err := v.HiddenConsumers(r.ctx, r.who, k.ID)
		if err != nil {
			return err
		}
		d.Hidden = len(hidden)
		if d.Inbound, err = v.RunTriggers(r.ctx, r.who, k.ID, false); err != nil {
			return err
		}
		d.Outbound, err = v.RunTriggers(r.ctx, r.who, k.ID, true)
		return err
	})
	if err != nil {
		return err
	}
	if d.Form, err = s.openForm(r, sharingEditor(r, k.ID)); err != nil {
		return err
	}
	return k.renderTab("sharing", "Sharing", d)
}

func (s *server) saveSharing(r *request, k stackPage) error {
	wanted, err := s.parseStackNames(r, "stacks")
	if err != nil {
		return err
	}
	current, err := s.control.StateSharing(r.ctx, r.who, k.ID)
	if err != nil {
		return err
	}
	in := v1.ChangeStateSharing{Stack: k.ID, Organisation: new(r.isChecked("organisation")), Project: new(r.isChecked("project")), Add: slices.Clone(wanted)}
	for _, c := range current.Consumers {
		in.Add = slices.DeleteFunc(in.Add, func(id string) bool { return id == c.ID })
		if !slices.Contains(wanted, c.ID) {
			in.Remove = append(in.Remove, c.ID)
		}
	}
	if r.isChecked("unshare_hidden") {
		hidden, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).HiddenConsumers, k.ID)
		if err != nil {
			return err
		}
		in.Remove = append(in.Remove, hidden...)
	}
	return k.finishForm(s.control.ChangeStateSharing(r.ifUnchanged(sharingEditor(r, k.ID)), r.who, in), "/sharing", "State sharing saved.")
}

func (s *server) createRunTrigger(r *request, k stackPage) error {
	sources, err := s.parseStackNames(r, "source")
	if err != nil {
		return err
	}
	if len(sources) != 1 {
		return problem.New(api.Invalid, "enter the name of one source stack")
	}
	var added postgres.RunTrigger
	err = s.control.Update(r.ctx, func(u *postgres.Update) error {
		existing, err := u.RunTriggers(r.ctx, r.who, k.ID, false)
		if err != nil || slices.ContainsFunc(existing, func(t postgres.RunTrigger) bool { return t.Source == sources[0] }) {
			return err
		}
		added, err = control.AddRunTrigger(r.ctx, u, r.who, k.ID, sources[0])
		return err
	})
	if added.ID == "" {
		return k.finishForm(err, "/sharing", "The stack already has that run trigger.")
	}
	if added.Warning() != "" {
		return k.finishForm(err, "/sharing", "Run trigger added. "+added.Warning())
	}
	return k.finishForm(err, "/sharing", "Run trigger added.")
}

func (s *server) deleteRunTrigger(r *request, k stackPage) error {
	return k.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).DeleteRunTrigger, r.PathValue("trigger")), "/sharing", "Run trigger removed.")
}
