package review

import (
	"reflect"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
)

func storeLine(l Line) (diff v1.Diff) {
	StoreRows(&diff, l.toRows()...)
	return diff
}

func TestStoredLinesReverseRows(t *testing.T) {
	for _, want := range []Line{
		{Op: OpAdd, Indent: "  ", Key: "id", New: unknownValue},
		{Op: OpAdd, New: Value{Text: "a → b"}},
		{Op: OpRemove, Key: `"a = b"`, New: Value{Text: `"(sensitive)"`}},
		{Op: OpChange, Key: "name", Old: Value{Text: `"a \" → b"`}, New: sensitiveValue, Forces: true},
		{Op: OpChange, Key: "name", Old: sensitiveValue, New: unknownValue},
		{Indent: "    ", New: Value{Text: "}"}},
	} {
		if got := StoredLines(storeLine(want)); !reflect.DeepEqual(got, []Line{want}) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestStoredLinesDoNotReadWordsInValues(t *testing.T) {
	for _, text := range []string{"a = b", "(known after apply)", "x # forces replacement"} {
		want := Line{Op: OpAdd, New: Value{Text: text}}
		if got := StoredLines(storeLine(want)); !reflect.DeepEqual(got, []Line{want}) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestStoredRowsSurviveDamagedLayout(t *testing.T) {
	for _, layout := range []v1.RowLayout{{Indent: -1}, {Key: 99}, {Key: 1, Old: 1}, {Forces: true}} {
		for _, row := range []string{"!   a = 1", "!", ""} {
			diff := v1.Diff{Rows: []string{row}, Layout: []v1.RowLayout{layout}}
			if got := StoredRows(diff)[0].String(); got != row || len(StoredLines(diff)) != 1 {
				t.Errorf("%q with %+v: got %q", row, layout, got)
			}
		}
	}
}

func TestHidesValues(t *testing.T) {
	const released = "#   values are not shown (plan_output: summary)"
	for name, c := range map[string]struct {
		diff v1.Diff
		want bool
	}{
		"typed":          {v1.Diff{Rows: []string{"#   reworded"}, Layout: []v1.RowLayout{{ValuesHidden: true}}}, true},
		"only the words": {v1.Diff{Rows: []string{released}, Layout: []v1.RowLayout{{}}}, false},
	} {
		if got := HidesValues(c.diff); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestMergeRows(t *testing.T) {
	removed := func(key, text string) Line { return Line{Op: OpRemove, Indent: "  ", Key: key, New: Value{Text: text}} }
	recomputed := func(old string, forces bool) Line {
		return Line{Op: OpChange, Key: "id", Old: Value{Text: old}, New: unknownValue, Forces: forces}
	}
	for _, c := range []struct {
		first, second Line
		want          string
	}{
		{removed("id", "1"), removed("id", "2"), "-     id = (differs)"},
		{removed("", "port = 1"), removed("", "port = 2"), "-     port = (differs)"},
		{recomputed("1", false), recomputed("2", false), "!   id = (differs) → (known after apply)"},
		{recomputed("1", true), recomputed("2", true), "!   id = (differs)"},
		{removed("id", "1"), removed("arn", "1"), ""},
		{removed("", "1"), removed("", "2"), ""},
		{removed("id", "1"), Line{Op: OpAdd, Indent: "  ", Key: "id", New: Value{Text: "1"}}, ""},
	} {
		merged, ok := MergeRows(StoredRows(storeLine(c.first))[0], StoredRows(storeLine(c.second))[0], "(differs)")
		if merged.String() != c.want || ok != (c.want != "") {
			t.Errorf("%+v: got %q, %t", c.first, merged, ok)
		}
	}
}

func TestChangesOnlyMasked(t *testing.T) {
	secret := Line{Op: OpChange, Key: "password", New: sensitiveValue}
	for name, c := range map[string]struct {
		lines []Line
		want  bool
	}{
		"a secret":             {[]Line{secret}, true},
		"a secret in a string": {[]Line{{Op: OpAdd, Key: "url", New: Value{Text: `"u:(sensitive)@h"`}}}, true},
		"with an unknown":      {[]Line{secret, {Op: OpAdd, Key: "id", New: unknownValue, Note: "new"}}, true},
		"with a bracket":       {[]Line{{Op: OpAdd, Key: "env", New: Value{Text: "{"}}, secret}, true},
		"with context":         {[]Line{secret, {Key: "name", New: Value{Text: "1"}}}, true},
		"with a literal":       {[]Line{secret, {Op: OpAdd, Key: "size", New: Value{Text: "1"}}}, false},
		"with a long literal":  {[]Line{{Op: OpChange, Old: sensitiveValue, New: Value{Text: strings.Repeat("x", rowWidth)}}}, false},
		"only an unknown":      {[]Line{{Op: OpAdd, Key: "id", New: unknownValue}}, false},
	} {
		if got := ChangesOnlyMasked(TextOptions{}.appendRows(nil, c.lines)); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
