package egress

import (
	"strings"
	"testing"
)

func TestAdviseOnConnection(t *testing.T) {
	t.Parallel()
	for message, want := range map[string]string{
		"dial tcp 127.0.0.1:6443: connect: connection refused":                   "blocks 127.0.0.1:6443 unless --allow-network",
		"read tcp 192.0.0.8:4000->10.0.0.5:5432: read: connection reset by peer": "blocks 10.0.0.5:5432 unless",
		"dial tcp [fd00::1]:443: connect: network is unreachable":                "blocks [fd00::1]:443 unless",
		"dial tcp 169.254.0.1:80: connect: connection refused":                   "credentials of its own",
		"read tcp 192.0.0.8:4000->8.8.8.8:443: read: connection reset by peer":   "",
		"10.0.0.5:5432: password authentication failed":                          "",
	} {
		if got := AdviseOnConnection(message); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", message, got, want)
		}
	}
}
