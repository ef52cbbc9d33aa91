package command

import (
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// FormatTime returns t in UTC as RFC 3339, or "" for the zero time.
func FormatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// WrapWriteError returns the error for an output file that cannot be written.
func WrapWriteError(path string, err error) error {
	return problem.New(api.Invalid, "%s cannot be written: %w", path, err)
}
