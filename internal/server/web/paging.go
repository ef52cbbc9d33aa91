package web

import (
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

const rowsPerPage = 50

// A listing is one page of rows, with the URLs of the first and next pages where they apply.
type listing[T any] struct {
	Rows        []T
	First, Next string
}

// paginate takes up to rowsPerPage+1 rows. The cursor of the last row shown becomes ?after=.
func paginate[T any](r *request, rows []T, cursor func(T) any) listing[T] {
	l, query := listing[T]{Rows: rows[:min(len(rows), rowsPerPage)]}, r.URL.Query()
	if r.Method == http.MethodPost {
		return l // relative links would lead to the form's action
	}
	if query.Has("after") {
		query.Del("after")
		l.First = "?" + query.Encode()
	}
	if len(rows) > rowsPerPage {
		query.Set("after", fmt.Sprint(cursor(rows[rowsPerPage-1])))
		l.Next = "?" + query.Encode()
	}
	return l
}

// searchRows filters a complete list by ?q= and returns the requested page.
func searchRows[T any](r *request, rows []T, text func(T) string) listing[T] {
	q := strings.ToLower(r.field("q"))
	rows = slices.DeleteFunc(rows, func(row T) bool { return !strings.Contains(strings.ToLower(text(row)), q) })
	offset, _ := strconv.Atoi(r.field("after")) // an invalid cursor selects the first page
	offset = min(max(offset, 0), len(rows))
	return paginate(r, rows[offset:], func(T) any { return offset + rowsPerPage })
}

// descendingCursor returns ?after= for a list that counts down.
func (r *request) descendingCursor() int64 {
	if n, err := strconv.ParseInt(r.field("after"), 10, 64); err == nil && n > 0 {
		return n
	}
	return math.MaxInt64
}

// Filtered reports whether an empty list may be due to the page's query.
func (v view) Filtered() bool { return v.r.URL.RawQuery != "" }

// ListPath returns the action of a filter. After a rejected form, the browser's own URL accepts only POST.
func (v view) ListPath() string {
	if v.Error != nil && v.r.PathValue("stack") != "" {
		return stackPath(v.Org.Name, v.r.PathValue("stack"))
	}
	if parts := strings.Split(v.Path, "/"); v.Error != nil {
		return strings.Join(parts[:4], "/") // /orgs/ORG/SECTION
	}
	return v.Path
}
