package native_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/spec/convert/native"
)

// TestLongest checks that a reference is omitted exactly when another one extends it.
func TestLongest(t *testing.T) {
	t.Parallel()
	got := native.Longest([]string{"a.b.id", "a.b", "a.bc", "a.b[0]", "var.x", "var.x"})
	if want := "a.b.id a.bc a.b[0] var.x"; strings.Join(got, " ") != want {
		t.Errorf("%v, want %s", got, want)
	}
}
