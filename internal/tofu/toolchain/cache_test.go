package toolchain

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

func TestInstallPrunesUnusedBinaries(t *testing.T) {
	s, _ := newStore(t)
	var pins []Pin
	for _, version := range []string{"1.9.1", "1.10.0"} {
		pin, err := s.Resolve(t.Context(), "tofu", version)
		testkit.Must(t, err)
		testkit.Must(t, os.Chtimes(filepath.Dir(s.binaryPath(pin)), time.Time{}, time.Now().Add(-providerhost.CacheAge-time.Hour)))
		pins = append(pins, pin)
		mustInstall(t, s, pins[0])
	}
	used, unused := pins[0], pins[1]

	_, err := s.Resolve(t.Context(), "terraform", "1.4.6")
	testkit.Must(t, err)
	if _, err := os.Stat(s.binaryPath(used)); err != nil {
		t.Errorf("a binary in use was pruned: %v", err)
	}
	if _, err := os.Stat(s.binaryPath(unused)); err == nil {
		t.Error("an unused binary was kept")
	}
	mustInstall(t, s, unused)
}
