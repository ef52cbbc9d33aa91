package shown

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report/review"
)

// outlineOf returns the outline of a plan with one resource change, given some of its JSON fields.
func outlineOf(t *testing.T, kind, fields string, summaryOnly bool) []Change {
	t.Helper()
	return Outline(decodeChange(t, kind+".a", kind, fields), "lineage", review.Options{}, summaryOnly)
}

func decodeChange(t *testing.T, address, kind, fields string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode([]byte(`{"format_version":"1.2","terraform_version":"1.11.5","planned_values":{},"resource_changes":[
		{"address":"` + address + `","mode":"managed","type":"` + kind + `","name":"a","provider_name":"example",` + fields + `}]}`))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func change(actions, before, after string) string {
	return fmt.Sprintf(`"change":{"actions":[%s],"before":%s,"after":%s}`, actions, before, after)
}

func TestUnreviewed(t *testing.T) {
	const old, other = `{"id":"one","size":1}`, `{"id":"two","size":1}`
	destroy := func(before string) string { return change(`"delete"`, before, "null") }
	update := func(after string) string { return change(`"update"`, old, after) }
	replace := func(before, after string) string {
		return change(`"delete","create"`, before, after+`,"after_unknown":{"id":true}`)
	}
	nothing, create, resize := change(`"no-op"`, old, old), change(`"create"`, "null", old), replace(old, `{"size":2}`)
	tainted, deposed := `"action_reason":"replace_because_tainted",`+resize, `"deposed":"00000001",`+destroy(old)

	for name, c := range map[string]struct {
		shown, now     string
		losses, others int
	}{
		"the same destroy":            {shown: destroy(old), now: destroy(old)},
		"a destroy after an edit":     {shown: destroy(old), now: destroy(`{"id":"one","size":5}`), losses: 1},
		"a destroy after a new value": {shown: destroy(old), now: destroy(`{"id":"one","size":1,"login":true}`), losses: 1},
		"a destroy after a new tag":   {shown: destroy(old), now: destroy(`{"id":"one","size":1,"tags":{"a":"b"}}`)},
		"another old value":           {shown: update(`{"id":"one","size":2}`), now: change(`"update"`, `{"id":"one","size":5}`, `{"id":"one","size":2}`), others: 1},
		"the same create":             {shown: create, now: create},
		"an unseen destroy":           {shown: nothing, now: destroy(old), losses: 1},
		"another destroyed object":    {shown: destroy(old), now: destroy(other), losses: 1},
		"a destroy for a replacement": {shown: resize, now: destroy(old), losses: 1},
		"the same replacement":        {shown: resize, now: resize},
		"a spent replacement":         {shown: resize, now: replace(other, `{"size":3}`), losses: 1},
		"a replacement after another": {shown: resize, now: replace(other, `{"size":2}`), losses: 1},
		"other values of a new one":   {shown: resize, now: replace(old, `{"size":3}`), others: 1},
		"a replacement for an update": {shown: update(`{"id":"one","size":2}`), now: resize, losses: 1},
		"another value":               {shown: update(`{"id":"one","size":2}`), now: update(`{"id":"one","size":3}`), others: 1},
		"a value that was unknown":    {shown: update(`{"id":"one"},"after_unknown":{"size":true}`), now: update(`{"id":"one","size":3}`)},
		"a failed create":             {shown: create, now: tainted, others: 1},
		"an unrelated tainted object": {shown: nothing, now: tainted, losses: 1},
		"a failed replacement":        {shown: resize, now: deposed, others: 1},
		"an unrelated deposed object": {shown: create, now: deposed, losses: 1},
	} {
		line, _ := Record{Stacks: map[string][]Change{"db": outlineOf(t, "db", c.shown, false)}}.Encode()
		record, _, err := Decode(line)
		losses, others := Unreviewed(record.Stacks["db"], outlineOf(t, "db", c.now, false))
		if err != nil || len(losses) != c.losses || len(others) != c.others {
			t.Errorf("%s: got the losses %v and the others %v (%v)", name, losses, others, err)
		}
	}
}

func TestOutlineIsIndependentOfHiddenValues(t *testing.T) {
	for marks, summaryOnly := range map[string]bool{`{"id":true,"password":true}`: false, `{}`: true} {
		outline := func(secret string) []Change {
			before := fmt.Sprintf(`{"id":"id-of-%s"},"before_sensitive":%s`, secret, marks)
			after := fmt.Sprintf(`{"password":%q,"copy":"db://%[1]s"},"after_sensitive":%s`, secret, marks)
			return outlineOf(t, "db", change(`"delete","create"`, before, after), summaryOnly)
		}
		if a, b := outline("Xk29-first-Qz"), outline("Pm47-second-Wy"); len(a) != 1 || !reflect.DeepEqual(a, b) {
			t.Errorf("with the marks %s: %#v and %#v", marks, a, b)
		}
	}
}

func TestLargeRecordKeepsItsLosses(t *testing.T) {
	changes := []Change{{Address: "db.a", Kind: "destroy"}}
	for i := range 10_000 {
		changes = append(changes, Change{Address: digest(fmt.Sprint(i)), Kind: "create"})
	}
	line, whole := Record{Stacks: map[string][]Change{"db": changes}}.Encode()
	record, _, err := Decode(line)
	if whole || err != nil || !reflect.DeepEqual(record.Stacks["db"], changes[:1]) {
		t.Errorf("got %d changes, whole %t (%v)", len(record.Stacks["db"]), whole, err)
	}
}

func TestTriggerMayHaveAnotherID(t *testing.T) {
	for kind, want := range map[string]int{"terraform_data": 0, "null_resource": 0, "db": 1} {
		replace := func(id string) []Change {
			return outlineOf(t, kind, change(`"delete","create"`, `{"id":"`+id+`","triggers":"`+id+`","triggers_replace":"noon"}`, `{"triggers":"`+id+`"},"after_unknown":{"id":true,"triggers_replace":true}`), false)
		}
		if losses, _ := Unreviewed(replace("one"), replace("two")); len(losses) != want {
			t.Errorf("%s: got the losses %v", kind, losses)
		}
	}
}
