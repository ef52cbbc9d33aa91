package job

import (
	"strings"
	"testing"
)

func TestErrorHold(t *testing.T) {
	for _, c := range []struct{ passed, held string }{
		{"a: Creating...\na (local-exec): Error: quoted\nApply complete!\n", ""},
		{"a: Creating...\n\nError: ", "invalid s3cret\n\nIt is s3cret.\n"},
		{"\x1b[31m╷\x1b[0m\n\x1b[31m│\x1b[0m \x1b[1m\x1b[31mError: ", "\x1b[0minvalid s3cret"},
	} {
		var log strings.Builder
		h := &errorHold{to: &log}
		for _, b := range []byte(c.passed + c.held) {
			_, _ = h.Write([]byte{b})
		}
		if log.String() != c.passed {
			t.Errorf("before the release, the log is %q, want %q", log.String(), c.passed)
		}

		mask := strings.NewReplacer("s3cret", "(sensitive)").Replace
		h.release(mask)
		if want := c.passed + mask(c.held); log.String() != want {
			t.Errorf("the log is %q, want %q", log.String(), want)
		}
	}
}
