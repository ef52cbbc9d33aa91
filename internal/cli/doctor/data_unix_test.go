//go:build unix

package doctor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestData(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("ASSIZE_DATA", dir)
	if got := Data(t.Context()); got.Status != OK {
		t.Errorf("own directory: %+v", got)
	}

	err := os.WriteFile(filepath.Join(dir, "artifact-key"), nil, 0)
	if os.Geteuid() == 0 {
		err = os.Chown(dir, 65534, 65534)
	}
	if got := Data(t.Context()); err != nil || got.Status != Warning || !strings.Contains(got.Fix, "chown") {
		t.Errorf("another user's data: %+v, %v", got, err)
	}
}
