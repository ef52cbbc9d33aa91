package web

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	filterMax      = 400 // characters; a tag's key and value together have up to 385
	repeatsMax     = 25  // the number of times that a URL may repeat one filter
	searchWordsMax = 10
)

func invalidFilter(format string, args ...any) *problem.Error {
	return problem.New(api.Invalid, "invalid filter: "+format, args...)
}

// mergeRepeatedFilters joins repeated search terms, and rejects other parameters of which a page
// would use only one.
func (r *request) mergeRepeatedFilters() error {
	query := r.URL.Query()
	if len(query) > repeatsMax {
		return invalidFilter("the address has more than %d parameters", repeatsMax).WithHint("remove some")
	}
	for name, given := range query {
		switch values := r.queryValues(name); {
		case len(given) == 1 || name == "after":
			continue
		case name == "q":
			query.Set(name, strings.Join(values, " "))
		case len(values) > repeatsMax:
			return invalidFilter("%.20q has more than %d values", name, repeatsMax).WithHint("remove some")
		case len(values) > 1 && name != "tag" && name != "status":
			return invalidFilter("%.20q has several values, but takes one", name).WithHint("only q, status and tag can be repeated")
		default:
			query[name] = values
		}
		r.URL.RawQuery = query.Encode()
	}
	// A run's page is exempt from the limit, because it searches as the user types.
	if len(r.searchWords()) > searchWordsMax && r.PathValue("run") == "" {
		return invalidFilter("a search takes at most %d words", searchWordsMax).WithHint("remove some")
	}
	return nil
}

// checkFilterNames rejects the parameters that a list would ignore.
func (r *request) checkFilterNames(known ...string) error {
	for name := range r.URL.Query() {
		if name != "after" && !slices.Contains(known, name) && r.queryValue(name) != "" {
			return invalidFilter("this list has no filter %.20q", name).WithHint("it takes %s", strings.Join(known, ", "))
		}
	}
	return nil
}

// checkQuery rejects a URL's parameters that are unknown, too long or not text.
func (r *request) checkQuery(known ...string) error {
	for name, values := range r.URL.Query() {
		for _, value := range values {
			if !utf8.ValidString(value) || utf8.RuneCountInString(value) > filterMax || strings.ContainsFunc(value, unicode.IsControl) {
				return invalidFilter("%.20q must be at most %d printable characters", name, filterMax).WithHint("shorten or remove it")
			}
		}
	}
	return r.checkFilterNames(known...)
}

func (r *request) checkChoices(name string, allowed []string) error {
	for _, value := range r.queryValues(name) {
		if !slices.Contains(allowed, value) {
			return invalidFilter("unknown %s %.30q", name, value).WithHint("use one of %s", strings.Join(allowed, ", "))
		}
	}
	return nil
}

// resolveFilter returns the ID of the object that a parameter gives by ID or name, or "". The
// page's forms and links then use the ID, which survives a rename.
func (r *request) resolveFilter(name string, list func() ([]choice, error)) (string, error) {
	text := r.queryValue(name)
	if text == "" {
		return "", nil
	}
	all, err := list()
	if err != nil {
		return "", err
	}
	all = slices.DeleteFunc(all, func(c choice) bool { return c.Value != text && !strings.EqualFold(c.Label, text) })
	if len(all) != 1 {
		return "", invalidFilter("%s %.90q is unknown or ambiguous", name, text).WithHint("clear the filter and select the %s", name)
	}
	query := r.URL.Query()
	query.Set(name, all[0].Value)
	r.URL.RawQuery = query.Encode()
	return all[0].Value, nil
}

// queryValue returns a parameter of the URL. Unlike formField, it ignores a rejected form.
func (r *request) queryValue(name string) string { return strings.TrimSpace(r.URL.Query().Get(name)) }

// queryValues returns the distinct, non-empty values of a URL parameter. It stops after repeatsMax+1 values, which is
// enough to show that there are too many.
func (r *request) queryValues(name string) (values []string) {
	for _, value := range r.URL.Query()[name] {
		if value = strings.TrimSpace(value); value != "" && len(values) <= repeatsMax && !slices.Contains(values, value) {
			values = append(values, value)
		}
	}
	return values
}

// searchWords returns the words of ?q= in lower case.
func (r *request) searchWords() []string { return strings.Fields(strings.ToLower(r.queryValue("q"))) }

// containsWords reports whether text has all the words, which are in lower case.
func containsWords(text string, words []string) bool {
	text = strings.ToLower(text)
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
}

// QueryValues returns the values of a filter that can be repeated.
func (v view) QueryValues(name string) []string { return v.r.queryValues(name) }

// DateInput returns the HTML input type for a date filter. It is "text" if the current value is not a date, because a
// date input would drop an age such as 7d.
func (v view) DateInput(name string) string {
	if _, err := time.Parse(time.DateOnly, v.Query(name)); err != nil && v.Query(name) != "" {
		return "text"
	}
	return "date"
}

// FilterQuery returns "?" and the page's filters, without the paging cursor. Its arguments are pairs of a filter's name
// and its new value.
func (v view) FilterQuery(pairs ...string) string { return v.r.filterQuery(pairs...) }

// NarrowQuery returns "?" and the page's current filters, with one more tag to filter by.
func (v view) NarrowQuery(tag string) string {
	query := v.r.currentFilters()
	if !slices.Contains(query["tag"], tag) {
		query.Add("tag", tag)
	}
	return "?" + query.Encode()
}

// UnfilteredPath returns the path of the current page without its filters, for the error page of a refused URL. It
// returns "" if there is no such page.
func (v view) UnfilteredPath() string {
	if v.r.Method == http.MethodPost || v.r.org.ID == "" || v.r.URL.RawQuery == "" {
		return ""
	}
	return strings.TrimSuffix(v.r.URL.EscapedPath(), ".csv")
}

func (r *request) currentFilters() url.Values {
	query := url.Values{}
	for name := range r.URL.Query() {
		if name != "after" {
			query[name] = r.queryValues(name)
		}
	}
	if r.stack.ID != "" && query.Has("stack") {
		query.Set("stack", r.stack.ID)
	}
	return query
}

func (r *request) filterQuery(pairs ...string) string {
	query := r.currentFilters()
	for pair := range slices.Chunk(pairs, 2) {
		if query.Del(pair[0]); pair[1] != "" {
			query.Set(pair[0], pair[1])
		}
	}
	return "?" + query.Encode()
}
