package runner

import (
	"io"
	"testing"

	"github.com/assize-iac/assize/internal/state"
)

func TestMustLock(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		backend string
		status  state.LockStatus
		err     error
		want    bool
	}{
		{"cloud", state.LockRequired, nil, true},
		{"http", state.LockPaused, nil, true},
		{"remote", "a status of a later release", nil, true},
		{"remote", "", io.EOF, true},
		{"cloud", state.LockShared, nil, false},
		{"cloud", "", nil, false},
		{"http", "", io.EOF, false},
		{"s3", "", nil, false},
	} {
		if got := mustLock(c.backend, c.status, c.err); got != c.want {
			t.Errorf("mustLock(%q, %q, %v) = %t", c.backend, c.status, c.err, got)
		}
	}
}
