package review

import (
	"encoding/base64"
	"strings"
	"testing"
)

func TestReplacedValuesAreMasked(t *testing.T) {
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	marked := func(before, after, marks string) string {
		return attributeChange(before, after) + `,"after_sensitive":{"v":` + marks + `}`
	}
	for name, c := range map[string]struct{ change, shown string }{
		"longer list":     {marked(`["a","OLD"]`, `["a","s3cr3t-value","b"]`, `[false,true,false]`), `+ "b"`},
		"shorter list":    {attributeChange(`["gone","a","OLD"]`, `["new","hunter2"]`), `+ "new"`},
		"set":             {attributeChange(`["OLD","a"]`, `["a","hunter2"]`), formerNote},
		"labelled":        {attributeChange(`["PW=OLD","a","x"]`, `["b","a","y","PW=hunter2"]`), `+ "b"`},
		"renamed object":  {marked(`[1,{"name":"A","value":"OLD"}]`, `[1,{"name":"B","value":"s3cr3t-value"}]`, `[false,{"value":true}]`), `- name = "A"`},
		"nested list":     {attributeChange(`[1,["OLD"]]`, `[1,["hunter2"]]`), formerNote},
		"list in JSON":    {textChange(`{"args":["-p","OLD"]}`, `{"args":["-p","hunter2","-v"]}`), `+ "-v"`},
		"moved in YAML":   {textChange("pw: OLD\na: 1\nb: 1\nc: 1\n", "a: 1\nb: 1\nc: 2\npw: \"hunter2\"\n"), "+ c: 2"},
		"swapped in YAML": {textChange("x: 1\nuser: a\npw: OLD\n", "x: 1\npw: hunter2\nuser: b\n"), "+ user: b"},
		"base64":          {textChange(encode("pw: OLD\na: 1\nb: 1\nc: 1\n"), encode("a: 1\nb: 1\nc: 2\npw: hunter2\n")), "+ c: 2"},
		"key":             {attributeChange(`{"OLD":1,"a":1}`, `{"hunter2":1,"a":2}`), "- (sensitive) = 1"},
		"key in JSON":     {textChange(`{"OLD":1}`, `{"hunter2":1}`), "(sensitive)"},
		"sensitive list":  {marked(`["a","OLD"]`, `["a","s3cr3t-value"]`, `true`), "it becomes sensitive"},
		"sensitive map":   {marked(`{"OLD":1}`, `{"s3cr3t-value":1}`, `true`), "it becomes sensitive"},
		"sensitive JSON":  {marked(`"{\"p\":\"OLD\"}"`, `"{\"p\":\"s3cr3t-value\"}"`, `true`), "it becomes sensitive"},
		"sensitive YAML":  {marked(`"a: 1\np: OLD\n"`, `"a: 1\np: s3cr3t-value\n"`, `true`), "it becomes sensitive"},
	} {
		t.Run(name, func(t *testing.T) {
			got := renderWith(Items(updatePlan(t, c.change), nil, Options{State: true, Folds: true, Scrub: testOptions(true).Scrub})[0], TextOptions{Unfold: true})
			if strings.Contains(got, "OLD") || !strings.Contains(got, c.shown) {
				t.Errorf("got %s, want %q", got, c.shown)
			}
			// A computed attribute repeats the old value without any mark.
			change := strings.ReplaceAll(c.change, "OLD", "OLD-value")
			old, _, _ := strings.Cut(strings.TrimPrefix(change, `"before":{"v":`), `},"after":`)
			change = strings.Replace(change, `"before":{`, `"after_unknown":{"copy":true},"before":{"copy":`+old+`,`, 1)
			if got := renderItem(Items(updatePlan(t, change), nil, testOptions(true))[0]); strings.Contains(got, "OLD") {
				t.Errorf("with a copy: got %s", got)
			}
		})
	}
}

func TestNullEntries(t *testing.T) {
	checkDiffs(t, Options{}, map[string]diffCase{
		"added":      {attributeChange(`{"a":1}`, `{"a":2,"b":null}`), `v = {; ! a = 1 → 2; + b = null; }`},
		"removed":    {attributeChange(`[{"a":null}]`, `[{}]`), `v = [; {; - a = null; }; ]`},
		"new map":    {attributeChange(`null`, `{"a":1,"b":null}`), `+ v = {; + a = 1; + b = null; + }`},
		"new block":  {attributeChange(`[]`, `[{"a":1,"b":null}]`), `v = [; + {; + a = 1; + }; ]`},
		"unchanged":  {attributeChange(`{"a":1,"b":null}`, `{"a":2,"b":null}`), `v = {; ! a = 1 → 2; }`},
		"in secrets": {attributeChange(`{"a":""}`, `{"a":null}`) + `,"before_sensitive":{"v":true},"after_sensitive":{"v":true}`, `! v = (sensitive) # the value changes`},
	})
	if it := Items(updatePlan(t, attributeChange(`[1]`, `[1]`)), nil, Options{})[0]; len(it.Notes) != 1 {
		t.Errorf("an update without a changed value has the notes %q", it.Notes)
	}
}

func TestEncodedSecretAsKey(t *testing.T) {
	items := Items(updatePlan(t, attributeChange(`{}`, `{"cm9vdDpodW50ZXIy":1}`)), nil, testOptions(true))
	if got := renderItem(items[0]); strings.Contains(got, "cm9v") || !MasksCopies(items) {
		t.Errorf("got %s", got)
	}
}
