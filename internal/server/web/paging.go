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

// paginateRows takes up to rowsPerPage+1 rows. The cursor of the last row shown becomes ?after=.
func paginateRows[T any](r *request, rows []T, cursor func(T) any) listing[T] {
	l := listing[T]{Rows: rows[:min(len(rows), rowsPerPage)]}
	if r.Method == http.MethodPost {
		return l // relative links would lead to the form's action
	}
	if trail := r.URL.Query()["after"]; len(trail) > 0 {
		l.First, l.Previous = r.pageURL(), r.pageURL(trail[1:]...)
	}
	if len(rows) > rowsPerPage {
		l.Next = r.nextPageURL(cursor(rows[rowsPerPage-1]))
	}
	return l
}

// nextPageURL keeps the cursors of earlier pages after the new one, as the way back.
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

// countedPage takes the up to rowsPerPage rows that start at [request.pageOffset] in a list of total rows.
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

// descendingCursor returns ?after= for a list that counts down.
func (r *request) descendingCursor() int64 {
	if n, err := strconv.ParseInt(r.formField("after"), 10, 64); err == nil && n > 0 {
		return n
	}
	return math.MaxInt64
}

// Filtered reports whether an empty list may be due to the page's query.
func (v view) Filtered() bool { return v.r.URL.RawQuery != "" }

// ListPath returns the action of a filter. After a rejected form, the browser's own URL accepts only POST.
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
