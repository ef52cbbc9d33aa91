package sandbox

import (
	"slices"
	"testing"
)

func TestMountOrder(t *testing.T) {
	binds := []bind{
		{target: "/work/tool"}, {target: "/work", writable: true}, {target: "/opt/mirror"},
		{target: "/var/tmp", writable: true}, {target: "/var"}, {target: "/bin"}, {target: "/dev/null"},
	}
	var got []string
	for _, b := range inMountOrder(binds) {
		got = append(got, b.target)
	}
	if want := []string{"/dev/null", "/work", "/bin", "/opt/mirror", "/var", "/var/tmp", "/work/tool"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
