//go:build integration

package httpapi

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// TestPages checks that an item which exists throughout appears on exactly one page, in order, for any
// page size and concurrent changes.
func TestPages(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	var stay []string
	s.update(t, func(u *postgres.Update) error {
		stay = []string{s.stack.Name}
		for i := range 40 {
			name := fmt.Sprintf("%c-%d", "aZm_9"[i%5], i)
			if _, err := u.CreateStack(t.Context(), s.who, postgres.Stack{Project: s.project.ID, Name: name}); err != nil {
				return err
			}
			stay = append(stay, name)
		}
		return nil
	})
	n := 0
	rapid.Check(t, func(rt *rapid.T) {
		var got []string
		in := v1.ListStacks{Organisation: "acme"}
		for {
			in.Limit = rapid.IntRange(1, 50).Draw(rt, "limit")
			page := mustCall[v1.Page[v1.Stack]](t, s, s.ann, in)
			for _, stack := range page.Items {
				if !strings.HasPrefix(stack.Name, "new") {
					got = append(got, stack.Name)
				}
			}
			if page.Next == "" {
				break
			}
			in.Cursor = page.Next
			if rapid.IntRange(0, 9).Draw(rt, "new") == 0 {
				n++
				mustCall[v1.Stack](t, s, s.ann, v1.CreateStack{Organisation: "acme", Name: fmt.Sprint("new-", n)})
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, slices.Sorted(slices.Values(stay))) {
			rt.Fatalf("%q, want %q", got, stay)
		}
	})
}

// TestAuditPages checks that pages list the entries newest first, despite concurrent writes.
func TestAuditPages(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	newest := mustCall[v1.AuditHead](t, s, s.ann, v1.HeadAudit{Organisation: "acme"}).Sequence
	in := v1.ListAudit{Organisation: "acme", Paging: v1.Paging{Limit: 2}}
	for want := newest; want > 0; {
		page := mustCall[v1.Page[v1.AuditEntry]](t, s, s.ann, in)
		for _, e := range page.Items {
			if e.Sequence != want {
				t.Fatalf("entry %d, want %d", e.Sequence, want)
			}
			want--
		}
		in.Cursor = page.Next
		mustCall[v1.Token](t, s, s.ann, v1.CreateToken{Description: "another entry"})
	}
}

// TestShortPages checks pagination of in-memory lists, for any input order and concurrent changes.
func TestShortPages(t *testing.T) {
	t.Parallel()
	self := func(s string) string { return s }
	rapid.Check(t, func(rt *rapid.T) {
		name := rapid.StringMatching(`[a-zA-Z0-9_ -]{1,4}`)
		stay := rapid.SliceOfDistinct(name, self).Draw(rt, "stay")
		for _, paginate := range []func(cursor, []string, func(string) string) []string{itemsAfter[string], itemsBefore[string]} {
			var got []string
			for in := (v1.Paging{}); ; {
				in.Limit = rapid.IntRange(1, 5).Draw(rt, "limit")
				c, err := parsePaging(in)
				if err != nil {
					rt.Fatal(err)
				}
				come := rapid.SliceOfN(name, 0, 3).Draw(rt, "come")
				all := slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(stay), come...))))
				p := buildPage(c, paginate(c, rapid.Permutation(all).Draw(rt, "all"), self), self, self)
				for _, item := range p.Items {
					if slices.Contains(stay, item) {
						got = append(got, item)
					}
				}
				if in.Cursor = p.Next; in.Cursor == "" {
					break
				}
			}
			slices.Sort(got)
			if want := slices.Sorted(slices.Values(stay)); !slices.Equal(got, want) {
				rt.Fatalf("%q, want %q", got, want)
			}
		}
	})
}
