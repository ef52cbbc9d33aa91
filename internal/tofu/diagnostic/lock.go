package diagnostic

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// IsLockConflict reports whether the tool failed to lock the state.
func IsLockConflict(d api.Diagnostic) bool { return d.Summary == "Error acquiring the state lock" }

const lockIDPattern = `(\w[\w-]{0,99})`

var (
	lockID      = lazy.Regexp(`(?m)^\s*ID:\s+` + lockIDPattern + `\s*$`)
	wholeLockID = lazy.Regexp(`^` + lockIDPattern + `$`)
)

// IsLockID reports whether [LockID] could return a text.
func IsLockID(text string) bool { return wholeLockID().MatchString(text) }

// LockID returns the ID of the state lock that a lock error names. It returns "" if there is no ID, or if the ID would need
// quoting in a shell command.
func LockID(d api.Diagnostic) string {
	if match := lockID().FindStringSubmatch(d.Detail); match != nil {
		return match[1]
	}
	return ""
}
