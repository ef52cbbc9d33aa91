package setup

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"mvdan.cc/sh/v3/syntax"
)

func TestSplitScript(t *testing.T) {
	for _, test := range []struct {
		script string
		want   []string
	}{
		{script: "a; b\r\nc \\\n -x &&\n d;", want: []string{"a", "b", "c   -x", "d"}},
		{script: "a && b || true", want: []string{"a", "b || true"}},
		{script: "a | b && ! c &", want: []string{"a | b", "! c &"}},
		{script: `echo "a; b && c" # d; e`, want: []string{`echo "a; b && c"`}},
		{script: "if a; then b && c; fi", want: []string{"if a; then b && c; fi"}},
		{script: "cat <<EOF && b\nc\nEOF\nd", want: []string{"cat <<EOF", "b", "d"}},
	} {
		got, _ := splitScript(test.script, syntax.AndStmt)
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("%q (-want +got):\n%s", test.script, diff)
		}
	}
}

func TestInvalidScriptMayDoAnything(t *testing.T) {
	const script = `echo "a; rm -rf .terraform`
	if !mayWriteFiles(script) || isHousekeeping(script) {
		t.Error("it counts as harmless")
	}
}
