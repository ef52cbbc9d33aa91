package compare_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
)

var sameInputs = compare.Inputs{SameConfiguration: true, SameFiles: true}

// checkCovered also checks that the result renders, without secrets or dropped changes.
func checkCovered(t tb, reviewed, current *plan.Plan, want bool) (rendered string) {
	t.Helper()
	found := compare.Uncovered(reviewed, current, sameInputs)
	rendered = renderDiff(t, found) + plan.Quote(found)
	if found.Equal != want {
		t.Fatal("covered is", found.Equal, rendered)
	}
	if strings.Contains(rendered, "canary") {
		t.Fatal("the result has a secret:", rendered)
	}
	for _, pair := range slices.Concat(found.ChangePairs, found.OutputPairs) {
		if pair[1] == nil {
			t.Fatal("the result has a dropped change:", rendered)
		}
	}
	return rendered
}

// editFields expands "BEFORE > AFTER [> UNKNOWN [> SENSITIVE]]" to a change of the attribute x.
func editFields(edit string) string {
	names := []string{"before", "after", "after_unknown", "after_sensitive"}
	var fields []string
	for i, value := range strings.Split(edit, " > ") {
		fields = append(fields, fmt.Sprintf(`%q: {"x": %s}`, names[i], value))
	}
	return strings.Join(fields, ", ")
}

type coverCase struct {
	reviewed, current string
	covered           bool
}

func TestUncoveredValues(t *testing.T) {
	t.Parallel()
	policy := func(before, after string) string {
		return strconv.Quote(`{"Statement":`+before+`}`) + " > " + strconv.Quote(`{"Statement": `+after+`}`)
	}
	for name, tt := range map[string]coverCase{
		"unknown in a set":          {`[] > [2,null] > [false,true]`, `[] > [1,2]`, true},
		"known element is missing":  {`[] > [2,null] > [false,true]`, `[] > [1,3]`, false},
		"other new value":           {`1 > 2`, `1 > 3`, false},
		"undoes a colleague":        {`1 > 1`, `2 > 1`, false},
		"no longer needed":          {`1 > 2`, `2 > 2`, true},
		"now known":                 {`1 > null > true`, `1 > 2`, true},
		"now unknown":               {`1 > 2`, `1 > null > true`, false},
		"null is now unknown":       {`null > null`, `null > null > true`, false},
		"same secret":               {`"" > "canary-1" > false > true`, `"" > "canary-1" > false > true`, true},
		"other secret":              {`"" > "canary-1" > false > true`, `"" > "canary-2" > false > true`, false},
		"other secret, unmarked":    {`"" > "canary-1" > false > true`, `"a" > "canary-2"`, false},
		"other tag":                 {`null > {"a":1}`, `{"b":1} > {"a":1,"b":1}`, true},
		"removes other tag":         {`{} > {"a":1}`, `{"b":1} > {"a":1}`, false},
		"removes all tags":          {`{"a":1} > null`, `{"a":1,"b":1} > null`, false},
		"part of a new object":      {`null > {"a":1,"b":1}`, `null > {"a":1}`, false},
		"other element":             {`[1,2] > [1,4]`, `[1,2,3] > [1,3,4]`, true},
		"removes other element":     {`[1] > [1,2]`, `[1,3] > [1,2]`, false},
		"restores an element":       {`[1] > [1,2]`, `[] > [1,2]`, false},
		"empties the list":          {`[1,2] > [2]`, `[1] > []`, false},
		"other position":            {`[1] > [1,2]`, `[1] > [2,1]`, false},
		"reorders":                  {`[1] > [1,2]`, `[3,1] > [1,3,2]`, false},
		"reviewed reordering":       {`[1,2] > [2,1]`, `[1,2] > [2,1]`, true},
		"repeats an element":        {`[1] > [1,2]`, `[1] > [1,2,2]`, false},
		"unknown element":           {`[] > [null] > [true]`, `[1] > [1,2]`, true},
		"two for one unknown":       {`[] > [null] > [true]`, `[1] > [1,2,3]`, false},
		"rule rewritten by the SDK": {`[] > [{"d":"a"}]`, `[{"d":""},{"d":"b"}] > [{"d":"a"},{"d":"b"},{"d":null}]`, true},
		"statement rewritten":       {policy(`[]`, `[1]`), policy(`[{"d":""}]`, `[{"d":null},1]`), false},
		"map in a block":            {`[{"m":{}}] > [{"m":{"a":1}}]`, `[{"m":{"b":1}}] > [{"m":{"a":1,"b":1}}]`, true},
		"same rule edited":          {`[{"port":80,"to":[1]}] > [{"port":22,"to":[1]}]`, `[{"port":80,"to":[0]}] > [{"port":22,"to":[0]}]`, false},
		"other statement":           {policy(`[]`, `[{"a":1}]`), policy(`[{"b":1}]`, `[{"b":1},{"a":1}]`), true},
		"removes other statement":   {policy(`[]`, `[{"a":1}]`), policy(`[{"b":1}]`, `[{"a":1}]`), false},
		"omits a statement":         {policy(`[]`, `[{"a":1},{"b":1}]`), policy(`[]`, `[{"a":1}]`), false},
		"duplicate key":             {policy(`[]`, `[{"a":1}]`), policy(`[]`, `[{"a":2,"a":1}]`), false},
		"removes other line":        {`"a\n" > "b\n"`, `"a\nc\n" > "b\n"`, false},
	} {
		t.Run(name, func(t *testing.T) {
			resource := func(edit string) *plan.Plan { return mustDecode(t, updateJSON(editFields(edit)), "") }
			checkCovered(t, resource(tt.reviewed), resource(tt.current), tt.covered)
			output := func(edit string) *plan.Plan {
				return mustDecode(t, "", `, "output_changes": {"o": {"actions": ["update"], `+editFields(edit)+`}}`)
			}
			checkCovered(t, output(tt.reviewed), output(tt.current), tt.covered)
		})
	}
}

func TestUncoveredOldValues(t *testing.T) {
	t.Parallel()
	for _, edits := range [][2]string{{`1 > 3`, `2 > 3`}, {`1 > null > true`, `2 > 3`}} {
		checkCovered(t, mustDecode(t, updateJSON(editFields(edits[0])), ""), mustDecode(t, updateJSON(editFields(edits[1])), ""), false)
		output := func(edit string) *plan.Plan {
			return mustDecode(t, "", `, "output_changes": {"o": {"actions": ["update"], `+editFields(edit)+`}}`)
		}
		checkCovered(t, output(edits[0]), output(edits[1]), true)
	}
}

func TestUncoveredChanges(t *testing.T) {
	t.Parallel()
	change := func(actions, fields string) string {
		return `{"address":"a.b","change":{"actions":["` + strings.ReplaceAll(actions, ",", `","`) + `"],` + fields + `}}`
	}
	with := func(member, change string) string { return "{" + member + "," + change[1:] }
	destroy := func(before string) string { return change("delete", `"before":`+before) }
	replace := func(id, size int) string {
		return change("delete,create", fmt.Sprintf(`"before":{"id":%d,"size":%d},"after":{"size":%[2]d},"after_unknown":{"id":true}`, id, size))
	}
	const moved = `"previous_address":"a.old"`
	edited, kept := editFields("1 > 2"), editFields("1 > 1")
	update := change("update", edited)
	secret := `"before":{"x":1,"s":"canary-1"},"after":{"x":2,"s":"canary-1"},"before_sensitive":{"s":true}`
	for name, tt := range map[string]coverCase{
		"dropped":                   {update, "", true},
		"added":                     {change("no-op", kept), update, false},
		"read":                      {"", change("read", edited), true},
		"now a replacement":         {update, change("delete,create", edited), false},
		"other order":               {change("create,delete", edited), change("delete,create", edited), false},
		"replaces an edited object": {replace(1, 1), replace(1, 2), true},
		"replaces another object":   {replace(1, 1), replace(2, 1), false},
		"deletes a tagged object":   {destroy(`{"tags":{}}`), destroy(`{"tags":{"a":1}}`), true},
		"deletes an edited object":  {destroy(`{"snapshot":true}`), destroy(`{"snapshot":false}`), false},
		"deletes a namesake":        {destroy(`{"id":"a","arn":"a:1"}`), destroy(`{"id":"a","arn":"a:2"}`), false},
		"another identity":          {destroy(`{},"before_identity":{"uid":1}`), destroy(`{},"before_identity":{"uid":2}`), false},
		"deletes, not forgets":      {change("forget", `"before":{}`), destroy(`{}`), false},
		"deposed":                   {destroy(`{}`), with(`"deposed":"1"`, destroy(`{}`)), false},
		"creates with less":         {change("create", `"after":{"x":1}`), change("create", `"after":{"x":null}`), false},
		"new move":                  {update, with(moved, update), false},
		"move is done":              {with(moved, update), update, true},
		"move is left":              {with(moved, update), with(moved, change("no-op", kept)), true},
		"other import":              {change("no-op", kept+`,"importing":{"id":"1"}`), change("no-op", kept+`,"importing":{"id":"2"}`), false},
		"reveals a secret":          {change("update", secret+`,"after_sensitive":{"s":true}`), change("update", secret), false},
	} {
		t.Run(name, func(t *testing.T) {
			checkCovered(t, mustDecode(t, tt.reviewed, ""), mustDecode(t, tt.current, ""), tt.covered)
		})
	}
	t.Run("deletes a drifted object", func(t *testing.T) {
		current := mustDecode(t, destroy(`{"x":2}`), `,"resource_drift":[`+update+`]`)
		checkCovered(t, mustDecode(t, destroy(`{"x":1}`), ""), current, false)
	})
}

func TestUncoveredOtherParts(t *testing.T) {
	t.Parallel()
	update := updateJSON(editFields("1 > 2"))
	invoke := func(n int) string {
		all := slices.Repeat([]string{`{"address":"action.a.b","type":"a"}`}, n)
		return `,"action_invocations":[` + strings.Join(all, ",") + `]`
	}
	const output = `,"output_changes":{"o":{"actions":["create"],"after_unknown":true,"after_sensitive":%v}}`
	for name, tt := range map[string]coverCase{
		"drift":             {"", `,"resource_drift":[` + update + `]`, true},
		"check":             {"", `,"checks":[{"address":{"to_display":"check.a"},"status":"pass"}]`, true},
		"deferred":          {"", `,"deferred_changes":[{"resource_change":` + update + `}]`, false},
		"fewer invocations": {invoke(2), invoke(1), true},
		"more invocations":  {invoke(1), invoke(2), false},
		"new output":        {"", fmt.Sprintf(output, false), false},
		"revealed output":   {fmt.Sprintf(output, true), fmt.Sprintf(output, false), false},
	} {
		t.Run(name, func(t *testing.T) {
			checkCovered(t, mustDecode(t, "", tt.reviewed), mustDecode(t, "", tt.current), tt.covered)
		})
	}
}

func TestUncoveredListsOnlyNewAttributes(t *testing.T) {
	t.Parallel()
	reviewed := mustDecode(t, updateJSON(editFields(`{"done":1,"undone":1} > {"done":2,"undone":1,"mine":1}`)), "")
	current := mustDecode(t, updateJSON(editFields(`{"done":2,"undone":5,"theirs":1} > {"done":2,"undone":1,"mine":1,"theirs":1}`)), "")
	rendered := checkCovered(t, reviewed, current, false)
	attributes := compare.Uncovered(reviewed, current, sameInputs).Changes[0].Attributes
	if len(attributes) != 1 || !strings.Contains(rendered, "5 → 1") || strings.Contains(rendered, "in the state") {
		t.Errorf("want only x.undone:\n%s", rendered)
	}
}

// TestUncoveredConcurrentEdits checks on maps, sets and documents that a plan is covered if and
// only if it keeps a colleague's edit of other entries.
func TestUncoveredConcurrentEdits(t *testing.T) {
	t.Parallel()
	type entries = map[string]int
	asMap := func(e entries) string { return plan.Quote(e) }
	asSet := func(e entries) string {
		var blocks []entries
		for _, key := range slices.Sorted(maps.Keys(e)) {
			blocks = append(blocks, entries{key: e[key]})
		}
		return plan.Quote(blocks)
	}
	asDocument := func(e entries) string { return strconv.Quote(asSet(e)) }
	rapid.Check(t, func(t *rapid.T) {
		draw := func(keys string) entries {
			return rapid.MapOfN(rapid.StringMatching(keys), rapid.IntRange(0, 2), 0, 3).Draw(t, keys)
		}
		myOld, myNew, theirOld, theirNew, planned := draw("[aceg]"), draw("[aceg]"), draw("[bdfh]"), draw("[bdfh]"), draw("[bdfh]")
		for _, encode := range []func(entries) string{asMap, asSet, asDocument} {
			merge := func(mine, theirs entries) string {
				all := entries{"untouched": 0}
				maps.Copy(all, mine)
				maps.Copy(all, theirs)
				return encode(all)
			}
			update := func(before, after entries) *plan.Plan {
				return mustDecode(t, updateJSON(editFields(merge(myOld, before)+" > "+merge(myNew, after))), "")
			}
			reviewed := update(theirOld, theirOld)
			checkCovered(t, reviewed, reviewed, true)
			for _, after := range []entries{theirNew, theirOld, planned} {
				checkCovered(t, reviewed, update(theirNew, after), maps.Equal(theirNew, after))
			}
		}
	})
}

func TestUncoveredCauseOfReplacement(t *testing.T) {
	t.Parallel()
	replace := func(paths string) *plan.Plan {
		update := updateJSON(`"before": {"id": "i", "x": 1, "y": 1}, "after": {"x": 2, "y": 2}, "replace_paths": ` + paths)
		return mustDecode(t, strings.Replace(update, `"update"`, `"delete", "create"`, 1), "")
	}
	checkCovered(t, replace(`[["x"], ["y"]]`), replace(`[["x"]]`), true)
	checkCovered(t, replace(`[["x"]]`), replace(`[["x"], ["y"]]`), false)
}
