package diagnostic

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// IsLockConflict reports whether the tool failed to lock the state.
func IsLockConflict(d api.Diagnostic) bool { return d.Summary == "Error acquiring the state lock" }

var lockID = lazy.Regexp(`(?m)^\s*ID:\s+(\w[\w-]{0,99})\s*$`)

// LockID returns the ID in a lock conflict if it needs no shell quoting, or "".
func LockID(d api.Diagnostic) string {
	if match := lockID().FindStringSubmatch(d.Detail); match != nil {
		return match[1]
	}
	return ""
}
