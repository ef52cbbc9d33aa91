package machine

import "testing"

func TestParallelism(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		cores  int
		memory uint64
		want   int
	}{{2, 16 << 30, 4}, {16, 7 << 30, 7}, {8, 512 << 20, 1}, {3, 0, 3}, {192, 1 << 40, 64}} {
		if got := parallelismFor(tc.cores, tc.memory); got != tc.want {
			t.Errorf("%+v: got %d", tc, got)
		}
	}
}

func TestMemoryIsKnown(t *testing.T) {
	t.Parallel()
	if got := totalMemory(); got < 1<<20 || got > 1<<50 {
		t.Errorf("got %d bytes", got)
	}
}
