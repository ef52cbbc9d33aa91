package web

import (
	"cmp"
	"context"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/problem"
)

const explorerRoute = orgRoute + "/explorer"

func (s *server) explorerRoutes() []route {
	return []route{
		getRoute(explorerRoute, explorerHandler(s, "resources", (*postgres.View).SearchResources, resourceExport)),
		getRoute(explorerRoute+"/versions", explorerHandler(s, "versions", (*postgres.View).CountVersions, versionCountExport)),
		getRoute(explorerRoute+"/versions/stacks", explorerHandler(s, "uses", (*postgres.View).SearchVersions, versionUseExport)),
		getRoute(explorerRoute+"/changes", explorerHandler(s, "changes", (*postgres.View).SearchChanges, changeExport)),
		getRoute(explorerRoute+"/duplicates", explorerHandler(s, "duplicates", (*postgres.View).Duplicates, duplicateExport)),
	}
}

// An explorerPage is the data of the Explorer's templates.
type explorerPage struct {
	List   string // resources, versions, uses, changes or duplicates
	Found  any    // the page of results: a listing of postgres.Found
	Status v1.IndexStatus
	Export string // the URL of the CSV export

	Controls listControls // of its filter choices, only the projects are filled in

	// Unknown lists the versions that the version filter cannot compare.
	Unknown excerpt[postgres.Found[postgres.VersionCount]]
}

// explorerHandler shows one of the Explorer's lists, or with ?format=csv exports it. An invalid filter keeps the form.
func explorerHandler[T any](s *server, list string,
	search func(*postgres.View, context.Context, identity.Principal, postgres.ExplorerQuery) ([]postgres.Found[T], error), export exportFormat[T],
) handler {
	return func(r *request) error {
		status, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).IndexStatus, r.org.ID)
		if err != nil {
			return err
		}
		q, err := s.explorerQuery(r, list)
		exporting := r.formField("format") == "csv"
		if exporting {
			q.After, q.Limit = "", exportMax+1
		}
		var found []postgres.Found[T]
		if err == nil {
			found, err = control.Read(r.ctx, s.control, r.who, search, q)
		}
		var unknown []postgres.Found[postgres.VersionCount]
		if err == nil && q.Version != "" && q.Name == "" {
			q.After, q.Limit, q.UnknownVersion = "", exportMax+1, true
			// A CSV file has no room for a note on unknown versions, so it lists their rows. Without them, it could
			// suggest that nobody uses the version.
			if exporting {
				var more []postgres.Found[T]
				more, err = control.Read(r.ctx, s.control, r.who, search, q)
				found = append(found, more...)
			} else {
				unknown, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).CountVersions, q)
			}
		}
		if problem.Code(err) == api.Invalid {
			r.rejected = err
		} else if err != nil {
			return err
		} else if exporting {
			return export.writeCSV(r, list, found)
		}
		query := r.URL.Query()
		query.Del("after")
		query.Set("format", "csv")
		d := explorerPage{List: list, Status: status, Export: "?" + query.Encode(), Found: paginateRows(r, found, func(f postgres.Found[T]) any { return f.Cursor })}
		d.Unknown = excerptOf(unknown, 20)
		if d.Controls.Projects, err = s.readProjects(r); err != nil {
			return err
		}
		return r.renderPage("explorer", page{Title: "Explorer", Section: "Explorer", Data: d})
	}
}

func (s *server) explorerQuery(r *request, list string) (postgres.ExplorerQuery, error) {
	q := postgres.ExplorerQuery{Organisation: r.org.ID, Text: r.formField("q"), After: r.formField("after"), Limit: rowsPerPage + 1,
		Kind: r.formField("kind"), Name: r.formField("name"), Version: r.formField("version"),
		Address: r.formField("address"), Since: r.formField("since"), Until: r.formField("until")}
	err := cmp.Or(r.checkFilterNames(strings.Fields(explorerFilters[list]+" project tag pattern environment")...), r.checkChoices("format", []string{"csv"}))
	if err == nil {
		q.Selection, err = s.readSelection(r)
	}
	if err != nil || r.queryValue("stack") == "" {
		return q, err
	}
	if list != "changes" {
		q.Stack, err = s.readStackFilter(r)
		return q, err
	}
	stack, err := s.findNamedStack(r, r.queryValue("stack"))
	// The stack may have been deleted or renamed, so filter by the text as it was given.
	if isNotFound(err) {
		q.Stack = r.queryValue("stack")
		return q, nil
	}
	q.Stack, r.stack = stack.ID, stack
	return q, err
}

var explorerFilters = map[string]string{"resources": "q stack format", "versions": "q kind version stack format",
	"uses": "q kind name version stack format", "changes": "q address since until stack format", "duplicates": "format"}

// ObservationPath returns the page of the state version or run that a result comes from.
func (v view) ObservationPath(stack string, o v1.Observation) string {
	if o.Source == v1.SourceRun {
		return runPath(v.Org.Name, stack, o.ID)
	}
	return stackPath(v.Org.Name, stack) + "/states/" + o.ID
}

// HistoryPath returns the list of a resource's changes. stack is an ID.
func (v view) HistoryPath(stack, address string) string {
	return v.Base + "/explorer/changes?" + url.Values{"stack": {stack}, "address": {address}}.Encode()
}

// tagsShownMax is the number of a resource's tags in a list.
const tagsShownMax = 4

// ListedTags returns the first tags of a resource, those that contain a search term first.
func (v view) ListedTags(tags map[string]string) excerpt[string] {
	terms := strings.Fields(strings.ToLower(v.Query("q")))
	var matching, others []string
	for _, tag := range inventory.TagList(tags) {
		matches := false
		for _, term := range terms {
			matches = matches || strings.Contains(strings.ToLower(tag), term)
		}
		if matches {
			matching = append(matching, tag)
		} else {
			others = append(others, tag)
		}
	}
	return excerptOf(append(matching, others...), tagsShownMax)
}

// readIndexedResources returns the rows of a stack whose state is in its own backend.
func (s *server) readIndexedResources(r *request, k stackPage) ([]resourceRow, error) {
	found, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).SearchResources,
		postgres.ExplorerQuery{Organisation: r.org.ID, Stack: k.ID, Limit: exportMax})
	var rows []resourceRow
	for _, f := range found {
		x := f.Item
		row := resourceRow{Address: x.Address, ID: x.ID, Observed: x.Observed}
		for _, a := range []statediff.Attribute{{Path: "id", After: x.ID}, {Path: "arn", After: x.ARN}, {Path: "name", After: x.Name},
			{Path: "tags", After: strings.Join(inventory.TagList(x.Tags), "\n")}} {
			if a.After != "" {
				row.Attributes = append(row.Attributes, a)
			}
		}
		rows = append(rows, row)
	}
	return rows, err
}
