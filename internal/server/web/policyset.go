package web

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const policySetRoute = orgRoute + "/policy-sets/{set}"

func (s *server) policySetRoutes() []route {
	publish := postRoute(policySetRoute+"/versions", s.publishPolicy, nil)
	// This exceeds the archive limit of package control, so that the user gets that package's error message.
	publish.bodyMax = 101 << 20
	return []route{
		getRoute(orgRoute+"/policy-sets", s.listPolicySets),
		postRoute(orgRoute+"/policy-sets", s.createPolicySet, s.listPolicySets),
		getRoute(policySetRoute, s.showPolicySet),
		postRoute(policySetRoute+"/delete", s.deletePolicySet, s.showPolicySet),
		publish,
		getRoute(policySetRoute+"/versions/{version}", s.showPolicySource),
		getRoute(policySetRoute+"/versions/{version}/download", s.downloadPolicySource),
		getRoute(policySetRoute+"/versions/{version}/replay", s.replayPolicy),
	}
}

func (s *server) listPolicySets(r *request) (err error) {
	var all []control.PolicySetStatus
	// Without this permission the list stays empty, and the page explains where to look instead.
	if r.can(identity.PolicyRead, r.orgScope()) {
		if all, err = s.control.PolicySets(r.ctx, r.who, r.org.ID, 1); err != nil {
			return err
		}
	}
	return r.renderPage("policysets", page{Title: "Policy sets", Section: "Policy sets", Data: searchRows(r, all, func(p control.PolicySetStatus) string { return p.Name })})
}

func (s *server) createPolicySet(r *request) error {
	set, err := s.control.CreatePolicySet(r.ctx, r.who, r.org.ID, r.formField("name"))
	return r.finishForm(err, "/policy-sets/"+set.ID, "Policy set created.")
}

func (s *server) deletePolicySet(r *request) error {
	return r.finishForm(control.Change(r.ctx, s.control, r.who, (*postgres.Update).DeletePolicySet, "", r.PathValue("set")), "/policy-sets", "Policy set deleted.")
}

func (s *server) showPolicySet(r *request) error {
	sets, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).PolicySets, r.org.ID)
	i := slices.IndexFunc(sets, func(p v1.PolicySet) bool { return p.ID == r.PathValue("set") })
	if err != nil || i < 0 {
		return cmp.Or(err, notFound())
	}
	d := struct {
		v1.PolicySet
		Versions listing[postgres.PolicyVersion]
		Panel    attachmentPanel
		Stacks   listing[postgres.StackStatus]
	}{PolicySet: sets[i]}
	versions, err := s.control.PolicyVersions(r.ctx, r.who, d.ID, r.descendingCursor(), rowsPerPage+1)
	if err != nil {
		return err
	}
	d.Versions = paginateRows(r, versions, func(v postgres.PolicyVersion) any { return v.Number })
	if d.Panel, err = s.setAttachments(r, d.ID, versions); err != nil {
		return err
	}
	stacks, _, err := s.findStacks(r, postgres.ListQuery{Organisation: r.org.ID, Search: r.stackSearch(), Limit: rowsPerPage + 1})
	if err != nil {
		return err
	}
	d.Stacks = paginateRows(r, stacks, func(k postgres.StackStatus) any { return k.Name })
	return r.renderPage("policyset", r.subpage("Policy sets", d.Name, d))
}

// publishPolicy streams the archive that policy.js sends as the request body, and responds with the version's number.
func (s *server) publishPolicy(r *request) error {
	v, err := s.control.PublishPolicyVersion(r.ctx, r.who, v1.PublishPolicyVersion{Set: r.PathValue("set"),
		IdempotencyKey: r.Header.Get("Idempotency-Key"), Size: r.ContentLength, Source: r.Body})
	if err != nil {
		return err
	}
	r.w.Header().Set("Content-Type", "text/plain")
	r.w.WriteHeader(http.StatusAccepted)
	fmt.Fprint(r.w, v.Number)
	return nil
}

type replayRow struct {
	api.ReplayedPlan
	Stack, Run string
}

func (s *server) replayPolicy(r *request) error {
	v, err := s.policyVersion(r)
	if err != nil {
		return err
	}
	plans, next, err := s.control.ReplayPolicyVersion(r.ctx, r.who, v.ID, postgres.RunQuery{Before: r.descendingCursor(), Limit: rowsPerPage})
	if err != nil {
		return err
	}
	d := struct {
		listing[replayRow]
		Same    []replayRow
		Version postgres.PolicyVersion
		Totals  map[api.Difference]int
	}{Version: v, Totals: map[api.Difference]int{api.NewlyRefused: 0, api.NewlyPassed: 0, api.Same: 0}}
	for _, p := range plans {
		stack, id, _ := strings.Cut(p.Path, "/")
		row := replayRow{p, stack, id}
		if p.Difference == api.Same && len(p.Errors)+len(p.Added)+len(p.Removed) == 0 {
			d.Same = append(d.Same, row)
		} else {
			d.Rows = append(d.Rows, row)
		}
		d.Totals[p.Difference]++
	}
	if next > 0 {
		d.Next = fmt.Sprint("?after=", next)
	}
	p := r.subpage("Policy sets", fmt.Sprint("Replay of version ", v.Number), d)
	p.Crumbs = append(p.Crumbs, link{v.SetName, p.Crumbs[0].URL + "/" + v.Set})
	return r.renderPage("policyreplay", p)
}
