package machine

import (
	"testing"
	"testing/fstest"
)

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

func TestMemory(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		cgroup string
		limits map[string]string
		want   uint64
	}{
		"no cgroup":       {"", nil, 8 << 30},
		"v2 unlimited":    {"0::/a\n", map[string]string{"a/memory.max": "max\n"}, 8 << 30},
		"v2 container":    {"0::/\n", map[string]string{"memory.max": "1000\n"}, 1000},
		"v2 ancestor":     {"0::/a/b:c\n", map[string]string{"a/b:c/memory.max": "3000", "a/memory.max": "2000", "x/memory.max": "1"}, 2000},
		"v1 host's path":  {"4:cpu:/x\n3:hugetlb,memory:/docker/1\n0::/\n", map[string]string{"memory/memory.limit_in_bytes": "4000"}, 4000},
		"v1 unlimited":    {"3:memory:/\n", map[string]string{"memory/memory.limit_in_bytes": "9223372036854771712"}, 8 << 30},
		"outside the top": {"0::/../a\nnonsense", map[string]string{"memory.max": "5000"}, 5000},
	} {
		root := fstest.MapFS{"proc/meminfo": {Data: []byte("MemTotal:        8388608 kB\nMemFree: 1 kB\n")}, "proc/self/cgroup": {Data: []byte(tc.cgroup)}}
		for file, limit := range tc.limits {
			root["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(limit)}
		}
		if got := memoryIn(root); got != tc.want {
			t.Errorf("%s: got %d, want %d", name, got, tc.want)
		}
	}
}
