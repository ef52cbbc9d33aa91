package web

import (
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

const (
	rowsPerPage = 50
	cursorsMax  = 200 // pages that a URL remembers
)

// A listing is one page of rows, with the URLs of other pages where they apply.
type listing[T any] struct {
	Rows                  []T
	First, Previous, Next string
	From, To, Total       int // positions from 1; zero if the list is not counted
}

// paginateRows returns one page of a list. rows may have one row more than rowsPerPage, which shows that there is a
// next page. The link to that page has the cursor of the last row shown in ?after=.
func paginateRows[T any](r *request, rows []T, cursor func(T) any) listing[T] {
	l := listing[T]{Rows: rows[:min(len(rows), rowsPerPage)]}
	if r.Method == http.MethodPost {
		// After a POST, omit the paging links: they are relative, and would lead to the form's action URL.
		return l
	}
	if trail := r.URL.Query()["after"]; len(trail) > 0 {
		l.First, l.Previous = r.pageURL(), r.pageURL(trail[1:]...)
	}
	if len(rows) > rowsPerPage {
		l.Next = r.nextPageURL(cursor(rows[rowsPerPage-1]))
	}
	return l
}

// nextPageURL returns the URL of the next page. It keeps the cursors of earlier pages after the new cursor, so that the
// user can page back.
func (r *request) nextPageURL(cursor any) string {
	trail := append([]string{fmt.Sprint(cursor)}, r.URL.Query()["after"]...)
	return r.pageURL(trail[:min(len(trail), cursorsMax)]...)
}

func (r *request) pageURL(after ...string) string {
	query := r.URL.Query()
	query["after"] = after
	return "?" + query.Encode()
}

// pageOffset returns ?after= for a counted list. An invalid one selects the first page.
func (r *request) pageOffset() int {
	n, err := strconv.ParseUint(r.formField("after"), 10, 30)
	if err != nil {
		return 0
	}
	return int(n)
}

// countedPage returns one page of a list whose total length is known. rows has at most rowsPerPage rows, and starts at
// [request.pageOffset].
func countedPage[T any](r *request, rows []T, total int) listing[T] {
	offset := min(r.pageOffset(), total)
	l := listing[T]{Rows: rows, From: offset + 1, To: offset + len(rows), Total: total}
	if r.Method == http.MethodPost {
		return l
	}
	if offset > 0 {
		l.First, l.Previous = r.pageURL(), r.pageURL()
	}
	if offset > rowsPerPage {
		l.Previous = r.pageURL(strconv.Itoa(offset - rowsPerPage))
	}
	if l.To < total {
		l.Next = r.pageURL(strconv.Itoa(l.To))
	}
	return l
}

// searchRows filters a complete list by ?q= and returns the requested page.
func searchRows[T any](r *request, rows []T, text func(T) string) listing[T] {
	words := r.searchWords()
	rows = slices.DeleteFunc(rows, func(row T) bool { return !containsWords(text(row), words) })
	rest := rows[min(r.pageOffset(), len(rows)):]
	return countedPage(r, rest[:min(len(rest), rowsPerPage)], len(rows))
}

// descendingCursor returns the cursor in ?after= for a list in descending order, or the largest int64 for the first
// page.
func (r *request) descendingCursor() int64 {
	if n, err := strconv.ParseInt(r.formField("after"), 10, 64); err == nil && n > 0 {
		return n
	}
	return math.MaxInt64
}

// Filtered reports whether an empty list may be due to the page's query.
func (v view) Filtered() bool { return v.r.URL.RawQuery != "" }

// ListPath returns the URL path to which a list's filter form is submitted. After a rejected form it is not the current
// path, which accepts only POST.
func (v view) ListPath() string {
	if v.r.Method != http.MethodPost {
		return v.Path
	}
	if v.Error != nil && v.r.PathValue("stack") != "" {
		return stackPath(v.Org.Name, v.r.PathValue("stack"))
	}
	if v.Error != nil {
		parts := strings.Split(v.Path, "/")
		return strings.Join(parts[:4], "/") // /orgs/ORG/SECTION
	}
	return v.Path
}
