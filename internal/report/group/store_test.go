package group_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/review"
)

// resourceJSON returns the JSON of a resource change. before and after are JSON.
func resourceJSON(name, action, before, after string) string {
	return fmt.Sprintf(`{"address":"a_b.%s","mode":"managed","type":"a_b","name":%[1]q,"provider_name":"example.test/a/a","change":{"actions":[%q],
		"before":%s,"after":%s,"after_unknown":{},"before_sensitive":{},"after_sensitive":{}}}`, name, action, before, after)
}

func updateJSON(name, size string) string {
	return resourceJSON(name, "update", `{"id":"id-`+name+`","size":"small"}`, `{"id":"id-`+name+`","size":"`+size+`"}`)
}

func rolloutOf(t *testing.T, summaryOnly bool, stacks ...[]string) v1.Rollout {
	t.Helper()
	r := v1.Rollout{Diffs: group.Diffs{}}
	for i, changes := range stacks {
		p, err := plan.Decode([]byte(`{"format_version":"1.2","terraform_version":"1.9.0","planned_values":{},"resource_changes":[` + strings.Join(changes, ",") + `]}`))
		if err != nil {
			t.Fatal(err)
		}
		items := review.Items(p, nil, review.Options{State: true, Folds: true})
		r.Stacks = append(r.Stacks, v1.RolloutStack{Key: fmt.Sprint("s", i), Review: &v1.StackReview{Changes: group.Diffs(r.Diffs).Add(items, summaryOnly)}})
	}
	return r
}

func TestOnlyIdenticalChangesMerge(t *testing.T) {
	create := func(name string) string { return resourceJSON(name, "create", "null", `{"size":"small"}`) }
	r := rolloutOf(t, false, []string{updateJSON("one", "large"), create("x")}, []string{updateJSON("two", "large"), updateJSON("three", "huge"), create("y")})
	sections := group.Rollout(r).Changes.Sections
	if len(r.Diffs) != 4 || len(sections) != 3 || len(sections[0].Stacks) != 2 || fmt.Sprint(sections[0].Entries[0].Resources) != "[a_b.one (in s0) a_b.two (in s1)]" {
		t.Fatalf("%+v", sections)
	}
	if shared, single := fmt.Sprint(sections[0].Entries[0].Rows), fmt.Sprint(sections[2].Entries[0].Rows); strings.Contains(shared, "id-") || !strings.Contains(single, "id-three") {
		t.Errorf("want an ID only in a change that occurs once: %s, %s", shared, single)
	}
	group.FillTexts(&r)
	if !strings.Contains(r.Stacks[1].Plan, "! update a_b.three\n") || !strings.Contains(r.Stacks[1].Plan, "huge") {
		t.Errorf("plan text: %s", r.Stacks[1].Plan)
	}
}

func TestMaskedUpdatesMergeOnlyAtOneAddress(t *testing.T) {
	rotate := func(name, size string) string {
		change := resourceJSON(name, "update", `{"pw":"Old-`+name+`-1","size":"small"}`, `{"pw":"New-`+name+`-2","size":"`+size+`"}`)
		return strings.ReplaceAll(change, `_sensitive":{}`, `_sensitive":{"pw":true}`)
	}
	for _, c := range []struct {
		second, size string
		shared       bool
	}{{"one", "small", true}, {"two", "small", false}, {"two", "large", true}} {
		r := rolloutOf(t, false, []string{rotate("one", c.size)}, []string{rotate(c.second, c.size)})
		if group.Rollout(r).Shared() != c.shared {
			t.Errorf("%+v: %+v", c, r.Diffs)
		}
	}
}

func TestDestroysMergeWithTheirCommonValues(t *testing.T) {
	destroy := func(name, id string) string {
		return resourceJSON(name, "delete", `{"id":"`+id+`","size":"small"}`, "null")
	}
	r := rolloutOf(t, false, []string{destroy("x", "id-1")}, []string{destroy("x", "id-2"), destroy("y", "id-3")})
	sections := group.Rollout(r).Destroys.Sections
	const want = `[-   id = (differs by stack; see each run) -   size = "small"]`
	if len(sections) != 2 || fmt.Sprint(sections[0].Entries[0].Rows) != want || !strings.Contains(fmt.Sprint(sections[1].Entries), "id-3") {
		t.Errorf("%+v", sections)
	}
}

func TestReplacementsMergeDespiteTheirIDs(t *testing.T) {
	replace := func(id, size string) []string {
		change := resourceJSON("x", "delete", `{"id":"`+id+`","size":"`+size+`"}`, `{"size":"huge"}`)
		return []string{strings.NewReplacer(`"delete"`, `"delete","create"`, `"after_unknown":{}`, `"after_unknown":{"id":true}`).Replace(change)}
	}
	sections := group.Rollout(rolloutOf(t, false, replace("id-1", "small"), replace("id-2", "small"), replace("id-3", "large"))).Destroys.Sections
	const want = `[!   id = (differs by stack; see each run) → (known after apply) !   size = "small" → "huge"]`
	if len(sections) != 2 || fmt.Sprint(sections[0].Entries[0].Rows) != want || !strings.Contains(fmt.Sprint(sections[1].Entries), "id-3") {
		t.Errorf("%+v", sections)
	}
}

func TestLongValuesMergeOnlyIfEqual(t *testing.T) {
	long := func(length int, end string) []string {
		return []string{resourceJSON("x", "create", "null", `{"text":"`+strings.Repeat("x", length)+end+`"}`)}
	}
	for _, length := range []int{5000, 500_000} {
		if r := rolloutOf(t, false, long(length, "1"), long(length, "2")); group.Rollout(r).Shared() {
			t.Errorf("values that differ after %d characters were merged", length)
		}
	}
	if r := rolloutOf(t, false, long(5000, "1"), long(5000, "1")); !group.Rollout(r).Shared() {
		t.Error("equal values were not merged")
	}
}

func TestSummaryOnlyStoresNoValue(t *testing.T) {
	imported := strings.Replace(updateJSON("two", "large"), `"actions"`, `"importing":{"id":"id-two"},"actions"`, 1)
	r := rolloutOf(t, true, []string{updateJSON("one", "large"), imported, updateJSON("three", "huge")})
	group.FillTexts(&r)
	stored, err := json.Marshal(r)
	if text := string(stored); err != nil || len(r.Diffs) != 3 || r.Stacks[0].Plan != "" || strings.Contains(text, "large") || strings.Contains(text, "id-") {
		t.Errorf("%s, %v", stored, err)
	}
}

func TestTrimCountsWhatItRemoves(t *testing.T) {
	const stacks, creations = 40, 500
	diffs, rows := group.Diffs{"unused": {}}, strings.Split(strings.Repeat("+   attribute = 12345678\n", 9)+"+   last = 1", "\n")
	var reviews []*v1.StackReview
	for s := range stacks {
		var list v1.ChangeList
		for i := range creations + 1 {
			id, kind := fmt.Sprint(s, "/", i), "create"
			if i == creations {
				kind = "replace"
			}
			diffs[id], list.Listed = v1.Diff{Kinds: []string{kind}, Rows: rows}, append(list.Listed, v1.DiffUse{Diff: id, Addresses: []string{"a_b.r" + id}})
		}
		reviews = append(reviews, &v1.StackReview{Changes: list})
	}
	for range 2 { // the server trims on every pass
		diffs.Trim(append(reviews, nil))
	}
	for s, r := range reviews {
		if list := r.Changes; len(list.Listed) < 100 || len(list.Listed)+list.Omitted["create"] != creations+1 || len(diffs[fmt.Sprint(s, "/", creations)].Rows) != len(rows) {
			t.Fatalf("stack %d: %d listed, %v omitted", s, len(list.Listed), list.Omitted)
		}
	}
	for id, d := range diffs {
		if len(d.Rows)+d.RowsOmitted != len(rows) {
			t.Fatalf("%s: %+v", id, d)
		}
	}
	if stored, err := json.Marshal([]any{diffs, reviews}); err != nil || len(stored) > 2<<20 {
		t.Errorf("%d bytes, %v", len(stored), err)
	}
}
