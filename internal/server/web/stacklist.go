package web

import (
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func stackListKind() listKind {
	// A stack never has the status "previewed", which only a plan that is never applied can have, or "discarded",
	// because a discarded run does not set its stack's status.
	ofRuns := slices.DeleteFunc(postgres.StatusWords(), func(word string) bool {
		return word == "previewed" || word == "discarded" || word == postgres.StatusDrifted
	})
	return listKind{sorts: []string{"name", "status", "-changes", "-resources", "-updated"},
		Statuses: slices.Concat([]string{postgres.StatusFailedOrDenied, postgres.StatusDrifted, postgres.StatusCheckFailed, postgres.StatusDriftIgnored, postgres.StatusNoDrift},
			ofRuns, []string{postgres.StatusIdle, postgres.StatusAbandoned})}
}

func (s *server) stackListQuery(r *request) (postgres.ListQuery, error) {
	q, err := s.listQuery(r, stackListKind())
	q.Search = r.stackSearch()
	return q, err
}

func (s *server) findStacks(r *request, q postgres.ListQuery) ([]postgres.StackStatus, int, error) {
	return control.List(r.ctx, s.control, r.who, (*postgres.View).StackList, q)
}

func (s *server) listStacks(r *request) error {
	q, err := s.stackListQuery(r)
	if err != nil {
		return err
	}
	stacks, total, err := s.findStacks(r, q)
	if err != nil {
		return err
	}
	d := struct {
		listing[postgres.StackStatus]
		Controls listControls
		Managed  []postgres.Project
		MayPause bool
	}{listing: countedPage(r, stacks, total)}
	if d.Controls, err = s.listControls(r, stackListKind()); err != nil {
		return err
	}
	for _, p := range d.Controls.Projects {
		if r.can(identity.StackCreate, identity.Scope{Organisation: r.org.ID, Project: p.ID}) {
			d.Managed = append(d.Managed, p)
		}
	}
	if isPausable(q) {
		if d.MayPause, err = s.mayPause(r); err != nil {
			return err
		}
	}
	return r.renderPage("stacks", page{Title: "Stacks", Section: "Stacks", Data: d})
}

// stackStatus returns the row that lists show for a stack, or zero if the user may not read its runs.
func (s *server) stackStatus(r *request, id string) (postgres.StackStatus, error) {
	found, _, err := s.findStacks(r, postgres.ListQuery{Organisation: r.org.ID, Stack: id, Limit: 1})
	if len(found) == 0 {
		return postgres.StackStatus{}, err
	}
	return found[0], err
}

func (s *server) exportStacks(r *request) error {
	q, err := s.stackListQuery(r)
	if err != nil {
		return err
	}
	var rows [][]string
	err = control.Export(r.ctx, s.control, r.who, (*postgres.View).StackList, q, func(stacks []postgres.StackStatus, total int) error {
		for _, k := range stacks {
			rows = append(rows, s.stackCells(r, k))
		}
		return checkExportSize(total)
	})
	if err != nil {
		return err
	}
	return r.writeCSV("stacks", []string{"name", "key", "repository", "project", "tags", "status", "add", "change", "destroy",
		"drift", "drift_check_failed", "resources", "updated", "url"}, rows)
}

func (s *server) stackCells(r *request, k postgres.StackStatus) []string {
	var tags []string
	for _, t := range k.EffectiveTags() {
		text := tagText(t)
		// Quote a tag with a comma, which would otherwise look like two tags.
		if strings.Contains(text, ",") {
			text = strconv.Quote(text)
		}
		tags = append(tags, text)
	}
	resources := ""
	if n := k.Resources(); n != nil {
		resources = strconv.Itoa(*n)
	}
	return slices.Concat([]string{k.Name, k.Key, k.Source.Repository.Name, k.Above.Name, strings.Join(tags, ", "), k.StatusWord()}, changeCells(k.Run),
		[]string{k.Drift, strconv.FormatBool(k.FailedCheck != nil), resources, csvTime(k.LastChange), s.URL + stackPath(r.org.Name, k.Name)})
}

// tagText writes a tag as the tag filter takes it.
func tagText(t postgres.Tag) string {
	if t.Value == "" {
		return t.Key
	}
	return t.Key + "=" + t.Value
}
