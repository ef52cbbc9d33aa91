package review

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/compare"
)

func TestComparisonNamesWhatChanged(t *testing.T) {
	resource := func(more, change string) string {
		return `"resource_changes":[{"address":"a.b","mode":"managed",` + more + `"change":{` + change + `}}]`
	}
	output := func(sensitive string) string {
		return `"output_changes":{"o":{"actions":["create"],"after_unknown":true,"after_sensitive":` + sensitive + `}}`
	}
	const none, unchanged = `"resource_changes":[]`, `"actions":["no-op"],"before":{"v":1},"after":{"v":1}`
	create := resource("", `"actions":["create"],"after":{"v":1}`)
	for name, c := range map[string]struct{ first, second, want, not string }{
		"import":      {none, resource("", unchanged+`,"importing":{"id":"i-1"}`), `now: import; imported from "i-1"`, "no-op"},
		"move":        {none, resource(`"previous_address":"a.old",`, unchanged), "now: move; moved from a.old", "no-op"},
		"applied":     {create, resource("", unchanged), "already applied", "added"},
		"new destroy": {none, resource("", `"actions":["delete"],"before":{"v":1}`), "added, destroy", "create"},
		"moved instead": {`"resource_changes":[{"address":"a.old","mode":"managed","change":{"actions":["delete"],"before":{"v":1}}}]`,
			resource(`"previous_address":"a.old",`, unchanged), "dropped, destroy", "applied"},
		"new mark": {resource("", `"actions":["update"],"before":{"v":1},"after":{"v":2}`),
			resource("", `"actions":["update"],"before":{"v":1},"after":{"v":3},"after_sensitive":{"v":true}`), "becomes sensitive", "in the state"},
		"removed":     {create, none, "dropped", "applied"},
		"reverted":    {resource("", `"actions":["update"],"before":{"v":1},"after":{"v":2}`), resource("", unchanged), "dropped", "applied"},
		"sensitivity": {output("true"), output("false"), "sensitive = true → false", "may differ"},
	} {
		var parts []string
		for _, it := range Compare(compare.Plans(mustDecode(t, c.first), mustDecode(t, c.second)), "reviewed", "now", Options{}) {
			parts = append(parts, strings.Join(it.Kinds, ", "), strings.Join(it.Notes, "; "), renderItem(it))
		}
		if got := strings.Join(parts, "; "); !strings.Contains(got, c.want) || strings.Contains(got, c.not) {
			t.Errorf("%s: got %s, want %q and not %q", name, got, c.want, c.not)
		}
	}
}

func TestRefreshIsNoApprovedUpdate(t *testing.T) {
	const refreshed = `"resource_changes":[],"resource_drift":[{"address":"a.b","mode":"managed","change":{"actions":["update"],"before":{"v":null},"after":{"v":[]}}}]`
	const none = `"resource_changes":[]`
	for _, plans := range [][2]string{{refreshed, none}, {none, refreshed}} {
		if items := Since(mustDecode(t, plans[0]), mustDecode(t, plans[1]), Options{}); len(items) > 0 {
			t.Errorf("got %+v", items)
		}
	}

	onlyRefreshes := mustDecode(t, refreshed)
	onlyRefreshes.Flags.RefreshOnly = true
	if items := Since(mustDecode(t, none), onlyRefreshes, Options{}); len(items) != 1 {
		t.Errorf("a refresh-only plan has the differences %+v", items)
	}
}

func TestAlreadyAppliedNeedsEvidence(t *testing.T) {
	resource := func(change string) string {
		return `"resource_changes":[{"address":"a.b","mode":"managed","change":{` + change + `}}]`
	}
	state := func(values string) string {
		return resource(`"actions":["no-op"],"before":` + values + `,"after":` + values)
	}
	const (
		destroy = `"actions":["delete"],"before":{"v":1}`
		create  = `"actions":["create"],"after":{"v":1,"tags":null},"after_unknown":{"id":true}`
		update  = `"actions":["update"],"before":{"v":1,"w":1,"x":1},"after":{"v":2,"w":2,"x":1}`
		replace = `"actions":["delete","create"],"before":{"id":"a","v":1},"after":{},"after_unknown":{"id":true,"v":true}`
	)
	for name, c := range map[string]struct {
		planned, now string
		want         bool
	}{
		"untargeted, excluded or forgotten": {destroy, `"resource_changes":[]`, false},
		"incomplete":                        {destroy, `"resource_changes":[],"complete":false`, false},
		"kept and edited":                   {`"actions":["forget"],"before":{"v":1}`, state(`{"v":2}`), false},
		"created":                           {create, state(`{"id":"a","v":1,"tags":{}}`), true},
		"created differently":               {create, state(`{"id":"a","v":2,"tags":{}}`), false},
		"updated":                           {update, state(`{"v":2,"w":2,"x":5}`), true},
		"half updated":                      {update, state(`{"v":2,"w":1,"x":1}`), false},
		"another value":                     {update, state(`{"v":3,"w":2,"x":1}`), false},
		"another attribute":                 {update, state(`{"v":1,"w":1,"x":2}`), false},
		"key removed":                       {`"actions":["update"],"before":{"m":{"a":1,"b":1}},"after":{"m":{"a":1}}`, state(`{"m":{"a":1}}`), true},
		"unknown value":                     {`"actions":["update"],"before":{"v":1},"after":{},"after_unknown":{"v":true}`, state(`{"v":2}`), false},
		"replaced":                          {replace, state(`{"id":"b","v":1}`), true},
		"drifted, not replaced":             {replace, state(`{"id":"a","v":2}`), false},
	} {
		items := Since(mustDecode(t, resource(c.planned)), mustDecode(t, c.now), Options{})
		if got := slices.Contains(items[0].Kinds, Applied); got != c.want {
			t.Errorf("%s: already applied is %v, want %v", name, got, c.want)
		}
	}
}
