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
