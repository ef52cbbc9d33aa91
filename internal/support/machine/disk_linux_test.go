package machine

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestReserve(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ size, configured, want int64 }{{400 << 20, 0, 40 << 20}, {1 << 40, 0, 1 << 30}, {1 << 40, 5 << 30, 5 << 30}} {
		if got := (Disk{Size: tc.size}).Reserve(tc.configured); got != tc.want {
			t.Errorf("%+v: got %d", tc, got)
		}
	}
}

func TestCheckDisk(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "not", "yet")
	if err := CheckDisk(path, 1); err != nil {
		t.Error(err)
	}
	if err := CheckDisk(path, 1<<50); err == nil || !strings.Contains(err.Error(), "runs start only with 2147483648 MiB") {
		t.Errorf("got %v", err)
	}
}
