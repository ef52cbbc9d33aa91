package web

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// auditSearchMax is the number of entries that one page of a search reads; the log has no text index.
const auditSearchMax = 5000

func (s *server) auditQuery(r *request) (q postgres.AuditQuery, err error) {
	if err := r.checkQuery("q", "stack", "from", "to", "routine"); err != nil {
		return q, err
	}
	q = postgres.AuditQuery{Organisation: r.org.ID, Routine: r.queryValue("routine") != "", Before: math.MaxInt64, Limit: auditSearchMax}
	if q.Stack, err = s.readStackFilter(r); isNotFound(err) && identity.IsID(identity.StackID, r.queryValue("stack")) {
		q.Stack = r.queryValue("stack") // the stack was deleted, but its audit entries remain
	} else if err != nil {
		return q, err
	}
	q.From, q.To, err = r.parsePeriod()
	return q, err
}

// searchAudit returns the audit entries of the query q that contain the words in the URL's ?q= parameter. If the query
// has reached its limit, next is the cursor at which the search continues.
func (s *server) searchAudit(r *request, q postgres.AuditQuery) (matches []auditLine, next int64, err error) {
	found, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).AuditList, q)
	if err != nil {
		return nil, 0, err
	}
	words := r.searchWords()
	for _, e := range found.Entries {
		line := describeEntry(e, found.Names)
		// An audit entry holds the names that objects had when it was written, so search their current names too.
		text := fmt.Sprintln(line.Sentence, e.Action, e.Principal.Name, e.Object, e.Outcome, slices.Collect(maps.Values(e.Detail)),
			e.Scope.Stack, found.Names[e.Scope.Stack], found.Names[e.Object])
		if containsWords(text, words) {
			matches = append(matches, line)
		}
	}
	if len(found.Entries) == q.Limit {
		next = found.Entries[q.Limit-1].Sequence
	}
	return matches, next, nil
}

func (s *server) listAudit(r *request) error {
	q, err := s.auditQuery(r)
	if err != nil {
		return err
	}
	q.Before = r.descendingCursor()
	if r.queryValue("q") == "" {
		q.Limit = rowsPerPage + 1
	}
	matches, next, err := s.searchAudit(r, q)
	if err != nil {
		return err
	}
	list := paginateRows(r, matches, func(e auditLine) any { return e.Sequence })
	if list.Next == "" && next != 0 {
		list.Next = r.nextPageURL(next)
	}
	return r.renderPage("audit", adminPage("Audit log", list))
}

func (s *server) exportAudit(r *request) error {
	q, err := s.auditQuery(r)
	if err != nil {
		return err
	}
	var rows [][]string
	for q.Before != 0 {
		var matches []auditLine
		if matches, q.Before, err = s.searchAudit(r, q); err != nil {
			return err
		}
		for _, e := range matches {
			detail, _ := json.Marshal(e.Detail) // cannot fail for strings
			rows = append(rows, []string{strconv.FormatInt(e.Sequence, 10), csvTime(e.At), e.Sentence, e.Principal.Name, string(e.Principal.Kind),
				e.Action, e.Object, e.Outcome, string(detail), e.Digest})
		}
		if err := checkExportSize(len(rows)); err != nil {
			return err
		}
	}
	return r.writeCSV("audit", []string{"sequence", "time", "description", "actor", "actor_kind", "action", "object", "outcome", "detail", "digest"}, rows)
}
