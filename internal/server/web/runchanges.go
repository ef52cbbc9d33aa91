package web

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/lazy"
)

const (
	changesPerPage = 50
	cachedBytesMax = 96 << 20
	lineOverhead   = 200 // bytes, roughly
	cachedPlansMax = 32
)

func (s *server) loadChanges(r *request, v *runView, verdicts []api.Verdict) error {
	masks, err := s.control.MaskVersion(r.ctx, v.Run)
	if err != nil {
		return err
	}
	key := fmt.Sprint(v.ID, v.Files[run.FilePlanJSON], v.May(identity.StateRead), masks)
	items, err := s.reviews.loadItems(key, func() ([]review.Item, error) { return s.control.ReviewPlan(r.ctx, v.Run, verdicts) })
	if err != nil {
		return err
	}
	v.Total, v.Destructive = len(items), excerptOf(destructiveItems(items), 10)
	v.FailedChecks = excerptOf(failedChecks(items), 5)
	if v.Tab == "since" {
		v.Approved, err = s.control.LastApprovedRun(r.ctx, r.who, v.Run)
		if err != nil || v.Approved == nil || v.Approved.Expired || v.Approved.Stage == run.StageApplied {
			return err
		}
		if masks, err = s.control.MaskVersion(r.ctx, v.Approved); err != nil {
			return err
		}
		items, err = s.reviews.loadItems(key+v.Approved.ID+masks, func() ([]review.Item, error) { return s.control.ComparePlans(r.ctx, v.Approved, v.Run) })
	}
	v.Changes = selectChanges(items, r.formField("q"), r.formField("kind"), r.formField("from"))
	return err
}

// destructiveItems returns the destroys and replacements, starting with one instance of each
// resource, so that a large count cannot hide a database.
func destructiveItems(items []review.Item) []review.Item {
	var first, repeats []review.Item
	seen := map[string]bool{}
	for _, it := range items {
		if it.Kind() != "destroy" && it.Kind() != "replace" {
			continue
		}
		if resource := it.Kind() + instanceKeys().ReplaceAllString(it.Address, ""); seen[resource] {
			repeats = append(repeats, it)
		} else {
			seen[resource], first = true, append(first, it)
		}
	}
	return append(first, repeats...)
}

var instanceKeys = lazy.Regexp(`\[.*?\]`)

// A changeList is one page of the items that match a search and a filter.
type changeList struct {
	Items                []review.Item
	Search, Kind         string
	Unsearched           []string // the search words that are ignored, because there are too many
	Filters              []changeFilter
	First, Last, Matched int
	Previous, Next       string // offsets; "" if there is no such page
}

type changeFilter struct {
	Kind  string
	Count int
}

func selectChanges(items []review.Item, search, kind, from string) changeList {
	list, counts := changeList{Search: search, Kind: kind}, map[string]int{}
	words := strings.Fields(strings.ToLower(search))
	if len(words) > searchWordsMax {
		words, list.Unsearched = words[:searchWordsMax], words[searchWordsMax:]
	}
	var matched []review.Item
	for _, it := range items {
		if slices.ContainsFunc(words, func(word string) bool { return !it.Contains(word) }) {
			continue
		}
		kinds := append([]string{""}, it.Kinds...)
		if it.Flagged > 0 {
			kinds = append(kinds, "findings")
		}
		if it.Cause != nil && len(it.Cause.Edits) > 0 {
			kinds = append(kinds, "inherited")
		}
		for _, k := range kinds {
			counts[k]++
		}
		if slices.Contains(kinds, kind) {
			matched = append(matched, it)
		}
	}
	for _, k := range slices.Concat([]string{"", "findings"}, review.Kinds, []string{"inherited"}) {
		if counts[k] > 0 || k == kind || k == "" {
			list.Filters = append(list.Filters, changeFilter{k, counts[k]})
		}
	}
	start, err := strconv.Atoi(from)
	if err != nil || start < 0 || start >= len(matched) {
		start = 0
	}
	list.First, list.Last, list.Matched = start+1, min(start+changesPerPage, len(matched)), len(matched)
	list.Items = matched[start:list.Last]
	if start > 0 {
		list.Previous = strconv.Itoa(max(0, start-changesPerPage))
	}
	if list.Last < list.Matched {
		list.Next = strconv.Itoa(list.Last)
	}
	return list
}

// A reviewCache holds recent masked diffs, so that searches and live updates do not decode
// the plan again. Callers check permissions first.
type reviewCache struct {
	mu    sync.Mutex
	items map[string][]review.Item
	bytes int
}

func (c *reviewCache) loadItems(key string, build func() ([]review.Item, error)) ([]review.Item, error) {
	c.mu.Lock()
	items, ok := c.items[key]
	c.mu.Unlock()
	if ok {
		return items, nil
	}
	items, err := build()
	if err != nil {
		return nil, err
	}
	size := 0
	for _, it := range items {
		size += lineOverhead*(1+it.Flagged) + len(it.Address) + sizeOfLines(it.Lines)
	}
	if size > cachedBytesMax {
		return items, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bytes += size
	if c.items == nil || c.bytes > cachedBytesMax || len(c.items) == cachedPlansMax {
		c.items, c.bytes = map[string][]review.Item{}, size
	}
	c.items[key] = items
	return items, nil
}

func sizeOfLines(lines []review.Line) (size int) {
	for _, l := range lines {
		size += lineOverhead + len(l.Key) + len(l.Old.Text) + len(l.New.Text) + sizeOfLines(l.Folded)
	}
	return size
}
