package origin

import (
	"encoding/json"
	"net/url"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Resource is a JSON:API resource object of any type.
type Resource struct {
	ID            string                  `json:"id,omitempty"`
	Type          string                  `json:"type"`
	Attributes    map[string]any          `json:"attributes,omitempty"`
	Relationships map[string]Relationship `json:"relationships,omitempty"`
	Links         map[string]any          `json:"links,omitempty"`
}

// A Relationship holds one identifier, a list of them, or null.
type Relationship struct {
	Data json.RawMessage `json:"data"`
}

// RelationTo returns a relationship to one resource.
func RelationTo(kind, id string) Relationship {
	data, _ := json.Marshal(Resource{Type: kind, ID: id}) // cannot fail: the value holds only two strings
	return Relationship{data}
}

// Text returns a string attribute, or "".
func (r Resource) Text(attribute string) string {
	text, _ := r.Attributes[attribute].(string)
	return text
}

// Name returns the attribute "name".
func (r Resource) Name() string { return r.Text("name") }

// Flag reports whether an attribute is true.
func (r Resource) Flag(attribute string) bool { return r.Attributes[attribute] == true }

// Object returns an attribute that is a JSON object, or nil.
func (r Resource) Object(attribute string) map[string]any {
	object, _ := r.Attributes[attribute].(map[string]any)
	return object
}

// List returns an attribute that is a JSON array, or nil.
func (r Resource) List(attribute string) []any {
	list, _ := r.Attributes[attribute].([]any)
	return list
}

// One returns the resource identifier in a to-one relationship. The result has no ID if the relationship is empty or
// absent.
func (r Resource) One(relationship string) Resource {
	var one Resource
	_ = json.Unmarshal(r.Relationships[relationship].Data, &one) // an absent or to-many relationship gives an empty result
	return one
}

// Many returns the IDs in a to-many relationship.
func (r Resource) Many(relationship string) []string {
	var many []Resource
	_ = json.Unmarshal(r.Relationships[relationship].Data, &many) // an absent or to-one relationship gives no IDs
	return IDs(many)
}

// IDs returns the IDs of resources.
func IDs(resources []Resource) []string {
	var ids []string
	for _, r := range resources {
		ids = append(ids, r.ID)
	}
	return ids
}

// A Page is one response of a list, or several joined.
type Page struct {
	Data     []Resource
	Included []Resource
	Links    struct{ Next string }
	Meta     struct {
		Pagination struct {
			Next  int `json:"next-page"`
			Total int `json:"total-count"`
		}
	}
}

// pagesMax limits pagination, in case a list never ends.
const pagesMax = 10000

// ReadList joins all pages of the list at path. get decodes the document at an address.
func ReadList(path string, get func(address string, page any) error) (Page, error) {
	name, _, hasQuery := strings.Cut(path, "?")
	first := path + "?"
	if hasQuery {
		first = path + "&"
	}
	first += url.QueryEscape("page[size]") + "=100&" + url.QueryEscape("page[number]") + "="
	var all Page
	seen := map[string]bool{}
	for next := first + "1"; next != ""; {
		if seen[next] || len(seen) == pagesMax {
			return Page{}, problem.New(api.Unavailable, "the list %s repeats or exceeds %d pages", name, pagesMax).WithHint("check the server's pagination")
		}
		var page Page
		if err := get(next, &page); err != nil {
			return Page{}, err
		}
		if page.Data == nil {
			return Page{}, problem.New(api.Unavailable, "the response for %s is not a list", name).WithHint("is it the right host?")
		}
		// Fail if the list's size has changed between pages, because items would have shifted and one could be skipped.
		if len(seen) > 0 && page.Meta.Pagination.Total != all.Meta.Pagination.Total {
			return Page{}, problem.New(api.Unavailable, "the list %s changed while it was read", name).WithHint("run the command again")
		}
		seen[next] = true
		all.Data, all.Included, all.Meta = append(all.Data, page.Data...), append(all.Included, page.Included...), page.Meta
		next = page.Links.Next
		if number := page.Meta.Pagination.Next; number > 0 {
			next = first + strconv.Itoa(number)
		}
	}
	return all, nil
}
