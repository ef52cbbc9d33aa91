package providerhost

import (
	"path/filepath"
	"testing"
)

func TestLacksArchiveChecksums(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "linux_amd64")
	for _, tt := range []struct {
		recorded, locked []string
		want             bool
	}{
		{nil, []string{"h1:a"}, false},
		{[]string{"h1:a"}, []string{"h1:a"}, false},
		{[]string{"h1:a", "zh:b"}, []string{"h1:a"}, true},
		{[]string{"h1:a", "zh:b"}, []string{"h1:a", "zh:c"}, false},
	} {
		RecordBuild(dir, tt.recorded)
		if got := LacksArchiveChecksums(dir, Lock{Hashes: tt.locked}); got != tt.want {
			t.Errorf("recorded %q, locked %q: got %t", tt.recorded, tt.locked, got)
		}
	}
}
