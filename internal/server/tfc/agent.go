package tfc

import (
	"cmp"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

type agentDoc struct {
	ID         string    `jsonapi:"primary,agents"`
	Name       string    `jsonapi:"attr,name"`
	Status     string    `jsonapi:"attr,status"`
	LastPingAt time.Time `jsonapi:"attr,last-ping-at,iso8601"`
}

func newAgentDoc(a v1.Agent) *agentDoc {
	if a.Status == "draining" { // not a status of this API
		a.Status = "busy"
	}
	return &agentDoc{a.ID, a.Name, a.Status, a.LastSeen}
}

func listAgents(r *request) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*agentDoc
	err := r.view(func(v *postgres.View) error {
		all, err := v.Agents(r.Context(), r.who, r.PathValue("pool"))
		if text := r.URL.Query().Get("filter[last-ping-since]"); text != "" && err == nil {
			since, err := time.Parse(time.RFC3339, text)
			if err != nil {
				return problem.New(api.Invalid, "invalid filter[last-ping-since]: must be an RFC 3339 time")
			}
			all = slices.DeleteFunc(all, func(a v1.Agent) bool { return a.LastSeen.Before(since) })
		}
		for _, a := range slicePage(all, &p) {
			docs = append(docs, newAgentDoc(a))
		}
		return err
	})
	return pageResponse(docs, p), err
}

func readAgent(r *request) (apiResponse, error) {
	var doc *agentDoc
	err := r.view(func(v *postgres.View) error {
		found, err := v.Agents(r.Context(), r.who, r.PathValue("agent"))
		if len(found) == 0 || found[0].ID != r.PathValue("agent") {
			return cmp.Or[error](err, problem.New(api.NotFound, "agent not found"))
		}
		doc = newAgentDoc(found[0])
		return nil
	})
	return okResponse(doc), err
}
