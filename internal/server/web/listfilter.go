package web

import (
	"html/template"
	"maps"
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A listKind says how a list can be filtered and sorted.
type listKind struct {
	Statuses []string
	// sorts lists the sort keys, the default first. A leading "-" marks a key that sorts in descending order at first.
	sorts []string
}

// parsePeriod returns ?from= and ?to=, which are whole days in UTC, as the first moment and the one after the last.
func (r *request) parsePeriod() (from, to time.Time, err error) {
	if from, err = r.parseDay("from"); err != nil {
		return from, to, err
	}
	if to, err = r.parseDay("to"); err != nil || to.IsZero() {
		return from, to, err
	}
	if to.Before(from) {
		return from, to, invalidFilter("the period ends before it starts").WithHint("swap the dates")
	}
	return from, to.AddDate(0, 0, 1), nil
}

func (r *request) parseDay(name string) (time.Time, error) {
	if r.queryValue(name) == "" {
		return time.Time{}, nil
	}
	day, err := time.Parse(time.DateOnly, r.queryValue(name))
	if err != nil {
		return day, invalidFilter("%s is %.30q, which is not a date", name, r.queryValue(name)).WithHint("write it as YYYY-MM-DD")
	}
	return day, nil
}

// scopeQuery returns a query with the URL's project, repository, tag, pattern, environment and stack filters. more names
// the other filters that the list accepts.
func (s *server) scopeQuery(r *request, more ...string) (q postgres.ListQuery, err error) {
	q = postgres.ListQuery{Organisation: r.org.ID}
	if err := r.checkQuery(append([]string{"project", "repository", "tag", "pattern", "environment", "stack"}, more...)...); err != nil {
		return q, err
	}
	if q.StackSelection, err = s.readSelection(r); err != nil {
		return q, err
	}
	if q.Repository, err = s.readRepositoryFilter(r); err != nil {
		return q, err
	}
	q.Stack, err = s.readStackFilter(r)
	return q, err
}

// readSelection returns the stacks that the URL selects by project, tag, pattern and environment.
func (s *server) readSelection(r *request) (v1.StackSelection, error) {
	project, err := s.readProjectFilter(r)
	return v1.StackSelection{Project: project, Tags: r.queryValues("tag"), Pattern: r.queryValue("pattern"), Environment: r.queryValue("environment")}, err
}

// SelectionQuery returns "&" and the URL's selection, for a link that keeps it, or "".
func (v view) SelectionQuery() template.URL {
	query := v.r.currentFilters()
	maps.DeleteFunc(query, func(name string, values []string) bool {
		return len(values) == 0 || !slices.Contains([]string{"project", "tag", "pattern", "environment"}, name)
	})
	if len(query) == 0 {
		return ""
	}
	return template.URL("&" + query.Encode())
}

func (s *server) readProjectFilter(r *request) (string, error) {
	return r.resolveFilter("project", func() ([]choice, error) { return s.projectChoices(r, identity.ProjectRead) })
}

func (s *server) readRepositoryFilter(r *request) (string, error) {
	return r.resolveFilter("repository", func() (choices []choice, _ error) {
		all, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Repositories, r.org.ID)
		for _, x := range all {
			choices = append(choices, choice{x.ID, x.Name})
		}
		return choices, err
	})
}

// listQuery returns the page that the URL asks for.
func (s *server) listQuery(r *request, kind listKind) (postgres.ListQuery, error) {
	q, err := s.scopeQuery(r, "q", "status", "from", "to", "sort")
	if err != nil {
		return q, err
	}
	q.Search, q.Statuses, q.Offset, q.Limit = r.searchWords(), r.queryValues("status"), r.pageOffset(), rowsPerPage
	if err := r.checkChoices("status", kind.Statuses); err != nil {
		return q, err
	}
	q.Sort, q.Descending = strings.CutPrefix(kind.sortOrder(r), "-")
	if !slices.Contains(kind.sorts, q.Sort) && !slices.Contains(kind.sorts, "-"+q.Sort) {
		return q, invalidFilter("cannot sort by %.30q", q.Sort).WithHint("use one of %s", strings.Join(kind.sorts, ", "))
	}
	q.From, q.To, err = r.parsePeriod()
	return q, err
}

func (k listKind) sortOrder(r *request) string {
	if order := r.queryValue("sort"); order != "" {
		return order
	}
	return k.sorts[0]
}

// A listControls is the data of a list's filter form and column headers.
type listControls struct {
	listKind
	Projects     []postgres.Project
	Repositories []forge.Repository
	r            *request
}

func (s *server) listControls(r *request, kind listKind) (c listControls, err error) {
	c = listControls{listKind: kind, r: r}
	if c.Projects, err = s.readProjects(r); err != nil {
		return c, err
	}
	c.Repositories, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).Repositories, r.org.ID)
	return c, err
}

// MoreFilters reports whether one of the folded filters is in use.
func (c listControls) MoreFilters() bool {
	return slices.ContainsFunc([]string{"project", "repository", "tag", "pattern", "environment", "from", "to"}, func(name string) bool { return c.r.queryValue(name) != "" })
}

// A sortHeader is a column's link, which sorts by it or reverses the order.
type sortHeader struct{ Title, Class, Query, Order string }

// Column returns the header of the column that sorts by key.
func (c listControls) Column(title, key, class string) sortHeader {
	h, next := sortHeader{Title: title, Class: class}, key
	switch current := c.sortOrder(c.r); {
	case current == key:
		h.Order, next = "ascending", "-"+key
	case current == "-"+key:
		h.Order = "descending"
	case slices.Contains(c.sorts, "-"+key):
		next = "-" + key
	}
	h.Query = c.r.filterQuery("sort", next)
	// After a rejected form, omit the sort link: it is relative, and would lead to the form's action URL.
	if c.r.rejected != nil {
		h.Query = ""
	}
	return h
}
