package tofu

import (
	"testing"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

func TestDescribeSelections(t *testing.T) {
	before := []providerhost.Lock{{Address: "kept", Version: "1"}, {Address: "raised", Version: "1"}, {Address: "dropped", Version: "1"}}
	after := []providerhost.Lock{{Address: "kept", Version: "1"}, {Address: "raised", Version: "2"}, {Address: "added", Version: "1"}}
	const want = "raised goes from 1 to 2, added 1 is new, dropped is no longer needed"
	if got := describeSelections(before, after); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
