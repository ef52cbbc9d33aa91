package review

import (
	"reflect"
	"testing"
)

func TestParseRowsReversesRows(t *testing.T) {
	for _, want := range []Line{
		{Op: OpAdd, Indent: "  ", Key: "id", New: unknownValue},
		{Op: OpAdd, New: Value{Text: "a → b"}},
		{Op: OpRemove, Key: `"a = b"`, New: Value{Text: `"(sensitive)"`}},
		{Op: OpChange, Key: "name", Old: Value{Text: `"a \" → b"`}, New: sensitiveValue, Forces: true},
		{Indent: "    ", New: Value{Text: "}"}},
	} {
		row := want.toRows()[0]
		if got := ParseRows([]string{string(row.Op) + "   " + row.Text}); !reflect.DeepEqual(got, []Line{want}) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
