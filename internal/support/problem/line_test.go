package problem

import (
	"errors"
	"fmt"
	"testing"

	"github.com/assize-iac/assize/api"
)

func TestLine(t *testing.T) {
	hinted := New(api.Locked, "locked").WithHint("wait")
	for _, c := range []struct {
		err          error
		line, public string
	}{
		{hinted, "locked; wait", "locked; wait"},
		{fmt.Errorf("/srv/data: %w", hinted), "/srv/data: locked; wait", "locked; wait"},
		{New(api.Invalid, "no hint"), "no hint", "no hint"},
		{New(api.Invalid, "").WithHint("only a hint"), "only a hint", "only a hint"},
		{errors.New("password=1"), "password=1", "internal server error; see the server log"},
	} {
		if got := Line(c.err); got != c.line {
			t.Errorf("Line = %q, want %q", got, c.line)
		}
		if got := Public(c.err).Line(); got != c.public {
			t.Errorf("Public = %q, want %q", got, c.public)
		}
	}
}

func TestSplitAt(t *testing.T) {
	for _, c := range []struct {
		line   string
		length int
		hint   string
	}{
		{"a; b; c", 1, "b; c"},
		{"a; b; c", 4, "c"},
		{"a; b; c", 2, ""},
		{"a; b; c", 7, ""},
		{"a; b; c", 99, ""},
		{"a; b; c", -1, ""},
		{"; b", 0, ""},
		{"a; ", 1, ""},
	} {
		if got := SplitAt(c.line, c.length); got.Hint != c.hint || got.Line() != c.line {
			t.Errorf("SplitAt(%q, %d) = %+v", c.line, c.length, got)
		}
	}
}
