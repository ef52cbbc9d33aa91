package servercmd

import (
	"slices"
	"strings"
	"testing"
)

func TestParseAssignments(t *testing.T) {
	t.Parallel()
	got, err := parseAssignments("f", "\ufeff# keys\r\nexport A=x$y=#z\r\n\n  B = two words \nC='a\\n\n#b'\nD=\"it's\"\nE=\nF=[\"a\", \"b\"]")
	want := []assignment{{"A", "x$y=#z"}, {"B", "two words"}, {"C", "a\\n\n#b"}, {"D", "it's"}, {"E", ""}, {"F", `["a", "b"]`}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	for _, line := range []string{"canary", "=canary", "B='canary", `B="canary\n"`, "B=canary # note", "B='canary'x", "B=#canary", "[canary]"} {
		_, err := parseAssignments("f", "A='1\n2'\n"+line+"\n")
		if err == nil || !strings.Contains(err.Error(), "f, line 3:") || strings.Contains(err.Error(), "canary") {
			t.Errorf("%s: got %v, want an error for line 3 without its text", line, err)
		}
	}
	if _, err := parseAssignments("f", "# nothing\n"); err == nil {
		t.Error("a file without variables was accepted")
	}
}
