//go:build integration

package toolchain

import (
	"testing"

	"github.com/assize-iac/assize/internal/support/tooltest"
)

func TestRealTools(t *testing.T) {
	s, m := newStore(t)
	s.opts.Path, _ = tooltest.Dir()
	if pin, err := s.Resolve(t.Context(), "", ">= 1.6"); err != nil || pin.Name != "tofu" || m.requests.Load() != 0 {
		t.Errorf("got %+v, %v; run `make tools`", pin, err)
	}
}
