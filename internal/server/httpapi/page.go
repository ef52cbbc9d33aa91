package httpapi

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// pageSize is the default number of items per page.
const pageSize = 50

// A cursor is the key of the last item of a page. It stays valid as items are added and removed,
// including that item (docs/reference/api.md#pagination).
type cursor struct {
	after string // "" before the first page
	limit int
}

// parsePaging reads the requested page. Cursors are opaque, so that their content can change.
func parsePaging(p v1.Paging) (cursor, error) {
	after, err := base64.RawURLEncoding.DecodeString(p.Cursor)
	if err != nil || strings.ToValidUTF8(string(after), "") != string(after) || strings.Contains(string(after), "\x00") {
		return cursor{}, problem.New(api.Invalid, "invalid cursor").
			WithHint("use the next field of the previous page, or omit the cursor for the first page")
	}
	c := cursor{after: string(after), limit: p.Limit}
	if c.limit == 0 {
		c.limit = pageSize
	}
	return c, nil
}

// fetchLimit returns the number of items to fetch: one more than a page, to detect a next page.
func (c cursor) fetchLimit() int { return c.limit + 1 }

// buildPage builds a page from the items after the cursor, which include one extra if there is a next
// page.
func buildPage[T, D any](c cursor, items []T, key func(T) string, document func(T) D) v1.Page[D] {
	p := v1.Page[D]{Items: []D{}}
	if len(items) > c.limit {
		items = items[:c.limit]
		p.Next = base64.RawURLEncoding.EncodeToString([]byte(key(items[c.limit-1])))
	}
	for _, item := range items {
		p.Items = append(p.Items, document(item))
	}
	return p
}

// itemsAfter returns the items of a short list after the cursor, in bytewise key order, which may differ
// from the database's collation.
func itemsAfter[T any](c cursor, all []T, key func(T) string) []T {
	slices.SortFunc(all, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
	return slices.DeleteFunc(all, func(item T) bool { return key(item) <= c.after })
}

// itemsBefore returns the items after the cursor in descending order.
func itemsBefore[T any](c cursor, all []T, key func(T) string) []T {
	slices.SortFunc(all, func(a, b T) int { return cmp.Compare(key(b), key(a)) })
	return slices.DeleteFunc(all, func(item T) bool { return c.after != "" && key(item) >= c.after })
}
